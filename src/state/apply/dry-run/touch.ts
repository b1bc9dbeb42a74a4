// Reads what a command will need, so that missing records can be loaded in advance
// (`CommandDefinition.touch`). Each function makes all reads that the command may begin with,
// whatever their results.

import { toLeaseId } from "../../../base/index.ts";
import type { StoreReader } from "../../mvcc/contract.ts";
import { RangeRequest, toRangeQuery } from "../../../wire/index.ts";
import type { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } from "../../../wire/index.ts";
import { TxnReads } from "../txn-reads.ts";

/** Looked at for a deletion, which may be of a million keys: it names the rest itself, in steps. */
const deletedKeysMax = 1_000;

export function touchPut(
  reader: StoreReader,
  { key, prevKv, ignoreValue }: Pick<PutRequest, "key" | "prevKv" | "ignoreValue">,
): void {
  touchKey(reader, key, prevKv || ignoreValue);
}

export function touchDeleteRange(
  reader: StoreReader,
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
): void {
  if (rangeEnd.length === 0) {
    touchKey(reader, key, prevKv);
  } else {
    const limit = deletedKeysMax;
    reader.range(toRangeQuery(RangeRequest.create({ key, rangeEnd, keysOnly: !prevKv, limit })));
  }
}

/** The keys that will be deleted with the lease. */
export function touchLease(reader: StoreReader, id: bigint): void {
  for (const key of reader.leaseKeys(toLeaseId(id), deletedKeysMax)) {
    reader.meta(key);
  }
}

export function touchTxn(reader: StoreReader, request: TxnRequest): void {
  touchBranches(reader, new TxnReads(), request);
}

function touchBranches(
  reader: StoreReader,
  reads: TxnReads,
  { compare, success, failure }: TxnRequest,
): void {
  for (const comparison of compare) {
    if (!reads.areUsedUp) {
      reads.holds(reader, comparison);
    }
  }
  // Which branch will run is not known before the comparisons can be read; the usual txn touches
  // the same few keys in both.
  for (const operation of [...success, ...failure]) {
    touchOperation(reader, reads, operation);
  }
}

function touchOperation(reader: StoreReader, reads: TxnReads, { request }: RequestOp): void {
  switch (request?.kind) {
    case "requestPut":
      touchPut(reader, request.value);
      return;
    case "requestDeleteRange":
      touchDeleteRange(reader, request.value);
      return;
    case "requestTxn":
      touchBranches(reader, reads, request.value);
      return;
    case "requestRange":
      if (!reads.areUsedUp && isReadable(reader, request.value.revision)) {
        reads.range(reader, request.value);
      }
      return;
    default:
  }
}

function touchKey(reader: StoreReader, key: Uint8Array, needsValue: boolean): void {
  if (needsValue) {
    reader.get(key);
  } else {
    reader.meta(key);
  }
}

/** The store reads only revisions that its caller has checked. */
function isReadable({ revision, compactedRevision }: StoreReader, asked: number): boolean {
  return asked <= 0 || (asked <= revision && asked >= compactedRevision);
}
