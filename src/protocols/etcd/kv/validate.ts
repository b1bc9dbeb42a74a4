// Validation of requests before anything else happens: etcd's checks, in etcd's order, with etcd's
// errors (api/v3rpc/key.go). Only the request itself is checked here. Whatever depends on the
// state, such as revisions, leases and existing keys, is checked against the state.

import { QuorateError, storedKeyBytesMax } from "../../../base/index.ts";
import type {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "../../../wire/index.ts";
import { checkOverlaps } from "./overlaps.ts";

const sortOrderMax = 2;
const sortTargetMax = 4;

export function checkRange(request: RangeRequest): void {
  if (request.key.length === 0) {
    throw new QuorateError("emptyKey");
  }
  const { sortOrder, sortTarget } = request;
  if (sortOrder < 0 || sortOrder > sortOrderMax || sortTarget < 0 || sortTarget > sortTargetMax) {
    throw new QuorateError("invalidSortOption");
  }
}

export function checkPut(request: PutRequest): void {
  if (request.key.length === 0) {
    throw new QuorateError("emptyKey");
  }
  checkKeyLength(request.key);
  if (request.ignoreValue && request.value.length !== 0) {
    throw new QuorateError("valueProvided");
  }
  if (request.ignoreLease && request.lease !== 0n) {
    throw new QuorateError("leaseProvided");
  }
}

/** For a key that is to be stored. etcd has no such limit. */
export function checkKeyLength(key: Uint8Array): void {
  if (key.length > storedKeyBytesMax) {
    throw new QuorateError("requestTooLarge");
  }
}

export function checkDeleteRange(request: DeleteRangeRequest): void {
  if (request.key.length === 0) {
    throw new QuorateError("emptyKey");
  }
}

/**
 * A whole transaction: number of operations (a nested one gets what its parent's longest list left
 * of the budget, which bounds the depth, too), each operation, then keys that a branch would change
 * twice. Returns whether an operation may return the pairs of several keys.
 */
export function checkTxn(request: TxnRequest, opsMax: number): boolean {
  const returnsMany = checkTxnShape(request, opsMax);
  checkOverlaps(request.success);
  checkOverlaps(request.failure);
  return returnsMany;
}

function checkTxnShape(request: TxnRequest, opsMax: number): boolean {
  const { compare, success, failure } = request;
  const ops = Math.max(compare.length, success.length, failure.length);
  if (ops > opsMax) {
    throw new QuorateError("tooManyOps");
  }
  checkCompares(compare);
  const successReturnsMany = checkOps(success, opsMax - ops);
  return checkOps(failure, opsMax - ops) || successReturnsMany;
}

function checkCompares(compares: readonly Compare[]): void {
  for (const compare of compares) {
    if (compare.key.length === 0) {
      throw new QuorateError("emptyKey");
    }
  }
}

function checkOps(ops: readonly RequestOp[], opsMax: number): boolean {
  let returnsMany = false;
  for (const { request } of ops) {
    switch (request?.kind) {
      case "requestRange":
        checkRange(request.value);
        returnsMany ||= request.value.rangeEnd.length > 0;
        break;
      case "requestPut":
        checkPut(request.value);
        break;
      case "requestDeleteRange":
        checkDeleteRange(request.value);
        returnsMany ||= request.value.prevKv && request.value.rangeEnd.length > 0;
        break;
      case "requestTxn":
        returnsMany = checkTxnShape(request.value, opsMax) || returnsMany;
        break;
      default:
        // An operation that says nothing: etcd answers with this text.
        throw new QuorateError("keyNotFound");
    }
  }
  return returnsMany;
}

/** Only ranges in both branches. A nested transaction makes it a write, whatever is inside. */
export function isReadOnly(request: TxnRequest): boolean {
  return request.success.every(isRange) && request.failure.every(isRange);
}

function isRange(op: RequestOp): boolean {
  return op.request?.kind === "requestRange";
}

/** Of a read-only transaction: no range asks for more than this member's state. */
export function isSerializable(request: TxnRequest): boolean {
  return request.success.every(isSerializableRange) && request.failure.every(isSerializableRange);
}

function isSerializableRange(op: RequestOp): boolean {
  return op.request?.kind === "requestRange" && op.request.value.serializable;
}
