// Bounds the memory of the messages that subscribers have not read, for all of them together. Each
// pattern has its own copy of a message, so a few of these can fill the memory long before anybody
// has stalled (flow/buffered-total.ts). Those that share a copy count a part of it each.

import { countedBytesMin } from "../../../net/listener/index.ts";
import type { PushTarget } from "../resp/push-target.ts";

export type Reader = Pick<PushTarget, "protocolVersion" | "send" | "unsentBytes" | "drop">;

export class UnreadMessages {
  readonly #bytesMax: number;
  /** At most: what a subscriber has read is noticed with its next message, or when it matters. */
  readonly #readers = new Map<Reader, number>();
  #bytes = 0;
  /** What these hold is free only when they have closed, in a later tick of the event loop. */
  readonly #dropped = new Map<Reader, number>();
  #droppedBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Or disconnects the reader. `sharerCount` readers get this copy. */
  send(reader: Reader, encoded: Uint8Array, sharerCount: number): void {
    if (this.#dropped.size > 0 && this.#dropped.has(reader)) {
      return;
    }
    if (reader.unsentBytes + encoded.length <= countedBytesMin) {
      reader.send(encoded);
    } else if (this.#droppedBytes > this.#bytesMax) {
      this.#drop(reader);
    } else {
      reader.send(encoded);
      this.#count(
        reader,
        (this.#readers.get(reader) ?? 0) + Math.ceil(encoded.length / sharerCount),
      );
      if (this.#bytes > this.#bytesMax) {
        this.#shed();
      }
    }
  }

  /** Of a connection that is closed or reset. */
  forget(reader: Reader): void {
    this.#bytes -= this.#readers.get(reader) ?? 0;
    this.#readers.delete(reader);
    this.#droppedBytes -= this.#dropped.get(reader) ?? 0;
    this.#dropped.delete(reader);
  }

  #count(reader: Reader, bytesMax: number): void {
    const bytes = Math.min(bytesMax, reader.unsentBytes);
    this.#bytes += bytes - (this.#readers.get(reader) ?? 0);
    this.#readers.set(reader, bytes);
  }

  /** Disconnects those that hold most, until a quarter is free. */
  #shed(): void {
    this.#readers.forEach((bytes, reader) => this.#count(reader, bytes));
    for (const [reader] of [...this.#readers].sort(([, a], [, b]) => b - a)) {
      if (this.#bytes > this.#bytesMax * 0.75) {
        this.#drop(reader);
      }
    }
  }

  #drop(reader: Reader): void {
    const bytes = this.#readers.get(reader) ?? 0;
    this.forget(reader);
    this.#dropped.set(reader, bytes);
    this.#droppedBytes += bytes;
    reader.drop("it has unread messages while the memory for these is full");
  }
}
