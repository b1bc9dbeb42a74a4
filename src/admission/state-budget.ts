// Bounds the memory for what connections keep on a member between their requests: watched keys,
// subscriptions, waits, watches, open streams. One budget covers all protocols. Buffers, which are
// gone when the client has read or sent, have another (flow/buffered-total.ts).
//
// Those who want much cannot take what others need for little. A connection may always keep about
// as much as it takes by itself, and the last quarter is left to those that keep little.

import { PassingMap } from "../base/index.ts";

const grantedBytes = 16 * 1024;
const modestBytesMax = 256 * 1024;

/** Stands for one connection: its address, or an object that lives as long. */
export type StateOwner = object | string;

export class StateBudget {
  readonly bytesMax: number;
  /** Only those that keep something. */
  readonly #owners = new PassingMap<StateOwner, number>();
  #bytes = 0;

  constructor(bytesMax: number = 1024 * 1024 * 1024) {
    this.bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  isModest(owner: StateOwner): boolean {
    return this.#bytesOf(owner) <= modestBytesMax;
  }

  hasRoomFor(owner: StateOwner, bytes: number): boolean {
    const ownBytes = this.#bytesOf(owner) + bytes;
    const totalBytes = this.#bytes + bytes;
    if (ownBytes <= modestBytesMax) {
      return ownBytes <= grantedBytes || totalBytes <= this.bytesMax;
    }
    return bytes === 0 || (ownBytes <= this.bytesMax / 2 && totalBytes <= this.bytesMax * 0.75);
  }

  /** Whether there is room or not. Negative `bytes` are given back. */
  add(owner: StateOwner, bytes: number): void {
    const ownBytes = this.#bytesOf(owner) + bytes;
    this.#bytes += bytes;
    if (ownBytes === 0) {
      this.#owners.delete(owner);
    } else {
      this.#owners.set(owner, ownBytes);
    }
  }

  /** Returns what gives them back, to be called once; undefined if there is no room. */
  take(owner: StateOwner, bytes: number): (() => void) | undefined {
    if (!this.hasRoomFor(owner, bytes)) {
      return undefined;
    }
    this.add(owner, bytes);
    return () => this.add(owner, -bytes);
  }

  #bytesOf(owner: StateOwner): number {
    return this.#owners.get(owner) ?? 0;
  }
}
