// Queues puts and transactions of some kilobytes and more before they are proposed.
//
// A burst of them would fill the log's bound on bytes, and the rest would be refused. They wait
// here instead, where small writes and reads pass them.

import { type Clock, copyBytes, grpcStatus, QuorateError } from "../../../base/index.ts";
import { type MetricsRegistry, WaitMeter } from "../../../base/index.ts";
import { type CallContext, type ReplyBytes, RpcError } from "../../../net/http2/index.ts";
import type { UnaryHandler } from "../../../net/http2/index.ts";
import { budgets, ByteBudget, type Reservation } from "../../../net/listener/index.ts";

/** Smaller ones meet the log's bound on entries first. */
export const largeWriteBytesMin: number = 4 * 1024;

export class LargeWrites {
  readonly #proposed: ByteBudget;
  readonly #queued = new ByteBudget(budgets.queuedWrites);

  constructor(clock: Clock, registry: MetricsRegistry) {
    const meter = new WaitMeter(
      registry,
      clock,
      "quorate_large_write_wait_seconds_total",
      "Time for which large puts and transactions have waited to be proposed.",
    );
    this.#proposed = new ByteBudget(budgets.proposedWrites, clock, meter);
  }

  /** Whether a write would begin at once. */
  get hasCapacity(): boolean {
    return this.#proposed.admits();
  }

  /**
   * Calls `write` when there is capacity. One that is refused or cancelled before has no effect.
   */
  run(write: UnaryHandler, request: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    if (this.hasCapacity) {
      return begin(write, request, call, this.#proposed.reserve(request.length));
    }
    if (!this.#queued.admits()) {
      throw new QuorateError("tooManyRequests");
    }
    const pinsMuch = request.buffer.byteLength > 2 * request.length;
    return this.#wait(write, pinsMuch ? copyBytes(request) : request, call);
  }

  #wait(write: UnaryHandler, request: Uint8Array, call: CallContext): Promise<ReplyBytes> {
    const { promise, resolve, reject } = Promise.withResolvers<ReplyBytes>();
    this.#queued.add(request.length);
    const reservation = this.#proposed.reserve(request.length, (isGranted) => {
      this.#queued.add(-request.length);
      if (isGranted) {
        resolve(begin(write, request, call, reservation));
      } else if (call.cancelled) {
        reject(new RpcError(grpcStatus.cancelled, "context canceled"));
      } else {
        reject(new QuorateError("tooManyRequests"));
      }
    });
    giveUpOnCancel(call, reservation);
    return promise;
  }
}

/** The callback lives until the client has read the reply, so the request is not in its scope. */
function giveUpOnCancel(call: CallContext, reservation: Reservation): void {
  call.onCancel(() => reservation.giveUp());
}

function begin(
  write: UnaryHandler,
  request: Uint8Array,
  call: CallContext,
  reservation: Reservation,
): Promise<ReplyBytes> {
  const reply = Promise.try(write, request, call);
  const release = (): void => reservation.release();
  reply.then(release, release);
  return reply;
}
