// Lets clients that write much take turns while the member is behind
// (docs/architecture/protocols.md).
//
// Nothing tells the size of a pipeline before it is read. So a client is judged by its last writes:
// if they were large, what it sends next stays in the buffers of the system until there is room.

import { type Clock, WaitingSet, type WaitMeter } from "../../../base/index.ts";

/** Of the writes of one client that are executed together. Fewer never make it wait. */
export const bulkBytesMin: number = 16 * 1024;
/** Of those of all clients. On their way to the store they are copied some times. */
const backlogBytesMax = 8 * 1024 * 1024;
/** New connections do not wait, and might keep the backlog full for good. */
const waitMsMax = 5_000;

/** One connection. */
export class BulkWriter {
  /** It is not to be read. */
  isHeldBack = false;
  lastBytes = 0;
  untilMs = 0;
  readonly onTurn: () => void;

  constructor(onTurn: () => void) {
    this.onTurn = onTurn;
  }
}

export class WriteBacklog {
  readonly #clock: Pick<Clock, "monotonicMs" | "soon">;
  readonly #waiting: WaitingSet<BulkWriter>;
  /** Of unanswered writes, and of those that clients will send who have just got their turn. */
  #bytes = 0;

  constructor(clock: Pick<Clock, "monotonicMs" | "soon">, meter?: WaitMeter) {
    this.#clock = clock;
    this.#waiting = new WaitingSet(meter);
  }

  /** They count until `answered` settles. A writer has one such call at a time. */
  add(writer: BulkWriter, sizeBytes: number, answered: Promise<unknown>): void {
    this.#waiting.delete(writer);
    this.#bytes += sizeBytes;
    writer.lastBytes = sizeBytes;
    writer.isHeldBack = this.isFull;
    const end = (): void => {
      this.#bytes -= sizeBytes;
      writer.isHeldBack = this.isFull;
      if (writer.isHeldBack) {
        writer.untilMs = this.#clock.monotonicMs() + waitMsMax;
        this.#waiting.add(writer);
        this.#giveTurns();
      }
    };
    answered.then(end, end);
  }

  get isFull(): boolean {
    return this.#bytes >= backlogBytesMax || this.#waiting.size > 0;
  }

  #giveTurns(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const writer of this.#waiting) {
      if (this.#bytes >= backlogBytesMax && nowMs < writer.untilMs) {
        return;
      }
      this.#waiting.delete(writer);
      this.#giveTurn(writer);
    }
  }

  /** Its room is kept for one turn of the event loop: the client may have nothing more to send. */
  #giveTurn(writer: BulkWriter): void {
    const { lastBytes } = writer;
    this.#bytes += lastBytes;
    writer.isHeldBack = false;
    this.#clock.soon(() => {
      writer.onTurn();
      this.#clock.soon(() => {
        this.#bytes -= lastBytes;
        this.#giveTurns();
      });
    });
  }
}
