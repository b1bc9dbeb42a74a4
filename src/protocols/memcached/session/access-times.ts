// When keys were last read or written through this member, for clients that ask (`mg` with h or l,
// and `me`). Nothing is noted before the first one does. Only the keys used last are remembered.

import { type MemcachedCommand, MemcachedCommandAction } from "../../../wire/index.ts";
import { type Answer, Item } from "../commands/result.ts";

const { GET, INVALIDATE, FLUSH } = MemcachedCommandAction;

const keysMax = 10_000;

export interface Access {
  /** Seconds since then. */
  readonly agoSeconds: number;
  /** Whether the value was read since it was written. */
  readonly wasRead: boolean;
}

interface Noted {
  readonly atMs: number;
  readonly wasRead: boolean;
}

export class AccessTimes {
  #isOn = false;
  /** By key, with a character for each byte; those used last stand at the end. */
  readonly #noted = new Map<string, Noted>();

  /** Before the access that asks. */
  of(key: Uint8Array): Access {
    this.#isOn = true;
    const noted = this.#noted.get(nameOf(key));
    return noted === undefined
      ? { agoSeconds: 0, wasRead: false }
      : {
          agoSeconds: Math.floor((performance.now() - noted.atMs) / 1_000),
          wasRead: noted.wasRead,
        };
  }

  /** To be told of every command that was executed. */
  note({ action, key }: MemcachedCommand, answer: Answer): void {
    // An item that is marked as stale keeps its value.
    if (!this.#isOn || action === INVALIDATE || !(answer instanceof Item || answer === "done")) {
      return;
    }
    if (action === FLUSH) {
      this.#noted.clear();
      return;
    }
    const name = nameOf(key);
    this.#noted.delete(name);
    this.#noted.set(name, { atMs: performance.now(), wasRead: action === GET });
    if (this.#noted.size > keysMax) {
      const [oldest] = this.#noted.keys();
      this.#noted.delete(oldest as string);
    }
  }
}

/** With a character for each byte. */
export function nameOf(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
}
