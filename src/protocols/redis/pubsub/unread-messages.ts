// Bounds the memory of the messages that subscribers have not read, for all of them together. Each
// pattern has its own copy of a message, so a few of these can fill the memory long before anybody
// has stalled (flow/buffered-total.ts). Those that share a copy count a part of it each.

import { ByteBudget, countedBytesMin } from "../../../net/listener/index.ts";
import type { PushTarget } from "../resp/push-target.ts";

export type Reader = Pick<PushTarget, "protocolVersion" | "send" | "unsentBytes" | "drop">;

export class UnreadMessages {
  /** An upper bound: what a subscriber has read is noticed with its next message, or when full. */
  readonly #unread: ByteBudget;
  readonly #readers = new Set<Reader>();
  /** What these hold is free only when they have closed, in a later tick of the event loop. */
  readonly #closing: ByteBudget;
  readonly #dropped = new Set<Reader>();

  constructor(bytesMax: number) {
    this.#unread = new ByteBudget({ bytesMax });
    this.#closing = new ByteBudget({ bytesMax });
  }

  /** Or disconnects the reader. `sharerCount` readers get this copy. */
  send(reader: Reader, encoded: Uint8Array, sharerCount: number): void {
    if (this.#dropped.size > 0 && this.#dropped.has(reader)) {
      return;
    }
    if (reader.unsentBytes + encoded.length <= countedBytesMin) {
      reader.send(encoded);
    } else if (this.#closing.isFull) {
      this.#drop(reader);
    } else {
      reader.send(encoded);
      this.#count(reader, Math.ceil(encoded.length / sharerCount));
      if (this.#unread.isFull) {
        this.#shed();
      }
    }
  }

  /** Call it when a connection is closed or reset. */
  forget(reader: Reader): void {
    this.#unread.discharge(reader);
    this.#readers.delete(reader);
    this.#closing.discharge(reader);
    this.#dropped.delete(reader);
  }

  #count(reader: Reader, addedBytes: number): void {
    const unread = this.#unread;
    unread.charge(reader, Math.min(addedBytes, reader.unsentBytes - unread.bytesOf(reader)));
    this.#readers.add(reader);
  }

  /** Disconnects those that hold most, until a quarter is free. */
  #shed(): void {
    const unread = this.#unread;
    this.#readers.forEach((reader) => this.#count(reader, 0));
    for (const reader of [...this.#readers].sort((a, b) => unread.bytesOf(b) - unread.bytesOf(a))) {
      if (unread.bytes > unread.bytesMax * 0.75) {
        this.#drop(reader);
      }
    }
  }

  #drop(reader: Reader): void {
    const bytes = this.#unread.bytesOf(reader);
    this.forget(reader);
    this.#dropped.add(reader);
    this.#closing.charge(reader, bytes);
    reader.drop("it has unread messages while the memory for these is full");
  }
}
