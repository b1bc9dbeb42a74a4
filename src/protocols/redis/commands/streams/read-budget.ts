// Enforces MAXCOUNT and MAXSIZE, which bound the reply of XREAD or XREADGROUP for all streams
// together.
//
// Sizes are those of RESP2, since members must agree on what was delivered.

import {
  type StreamEntries,
  type StreamEntry,
  type StreamId,
  streamIdMax,
} from "../../../../state/keyspace/index.ts";
import { isList, type Reply } from "../../resp/reply.ts";

/** Pages begin with one entry and double, so that at most twice the reply is read. */
const pageEntriesMax = 256;

/** Of a marker, a number and the end of the line. */
function lineBytes(value: number | bigint): number {
  return String(value).length + 3;
}

function encodedBytes(item: Reply): number {
  if (item instanceof Uint8Array) {
    return lineBytes(item.length) + item.length + 2;
  }
  if (isList(item)) {
    return item.reduce<number>((sum, each) => sum + encodedBytes(each), lineBytes(item.length));
  }
  return lineBytes(typeof item === "number" || typeof item === "bigint" ? item : -1);
}

export class ReadBudget {
  readonly #streamCountMax: number;
  #countLeft: number;
  #bytesLeft: number;
  #hasEntries = false;
  /** Of the stream that is read, until it has an entry in the reply. */
  #key: Uint8Array | undefined;

  /** `streamCountMax` holds for each stream. The others may be Infinity. */
  constructor(streamCountMax: number, countMax: number, bytesMax: number) {
    this.#streamCountMax = streamCountMax;
    this.#countLeft = countMax;
    this.#bytesLeft = bytesMax;
  }

  get isSized(): boolean {
    return Number.isFinite(this.#bytesLeft);
  }

  /** The entry that reaches the size is the last one, so there is one at least. */
  get isSpent(): boolean {
    return this.#countLeft <= 0 || (this.#hasEntries && this.#bytesLeft <= 0);
  }

  /** Returns how many entries this stream may give at most. */
  beginStream(key: Uint8Array): number {
    this.#key = key;
    return Math.min(this.#streamCountMax, this.#countLeft);
  }

  /** As in Redis, the length of its list counts only for the streams behind it. */
  endStream(entryCount: number): void {
    if (this.isSized) {
      this.#bytesLeft -= lineBytes(entryCount);
    }
  }

  /** Takes note of entries whose size does not matter. */
  count(entryCount: number): void {
    this.#countLeft -= entryCount;
  }

  /** Takes note of an entry as it is answered. */
  add(entry: Reply): void {
    this.#countLeft--;
    this.#hasEntries = true;
    if (this.isSized) {
      const nameBytes = this.#key === undefined ? 0 : lineBytes(2) + encodedBytes(this.#key);
      this.#bytesLeft -= nameBytes + encodedBytes(entry);
      this.#key = undefined;
    }
  }

  /** As many as fit of the `limit` entries behind `known`. */
  take(
    entries: StreamEntries,
    known: StreamId,
    limit: number,
    replyOf: (entry: StreamEntry) => Reply,
  ): StreamEntry[] {
    if (!this.isSized) {
      const found = entries.list(known + 1n, streamIdMax, limit);
      this.count(found.length);
      return found;
    }
    const taken: StreamEntry[] = [];
    for (let isAtEnd = false; !isAtEnd && taken.length < limit && !this.isSpent;) {
      const wanted = Math.min(Math.max(1, taken.length), pageEntriesMax, limit - taken.length);
      const page = entries.list((taken.at(-1)?.id ?? known) + 1n, streamIdMax, wanted);
      isAtEnd = page.length < wanted;
      for (const entry of page) {
        if (!this.isSpent) {
          this.add(replyOf(entry));
          taken.push(entry);
        }
      }
    }
    return taken;
  }
}
