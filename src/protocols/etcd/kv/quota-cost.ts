// How much of the space quota a request needs, as etcd counts it.

import type { PutRequest, RequestOp, TxnRequest } from "../../../wire/index.ts";

/** What a pair costs besides its key and value. */
const pairOverheadBytes = 256;
export const leaseCostBytes = 64;

export function putCost(request: PutRequest): number {
  return pairOverheadBytes + request.key.length + request.value.length;
}

/** That of the more expensive branch. */
export function txnCost(request: TxnRequest): number {
  return Math.max(opsCost(request.success), opsCost(request.failure));
}

function opsCost(ops: readonly RequestOp[]): number {
  let cost = 0;
  for (const { request } of ops) {
    if (request?.kind === "requestPut") {
      cost += putCost(request.value);
    } else if (request?.kind === "requestTxn") {
      cost += txnCost(request.value);
    }
  }
  return cost;
}
