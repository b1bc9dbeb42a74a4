// Opens the state of a stopped member, applies the rest of its log and computes its hash.

import { CorruptionError, QuorateError, StorageError } from "../../base/index.ts";
import type { Entry, Revision } from "../../base/index.ts";
import type { Store } from "../../state/mvcc/contract.ts";
import type { ReadLog } from "../../storage/index.ts";
import type { EngineReader } from "../../storage/engine/engine.ts";
import type { HashResult } from "../handle.ts";
import { loading } from "../loading/loading.ts";
import type { OpenedState } from "../apply/replicated-state.ts";

const progressEvery = 1_000;

/**
 * Runs the log's committed commands on the state in memory, as a start would; resolves with how
 * many entries. What a single voter has in its log is committed; of several, only the part that
 * the log says so of.
 */
export async function replayLog(
  { applied, state, conf, engine }: OpenedState,
  log: ReadLog,
  onProgress: (done: number, total: number) => void = () => {},
): Promise<number> {
  const isAlone = conf.voters.length === 1 && conf.voters[0] === log.identity.memberId;
  const commit = isAlone ? (log.entries.at(-1)?.index ?? 0) : log.hardState.commit;
  const isNext = ({ index }: Entry): boolean => index > applied.index && index <= commit;
  const entries = log.entries.filter(isNext);
  for (const [i, entry] of entries.entries()) {
    if (entry.kind === "command") {
      await loading(engine, state.stores, () => state.applier.applyAtOnce(entry));
      state.stores.trim();
    }
    if (i % progressEvery === 0) {
      onProgress(i, entries.length);
    }
  }
  return entries.length;
}

/** HashKV at `revision`, 0 for the newest. Throws StorageError when that cannot be read. */
export async function hashState(
  reader: EngineReader,
  store: Store,
  revision: number,
  onProgress: (eventCount: number) => void = () => {},
): Promise<HashResult> {
  const at = (revision === 0 ? store.revision : revision) as Revision;
  if (at > store.revision || at < store.compactedRevision) {
    throw new StorageError(
      `there is no revision ${at} to hash: history goes from ${store.compactedRevision} to ` +
        `${store.revision}`,
    );
  }
  const walk = store.beginCopyHash(at);
  try {
    while (await loading(reader, store, () => walk.step())) {
      store.trim();
      onProgress(walk.eventCount);
    }
  } catch (error) {
    throw error instanceof QuorateError
      ? new CorruptionError(`history cannot be hashed: ${error.message}`, { cause: error })
      : error;
  }
  return { hash: walk.hash, compactedRevision: walk.compactedRevision, hashRevision: at };
}
