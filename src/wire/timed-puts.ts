// Puts with a time to live: the lease is a negative number, -60 for 60 seconds. Every client of the
// API can send that, also in a transaction. A server that does not know the convention finds no
// such lease, and refuses the put instead of writing a key that never expires.

import { leaseTtlSecondsMax } from "../base/index.ts";
import type { PutRequest, RequestOp, TxnRequest } from "./generated/index.ts";

/** The lease that asks for a time to live of so many whole seconds. */
export function leaseOfTtl(ttlSeconds: number): bigint {
  return -BigInt(ttlSeconds);
}

/** The seconds that the lease of a put asks for; undefined for one that was granted, and none. */
export function ttlOfLease(lease: bigint): number | undefined {
  return lease < 0n && lease >= -leaseTtlSecondsMax ? Number(-lease) : undefined;
}

export function isTimedPut({ lease }: PutRequest): boolean {
  return ttlOfLease(lease) !== undefined;
}

export function hasTimedPut({ success, failure }: TxnRequest): boolean {
  return success.some(isTimedOperation) || failure.some(isTimedOperation);
}

function isTimedOperation({ request }: RequestOp): boolean {
  return (
    (request?.kind === "requestPut" && isTimedPut(request.value)) ||
    (request?.kind === "requestTxn" && hasTimedPut(request.value))
  );
}

/** Gives the lease to use for one that asks for a time to live. */
export type LeaseOf = (asked: bigint) => bigint;

export function putWithLease(put: PutRequest, leaseOf: LeaseOf): PutRequest {
  return isTimedPut(put) ? { ...put, lease: leaseOf(put.lease) } : put;
}

export function txnWithLeases(txn: TxnRequest, leaseOf: LeaseOf): TxnRequest {
  const replaced = ({ request }: RequestOp): RequestOp => {
    switch (request?.kind) {
      case "requestPut":
        return { request: { kind: request.kind, value: putWithLease(request.value, leaseOf) } };
      case "requestTxn":
        return { request: { kind: request.kind, value: txnWithLeases(request.value, leaseOf) } };
      default:
        return { request };
    }
  };
  return { ...txn, success: txn.success.map(replaced), failure: txn.failure.map(replaced) };
}

/** How many keys ask for each time to live. */
export function timesAskedFor(txn: TxnRequest): Map<bigint, number> {
  const asked = new Map<bigint, number>();
  txnWithLeases(txn, (lease) => {
    asked.set(lease, (asked.get(lease) ?? 0) + 1);
    return lease;
  });
  return asked;
}
