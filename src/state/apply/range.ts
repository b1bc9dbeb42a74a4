// Checks the revision of a range inside a txn, whether the txn goes through the log or not.

import type { ErrorCode } from "../../base/index.ts";
import type { StoreReader } from "../mvcc/contract.ts";

/**
 * Whether a range of a txn may read at `revision`. etcd compares negative revisions with the
 * compaction point, which stands at -1 before the first compaction: there, unlike in a Range of
 * its own, only -1 on a store never compacted reads the latest.
 */
export function checkTxnRevision(reader: StoreReader, revision: number): ErrorCode | undefined {
  if (revision === 0) {
    return undefined;
  }
  if (revision > reader.revision) {
    return "futureRevision";
  }
  const lowest = reader.compactedRevision === 0 ? -1 : reader.compactedRevision;
  return revision < lowest ? "compacted" : undefined;
}
