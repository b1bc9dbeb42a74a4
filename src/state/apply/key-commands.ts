// Executes deletions and compactions; puts and txns are in txn.ts.

import { toRevision } from "../../base/index.ts";
import type { Steps } from "../../base/index.ts";
import type { Store } from "../mvcc/contract.ts";
import type { DeleteRangeRequest } from "../../wire/index.ts";
import type { CommandResult, CommitSink, DeleteRangeResult } from "./command.ts";
import type { ReplicatedParts } from "./definition.ts";
import { committed } from "./txn.ts";

/** In steps when it deletes a range, which may hold very many keys. */
export function executeDeleteRange(
  { store }: ReplicatedParts,
  request: DeleteRangeRequest,
  commits: CommitSink,
): DeleteRangeResult | Steps<DeleteRangeResult> {
  return request.rangeEnd.length === 0
    ? deleteKey(store, request, commits)
    : deleteRange(store, request, commits);
}

function deleteKey(
  store: Store,
  { key, prevKv }: DeleteRangeRequest,
  commits: CommitSink,
): DeleteRangeResult {
  const transacted = store.transact((transaction) => transaction.delete(key, prevKv));
  const { deleted, previous } = committed(transacted, commits);
  return { kind: "deleteRange", revision: store.revision, deleted, previous };
}

function* deleteRange(
  store: Store,
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
  commits: CommitSink,
): Steps<DeleteRangeResult> {
  const transacted = yield* store.transactInSteps((transaction) =>
    transaction.deleteRange({ key, rangeEnd }, prevKv),
  );
  const { deleted, previous } = committed(transacted, commits);
  return { kind: "deleteRange", revision: store.revision, deleted, previous };
}

export function compact(store: Store, revision: number): CommandResult {
  // etcd takes a compaction at 0 as the first one, although there is nothing before it.
  const isEmpty = revision === 0 && store.compactedRevision === 0;
  if (revision <= store.compactedRevision && !isEmpty) {
    return { kind: "error", code: "compacted" };
  }
  if (revision > store.revision) {
    return { kind: "error", code: "futureRevision" };
  }
  if (!isEmpty) {
    store.compact(toRevision(revision));
  }
  return { kind: "compaction", revision: store.revision };
}
