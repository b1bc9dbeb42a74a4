// Flow control for received data: how much the client may still send, and when it may send more.
//
// The connection's window is returned as data arrives, so no stream can block another. A stream's
// window is returned as its messages reach their handler. A message larger than the window gets
// the missing window at once if its connection and the server have capacity for it (ReceiveBudget);
// otherwise it waits in a queue. If the queue stands because clients do not send, those in it get
// a little more window as a probe. A message gets back into the queue when that has been used.

import { must } from "../../base/index.ts";
import { ConnectionError, errorCode, initialWindowBytes } from "./frame.ts";
import type { FrameWriter } from "./frame-writer.ts";
import type { ReceiveBudget } from "../listener/index.ts";

/** Window of the connection, bytes. */
export const connectionWindowBytes = 8 * 1024 * 1024;
/** Window of each stream, bytes: SETTINGS_INITIAL_WINDOW_SIZE. A waiting message holds as much. */
export const streamWindowBytes = 64 * 1024;
const connectionCreditStep = 1024 * 1024;
const streamCreditStep = streamWindowBytes / 2;
const probeBytes = 16 * 1024;

/** The receiving half of a stream's window. */
export interface ReceiveWindow {
  readonly id: number;
  /** What the client may still send. */
  receiveWindow: number;
  /** Consumed and not returned yet; negative when more was granted in advance. */
  creditDue: number;
  /** Bytes allowed for the large message in progress, the window included; 0 for none. */
  granted: number;
  /** Bytes beyond the window that the message in progress waits for; 0 for none. */
  wanted: number;
  /** The client will send no more: nothing needs returning. */
  remoteClosed: boolean;
}

export class ReceiveCredit {
  readonly #writer: FrameWriter;
  readonly #budget: ReceiveBudget;
  readonly #grantedBytesMax: number;
  readonly #onGranted: () => void;
  #window = initialWindowBytes;
  #creditDue = 0;
  #grantedBytes = 0;
  readonly #waiting = new Set<ReceiveWindow>();
  /** A message is probed once. Its client may be slow, and then it needs its whole window. */
  readonly #probed = new Set<ReceiveWindow>();

  /** `onGranted` is told when a frame was written for a large message. */
  constructor(
    writer: FrameWriter,
    budget: ReceiveBudget,
    grantedBytesMax: number,
    onGranted: () => void,
  ) {
    this.#writer = writer;
    this.#budget = budget;
    this.#grantedBytesMax = grantedBytesMax;
    this.#onGranted = onGranted;
  }

  /** Widens the connection's window from HTTP/2's default; sent right after SETTINGS. */
  open(): void {
    this.#credit(connectionWindowBytes - initialWindowBytes);
  }

  /** A DATA frame of `length` bytes, padding included, came in; true when a frame was written. */
  received(length: number): boolean {
    this.#window -= length;
    if (this.#window < 0) {
      throw new ConnectionError(errorCode.flowControlError, "connection window exceeded");
    }
    this.#creditDue += length;
    if (this.#creditDue < connectionCreditStep) {
      return false;
    }
    this.#credit(this.#creditDue);
    this.#creditDue = 0;
    return true;
  }

  #credit(bytes: number): void {
    this.#window += bytes;
    this.#writer.windowUpdate(0, bytes);
  }

  /** The same for its stream; false when the stream's window is exceeded, a stream error. */
  receivedOnStream(stream: ReceiveWindow, length: number): boolean {
    stream.receiveWindow -= length;
    if (stream.wanted > 0 && stream.receiveWindow <= probeBytes / 2 && !this.#waiting.has(stream)) {
      this.#waiting.add(stream);
      this.#ask();
    }
    return stream.receiveWindow >= 0;
  }

  /** `bytes` of a stream need no memory here any more; true when a frame was written. */
  consumed(stream: ReceiveWindow, bytes: number): boolean {
    stream.creditDue += bytes;
    if (stream.creditDue < streamCreditStep || stream.remoteClosed) {
      return false;
    }
    stream.receiveWindow += stream.creditDue;
    this.#writer.windowUpdate(stream.id, stream.creditDue);
    stream.creditDue = 0;
    return true;
  }

  /** The same for padding, returned at once: a message in progress may be in need of it. */
  padding(stream: ReceiveWindow, bytes: number): void {
    stream.receiveWindow += bytes;
    this.#writer.windowUpdate(stream.id, bytes);
  }

  /** A message has begun. If the window does not cover its `missing` bytes, asks for more. */
  begin(stream: ReceiveWindow, missing: number): void {
    if (missing > stream.receiveWindow) {
      stream.wanted = missing - stream.receiveWindow;
      this.#waiting.add(stream);
      this.#ask();
    }
  }

  /** The message is complete, or its stream gone. */
  finish(stream: ReceiveWindow): void {
    const { granted, wanted } = stream;
    if (granted > 0 || wanted > 0) {
      this.#waiting.delete(stream);
      this.#probed.delete(stream);
      this.#grantedBytes -= granted;
      stream.granted = 0;
      stream.wanted = 0;
      this.#ask();
      this.#budget.release(stream);
    }
  }

  /** The connection is gone with these streams. */
  close(streams: readonly ReceiveWindow[]): void {
    this.#waiting.clear();
    for (const stream of streams) {
      this.finish(stream);
    }
  }

  #ask(): void {
    const [next] = this.#waiting;
    // One message is always let through, however large.
    if (
      next !== undefined &&
      (this.#grantedBytes === 0 || this.#grantedBytes + next.wanted <= this.#grantedBytesMax)
    ) {
      this.#budget.ask(this.#grantNext);
    } else {
      this.#budget.withdraw(this.#grantNext);
    }
  }

  readonly #grantNext = (areClientsLate: boolean): void => {
    const next = must(this.#waiting.values().next().value, "it has asked");
    if (areClientsLate && this.#needsProbe(next)) {
      this.#probeWaiting();
    } else {
      this.#waiting.delete(next);
      next.granted = streamWindowBytes + (this.#probed.has(next) ? probeBytes : 0) + next.wanted;
      this.#grantedBytes += next.granted;
      this.#budget.countArriving(next, next.granted);
      this.#widen(next, next.wanted);
    }
    this.#onGranted();
    this.#ask();
  };

  #needsProbe(stream: ReceiveWindow): boolean {
    return stream.wanted > probeBytes && !this.#probed.has(stream);
  }

  #probeWaiting(): void {
    for (const stream of this.#waiting) {
      if (this.#needsProbe(stream)) {
        this.#waiting.delete(stream);
        this.#probed.add(stream);
        this.#widen(stream, probeBytes);
      }
    }
  }

  #widen(stream: ReceiveWindow, bytes: number): void {
    stream.wanted -= bytes;
    stream.receiveWindow += bytes;
    stream.creditDue -= bytes;
    this.#writer.windowUpdate(stream.id, bytes);
  }
}
