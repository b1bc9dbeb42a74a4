// Charges calls that stay open for as long as their clients like to the budget for connection state
// (admission/state-budget.ts). Other calls end by themselves.

import { copyBytes, grpcStatus } from "../../../base/index.ts";
import { type CallContext, RpcError, type UnaryHandler } from "../../../net/http2/index.ts";
import type { StateBudget } from "../../../admission/index.ts";
import type { InterceptedStream } from "./intercepted-stream.ts";
import type { Rpc } from "./rpc-table.ts";

/** About what an open stream takes. */
const streamBytes = 4_000;

/** And a call that waits for a lock or for leaders, with the copies of its request. */
function waitingBytes(request: Uint8Array): number {
  return 12_000 + 4 * request.length;
}

function noMemory(): RpcError {
  return new RpcError(
    grpcStatus.resourceExhausted,
    "etcdserver: this member has no memory for further streams and waiting calls",
  );
}

/** Lock or Campaign. The request is copied: it lies in a buffer that may be much larger. */
export function countedWhileWaiting(budget: StateBudget, handle: UnaryHandler): UnaryHandler {
  return async (request: Uint8Array, call: CallContext) => {
    const release = budget.take(call.peer.address, waitingBytes(request));
    if (release === undefined) {
      throw noMemory();
    }
    try {
      return await handle(copyBytes(request), call);
    } finally {
      release();
    }
  };
}

/** Counts an endless stream until it is over, or aborts it. */
export function countStream(budget: StateBudget, { kind }: Rpc, stream: InterceptedStream): void {
  const count = (bytes: number): void => {
    const release = budget.take(stream.peer.address, bytes);
    if (release === undefined) {
      stream.abort(noMemory());
    } else {
      stream.onOver(release);
    }
  };
  count(streamBytes);
  if (kind === "serverStream") {
    stream.keepRequest((request) => {
      count(waitingBytes(request) - streamBytes);
      return copyBytes(request);
    });
  }
}
