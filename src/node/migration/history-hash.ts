// Hashes the history store of release 0.2, as that release does, so that members can compare it.
//
// It is HashKV of the store as if it were compacted at the revision that is asked for: of the
// newest of each key, and of nothing else. So it does not depend on how far each member has
// compacted. It is computed on a view of the engine, since the store itself may be compacted beyond
// that revision long before the end.

import { QuorateError, type Revision } from "../../base/index.ts";
import { dataRecords } from "../../state/mvcc/index.ts";
import type { HashWalk, Store } from "../../state/mvcc/contract.ts";
import type { EngineReader } from "../../storage/engine/engine.ts";
import type { Overlay } from "../../storage/index.ts";
import type { HashResult } from "../handle.ts";
import { loading } from "../loading/loading.ts";
import { openCopy } from "../backup/store-copy.ts";

/**
 * `pause` is called after each step. Throws QuorateError for a revision that `reader` does not
 * have, or has no more.
 */
export async function hashHistory(
  reader: Overlay,
  revision: Revision,
  pause: () => Promise<void>,
): Promise<HashResult> {
  const store = await openCopy(reader, dataRecords);
  const { hash, compactedRevision } = await hashCopy(reader, store, revision, pause);
  return { hash, compactedRevision, hashRevision: revision };
}

/** The same for a store that nobody else uses, and that is never written. */
export async function hashCopy(
  reader: EngineReader,
  store: Store,
  revision: Revision,
  pause: () => Promise<void>,
): Promise<Omit<HashWalk, "step">> {
  if (revision > store.revision) {
    throw new QuorateError("futureRevision");
  }
  if (revision < store.compactedRevision) {
    throw new QuorateError("compacted");
  }
  if (revision > store.compactedRevision) {
    store.compact(revision);
  }
  const walk = store.beginCopyHash(revision);
  while (await loading(reader, store, () => walk.step())) {
    store.trim();
    await pause();
  }
  return walk;
}
