// Lets puts and transactions of some kilobytes and more take turns
// (docs/architecture/protocols.md).
//
// A burst of them would fill the log's bound on bytes, and the rest would be refused. They wait
// here instead, where small writes and reads pass them.

import {
  type Clock,
  copyBytes,
  grpcStatus,
  QuorateError,
  type Timer,
} from "../../../base/index.ts";
import { type MetricsRegistry, WaitMeter } from "../../../base/index.ts";
import { type CallContext, type ReplyBytes, RpcError } from "../../../net/http2/index.ts";
import type { UnaryHandler } from "../../../net/http2/index.ts";

/** Smaller ones meet the log's bound on entries first. */
export const largeWriteBytesMin: number = 4 * 1024;
/** It leaves a leader room for the other members. */
const runningBytesMax = 8 * 1024 * 1024;
const waitingBytesMax = 128 * 1024 * 1024;
/** Without a quorum, each turn takes a whole request timeout. */
const waitMsMax = 20_000;

interface Waiting {
  readonly write: UnaryHandler;
  readonly request: Uint8Array;
  readonly resolve: (reply: Promise<ReplyBytes>) => void;
  readonly timer: Timer;
}

export class LargeWrites {
  readonly #clock: Pick<Clock, "after">;
  readonly #meter: WaitMeter;
  /** In the order in which they came. */
  readonly #waiting = new Map<CallContext, Waiting>();
  #waitingBytes = 0;
  #runningBytes = 0;

  constructor(clock: Clock, registry: MetricsRegistry) {
    this.#meter = new WaitMeter(
      registry,
      clock,
      "quorate_large_write_wait_seconds_total",
      "Time for which large puts and transactions have waited to be proposed.",
    );
    this.#clock = clock;
  }

  /** Whether a write would begin at once. */
  get hasRoom(): boolean {
    return this.#runningBytes < runningBytesMax;
  }

  /** Calls `write` in its turn. One that is refused or cancelled before has no effect. */
  run(write: UnaryHandler, request: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    if (this.hasRoom) {
      return this.#begin(write, request, call);
    }
    if (this.#waitingBytes >= waitingBytesMax) {
      throw new QuorateError("tooManyRequests");
    }
    const pinsMuch = request.buffer.byteLength > 2 * request.length;
    return this.#wait(write, pinsMuch ? copyBytes(request) : request, call);
  }

  #wait(write: UnaryHandler, request: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    const reply = new Promise<ReplyBytes>((resolve) => {
      this.#waiting.set(call, { write, request, resolve, timer: this.#expiryOf(call) });
    });
    this.#waitingBytes += request.length;
    this.#meter.add(1);
    this.#watchCancel(call);
    return reply;
  }

  #expiryOf(call: CallContext): Timer {
    return this.#clock.after(waitMsMax, () =>
      this.#refuse(call, new QuorateError("tooManyRequests")),
    );
  }

  /** The callback lives until the client has read the reply, so the request is not in its scope. */
  #watchCancel(call: CallContext): void {
    call.onCancel(() => this.#refuse(call, new RpcError(grpcStatus.cancelled, "context canceled")));
  }

  #refuse(call: CallContext, error: Error): void {
    const waiting = this.#waiting.get(call);
    if (waiting !== undefined) {
      this.#leave(call, waiting);
      waiting.resolve(Promise.reject(error));
    }
  }

  #leave(call: CallContext, { request, timer }: Waiting): void {
    timer.cancel();
    this.#waiting.delete(call);
    this.#waitingBytes -= request.length;
    this.#meter.add(-1);
  }

  #begin(write: UnaryHandler, request: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    const sizeBytes = request.length;
    const end = (): void => this.#end(sizeBytes);
    this.#runningBytes += sizeBytes;
    const reply = attempt(write, request, call);
    reply.then(end, end);
    return reply;
  }

  #end(sizeBytes: number): void {
    this.#runningBytes -= sizeBytes;
    for (const [call, waiting] of this.#waiting) {
      if (!this.hasRoom) {
        return;
      }
      this.#leave(call, waiting);
      waiting.resolve(this.#begin(waiting.write, waiting.request, call));
    }
  }
}

/** Turns a throw into a rejection. */
async function attempt(
  write: UnaryHandler,
  request: Uint8Array,
  call: CallContext,
): Promise<ReplyBytes> {
  return write(request, call);
}
