// Flow control for the requests of pipelined protocols (Redis, Memcached). A connection that may
// not send more is not read, so its requests wait in the buffers of the system and slow its client
// down.
//
// A large request reserves its size before most of it is read, until it is answered. Nothing tells
// the size of a pipeline before it is read, so a client is also judged by its last batch of writes:
// if that was large and the member is behind, it is not read until the backlog has capacity.

import type { Clock, WaitMeter } from "../../../base/index.ts";
import { WriteCoalescer } from "../write-coalescer.ts";
import { budgets } from "./budgets.ts";
import { ByteBudget, type Reservation } from "./byte-budget.ts";
import { InputQueue } from "./input-queue.ts";

/** Smaller requests never wait for larger ones. */
export const largeRequestBytesMin: number = 1024 * 1024;
/** Hundreds of clients with longer requests would fill the memory, so these are queued too. */
export const mediumRequestBytesMin: number = 128 * 1024;
/** Of the writes of one client that are executed together. Fewer never make it wait. */
const bulkBytesMin = 16 * 1024;

/** What the connections of one protocol share. */
export class PipelineFlowControl {
  readonly clock: Pick<Clock, "after" | "soon">;
  readonly input = new InputQueue();
  readonly coalescer = new WriteCoalescer();
  readonly largeRequests: ByteBudget;
  readonly mediumRequests: ByteBudget;
  readonly writeBacklog: ByteBudget;

  constructor(clock: Pick<Clock, "after" | "soon">, meter?: WaitMeter) {
    this.clock = clock;
    this.largeRequests = new ByteBudget(budgets.largeRequests, clock, meter);
    this.mediumRequests = new ByteBudget(budgets.largeRequests, clock, meter);
    this.writeBacklog = new ByteBudget(budgets.writeBacklog, clock, meter);
    this.input.isBehind = () =>
      !this.writeBacklog.admits() ||
      this.mediumRequests.hasWaiting ||
      this.largeRequests.hasWaiting;
  }
}

/** Of one connection. */
export class RequestThrottle {
  readonly #shared: PipelineFlowControl;
  readonly #onResume: () => void;
  /** Of the large request that is being read or executed. */
  #request: Reservation | undefined;
  /** Set while the connection waits for the backlog. */
  #backlogWait: Reservation | undefined;
  #isBacklogged = false;

  /** `onResume` is called, in a later tick, when the connection may be read again. */
  constructor(shared: PipelineFlowControl, onResume: () => void) {
    this.#shared = shared;
    this.#onResume = onResume;
  }

  /** A large request waits for memory. */
  get isQueued(): boolean {
    return this.#request?.isGranted === false;
  }

  /** A large request has its memory, until `release`. */
  get isGranted(): boolean {
    return this.#request?.isGranted === true;
  }

  /** The client writes much, and must wait before it sends more. */
  get isThrottled(): boolean {
    return this.#isBacklogged && !this.isGranted;
  }

  /** For a request that has begun. Does nothing if the last one is not released. */
  reserve(kind: "largeRequests" | "mediumRequests", sizeBytes: number): void {
    const shared = this.#shared;
    this.#request ??= shared[kind].reserve(sizeBytes, () => shared.clock.soon(this.#onResume));
  }

  release(): void {
    this.#request?.release();
    this.#request = undefined;
  }

  /** Writes count until `answered` settles. A connection has one such batch at a time. */
  countWrites(sizeBytes: number, answered: Promise<unknown>): void {
    if (sizeBytes < bulkBytesMin) {
      return;
    }
    const { writeBacklog } = this.#shared;
    this.#backlogWait?.release();
    writeBacklog.add(sizeBytes);
    this.#isBacklogged = !writeBacklog.admits();
    const end = (): void => {
      writeBacklog.add(-sizeBytes);
      this.#isBacklogged = !writeBacklog.admits();
      if (this.#isBacklogged) {
        this.#waitForBacklog(sizeBytes);
      }
    };
    answered.then(end, end);
  }

  /** Its share is kept for one tick of the event loop: the client may have nothing more to send. */
  #waitForBacklog(sizeBytes: number): void {
    const { clock, writeBacklog } = this.#shared;
    const reservation = writeBacklog.reserve(sizeBytes, () => {
      this.#backlogWait = undefined;
      this.#isBacklogged = false;
      clock.soon(() => {
        this.#onResume();
        clock.soon(() => reservation.release());
      });
    });
    this.#backlogWait = reservation;
  }
}
