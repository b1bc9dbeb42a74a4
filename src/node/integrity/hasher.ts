// Computes HashKV, Hash and the hash of the data store, in chunks between requests.

import type { Revision } from "../../base/index.ts";
import { crc32c, emptyBytes, equalBytes, QuorateError } from "../../base/index.ts";
import { dataRecords, mainRecords } from "../../state/mvcc/index.ts";
import { Overlay } from "../../storage/index.ts";
import type { HashResult } from "../handle.ts";
import type { Parts } from "../parts.ts";
import { taskOnState } from "../loop/background-task.ts";
import { hashHistory } from "../migration/history-hash.ts";
import { DigestCheck } from "../../state/records/index.ts";
import { allRows } from "../backup/all-rows.ts";
import { openDataCopy } from "../backup/store-copy.ts";
import { loading } from "../loading/loading.ts";

type HasherParts = Parts<"clock" | "disk" | "metrics" | "lifecycle" | "machine" | "checkpointer">;

export class Hasher {
  readonly #parts: HasherParts;

  constructor(parts: HasherParts) {
    this.#parts = parts;
  }

  /** Of the records that the engine holds: this member's alone, as in etcd. */
  async hash(): Promise<number> {
    const startedMs = this.#parts.clock.monotonicMs();
    const { view } = await this.#parts.checkpointer.view();
    try {
      let hash = 0;
      for await (const rows of view.scan({ from: emptyBytes, to: undefined })) {
        for (const [key, value] of rows) {
          // These count checkpoints, of which the view has caused one.
          if (!equalBytes(key, mainRecords.metaKey) && !equalBytes(key, dataRecords.metaKey)) {
            hash = crc32c(value, crc32c(key, hash));
          }
        }
      }
      this.#parts.metrics.work.hashSeconds.observe(
        (this.#parts.clock.monotonicMs() - startedMs) / 1000,
      );
      return hash;
    } finally {
      await view.close();
    }
  }

  /**
   * Of the pairs up to `revision` (0 = current), equal on all members. It pauses for `pauseMs`
   * after each block.
   */
  async hashKv(revision: Revision | 0, pauseMs = 0): Promise<HashResult> {
    const startedMs = this.#parts.clock.monotonicMs();
    const { state } = this.#parts.machine;
    const { store } = state;
    const at = revision === 0 ? store.revision : revision;
    if (at > store.revision) {
      throw new QuorateError("futureRevision");
    }
    if (at < store.compactedRevision) {
      throw new QuorateError("compacted");
    }
    const walk = store.beginHash(at);
    let refusal: QuorateError | undefined;
    const work = taskOnState(this.#parts, pauseMs, () => {
      try {
        return this.#parts.machine.state === state && walk.step();
      } catch (error) {
        if (!(error instanceof QuorateError)) {
          throw error;
        }
        // Compaction has passed the revision: an answer, not a failure of this member.
        refusal = error;
        return false;
      }
    });
    work.wake();
    await work.whenIdle();
    if (refusal !== undefined) {
      throw refusal;
    }
    if (this.#parts.machine.state !== state) {
      throw new QuorateError("leaderChanged");
    }
    this.#parts.metrics.work.hashRevisionSeconds.observe(
      (this.#parts.clock.monotonicMs() - startedMs) / 1000,
    );
    return {
      hash: walk.hash,
      compactedRevision: walk.compactedRevision,
      hashRevision: at,
    };
  }

  /**
   * Of the data store at `revision`, equal on all members that have the same kind of store. It
   * reads a view of the engine, and pauses after each chunk.
   */
  async hashData(revision: Revision, pauseMs: number): Promise<HashResult> {
    const { machine, checkpointer, clock, disk } = this.#parts;
    const { data } = machine.state;
    const { history } = data;
    const digest = data.records.digestAt(revision);
    const { view } = await checkpointer.view();
    const pause = (): Promise<void> =>
      new Promise((resolve) => {
        clock.after(pauseMs, resolve);
      });
    const overlay = new Overlay(view, () => disk.createScratchFile?.());
    try {
      const isSameStore = data === machine.state.data && history === data.history;
      if (isSameStore && history !== undefined) {
        return await hashHistory(overlay, revision, pause);
      }
      if (!isSameStore || digest === undefined) {
        throw new QuorateError("compacted");
      }
      const hash = (digest + (await digestError(overlay, pause))) >>> 0;
      // No history store tells this compacted revision, so the two are never compared.
      return { hash, compactedRevision: 0 as Revision, hashRevision: revision };
    } finally {
      await Promise.all([overlay.close(), view.close()]);
    }
  }
}

/**
 * By how much the records in the engine differ from the digest that was kept while they were
 * written: 0 unless one has changed in a way that no checksum tells.
 */
async function digestError(view: Overlay, pause: () => Promise<void>): Promise<number> {
  const data = await openDataCopy(view);
  const check = new DigestCheck(data.records);
  for await (const rows of allRows(view, data)) {
    await loading(view, data.records, () => check.add(rows));
    await pause();
  }
  return check.error;
}
