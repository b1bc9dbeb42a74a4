// A small ordered map from bytes to bytes in one record, like Redis' listpack. It has for each
// element, in key order, the lengths of key and value (varints), the key and the value.
//
// It is changed in place. Callers may keep the keys and values that they got, so the first change
// after such a read copies the buffer.

import {
  CorruptionError,
  newBytes,
  putBytes,
  readVarint,
  varintLength,
  writeVarint,
} from "../../../base/index.ts";
import type { RowVisitor, ValueRow } from "../../records/contract.ts";
import { newRecord } from "../records.ts";
import type { Work } from "../work.ts";

/** Elements and bytes up to which a map stays in one record. */
export const packedElementsMax = 128;
export const packedBytesMax = 2048;

/** One that must be copied gets so much free space for further elements. */
const slackBytes = 64;

/** An element in place. Its value is not made unless it is asked for. */
class PackedRow implements ValueRow {
  readonly #bytes: Uint8Array;
  readonly #keyAt: number;
  readonly #valueAt: number;
  readonly #end: number;

  constructor(bytes: Uint8Array, keyAt: number, valueAt: number, end: number) {
    this.#bytes = bytes;
    this.#keyAt = keyAt;
    this.#valueAt = valueAt;
    this.#end = end;
  }

  get key(): Uint8Array {
    return this.#bytes.subarray(this.#keyAt, this.#valueAt);
  }

  keyFrom(offset: number): Uint8Array {
    return this.#bytes.subarray(this.#keyAt + offset, this.#valueAt);
  }

  get value(): Uint8Array {
    return this.#bytes.subarray(this.#valueAt, this.#end);
  }
}

export class PackedMap {
  /** The elements as they are stored, then free space. */
  #bytes: Uint8Array;
  #end: number;
  /** A caller holds a view of the bytes, so they must be copied before a change. */
  #isShared = true;
  /** The offsets of the elements, computed lazily. */
  #starts: number[] | undefined;
  /**
   * The size by which limits are checked, on which members must agree. It is not the exact size.
   */
  #sizeBytes = 0;
  /** The current element: the offsets of its key, its value and its end. */
  #keyAt = 0;
  #valueAt = 0;
  #next = 0;

  constructor(stored: Uint8Array) {
    this.#bytes = stored;
    this.#end = stored.length;
  }

  get size(): number {
    return this.#elements().length;
  }

  get isEmpty(): boolean {
    return this.#end === 0;
  }

  /** Whether it has become too large for one record. */
  get isFull(): boolean {
    return (
      this.#starts !== undefined &&
      (this.#starts.length > packedElementsMax || this.#sizeBytes > packedBytesMax)
    );
  }

  get(key: Uint8Array): Uint8Array | undefined {
    if (!this.#find(key)) {
      return undefined;
    }
    this.#isShared = true;
    return this.#bytes.subarray(this.#valueAt, this.#next);
  }

  has(key: Uint8Array): boolean {
    return this.#find(key);
  }

  /** Returns whether the key is new. */
  set(key: Uint8Array, value: Uint8Array): boolean {
    const index = this.lowerBound(key);
    const starts = this.#elements();
    const isNew = !this.#isAt(index, key);
    const start = starts[index] ?? this.#end;
    const oldBytes = isNew ? 0 : this.#next - start;
    this.#sizeBytes += isNew
      ? key.length + value.length + 2
      : value.length - (this.#next - this.#valueAt);
    const headBytes = varintLength(key.length) + varintLength(value.length);
    const elementBytes = headBytes + key.length + value.length;
    if (isNew) {
      starts.splice(index, 0, start);
    }
    this.#resize(index, start, oldBytes, elementBytes);
    const bytes = this.#bytes;
    const keyAt = writeVarint(bytes, writeVarint(bytes, start, key.length), value.length);
    putBytes(bytes, keyAt, key);
    putBytes(bytes, keyAt + key.length, value);
    return isNew;
  }

  delete(key: Uint8Array): boolean {
    const index = this.lowerBound(key);
    if (!this.#isAt(index, key)) {
      return false;
    }
    const starts = this.#elements();
    const start = starts[index] as number;
    this.#sizeBytes -= this.#next - this.#keyAt + 2;
    this.#resize(index, start, this.#next - start, 0);
    starts.splice(index, 1);
    return true;
  }

  /** How many keys are below `key`. */
  lowerBound(key: Uint8Array): number {
    const starts = this.#elements();
    let low = 0;
    let high = starts.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      this.#look(starts[middle] as number);
      if (this.#compare(key) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  keyAt(index: number): Uint8Array {
    this.#look(this.#elements()[index] as number);
    this.#isShared = true;
    return this.#bytes.subarray(this.#keyAt, this.#valueAt);
  }

  rowAt(index: number): ValueRow {
    this.#look(this.#elements()[index] as number);
    this.#isShared = true;
    return new PackedRow(this.#bytes, this.#keyAt, this.#valueAt, this.#next);
  }

  /** Visits in place the first `limit` elements of [start, end), or the last ones backwards. */
  visit(
    visitor: RowVisitor,
    limit: number,
    start: Uint8Array,
    end: Uint8Array | undefined,
    isReverse: boolean,
  ): void {
    const bytes = this.#bytes;
    const starts = this.#elements();
    const from = this.lowerBound(start);
    const to = end === undefined ? starts.length : this.lowerBound(end);
    this.#isShared = true;
    for (let count = 0; count < limit && count < to - from; count++) {
      this.#look(starts[isReverse ? to - 1 - count : from + count] as number);
      visitor(bytes, this.#keyAt, this.#valueAt, bytes, this.#valueAt, this.#next);
    }
  }

  /** Those of [start, end) at the time of the first one, or backwards. */
  *walk(
    start: Uint8Array | undefined,
    end: Uint8Array | undefined,
    isReverse: boolean,
    work: Work,
  ): Generator<ValueRow, void, undefined> {
    const from = start === undefined ? 0 : this.lowerBound(start);
    const to = end === undefined ? this.size : this.lowerBound(end);
    const then = new PackedMap(this.#bytes.subarray(0, this.#end));
    then.#starts = this.#elements().slice(from, to);
    this.#isShared = true;
    for (let count = 0; count < to - from; count++) {
      work.read(1, 0);
      yield then.rowAt(isReverse ? to - from - 1 - count : count);
    }
  }

  /**
   * Writes the map behind the `headBytes` first bytes of a `newRecord`, which are left to fill in.
   */
  encode(headBytes: number): Uint8Array {
    const record = newRecord(headBytes + this.#end);
    record.set(this.#bytes.subarray(0, this.#end), headBytes);
    return record;
  }

  /** Whether there is such a key, which then is the current element. */
  #find(key: Uint8Array): boolean {
    if (this.#starts !== undefined) {
      return this.#isAt(this.lowerBound(key), key);
    }
    for (let at = 0; at < this.#end; at = this.#next) {
      this.#look(at);
      if (this.#valueAt - this.#keyAt === key.length && this.#compare(key) === 0) {
        return true;
      }
    }
    return false;
  }

  /** The same for the element of a rank. */
  #isAt(index: number, key: Uint8Array): boolean {
    const start = this.#elements()[index];
    if (start === undefined) {
      return false;
    }
    this.#look(start);
    return this.#valueAt - this.#keyAt === key.length && this.#compare(key) === 0;
  }

  /** Compares the current key with another one. */
  #compare(key: Uint8Array): number {
    const bytes = this.#bytes;
    const from = this.#keyAt;
    const length = this.#valueAt - from;
    const common = length < key.length ? length : key.length;
    for (let at = 0; at < common; at++) {
      const difference = (bytes[from + at] as number) - (key[at] as number);
      if (difference !== 0) {
        return difference;
      }
    }
    return length - key.length;
  }

  #look(start: number): void {
    const bytes = this.#bytes;
    let at = start;
    let keyBytes = bytes[at++] ?? 0;
    if (keyBytes > 127) {
      [keyBytes, at] = longVarint(bytes, at - 1);
    }
    let valueBytes = bytes[at++] ?? 0;
    if (valueBytes > 127) {
      [valueBytes, at] = longVarint(bytes, at - 1);
    }
    this.#keyAt = at;
    this.#valueAt = at + keyBytes;
    this.#next = this.#valueAt + valueBytes;
    if (this.#next > this.#end) {
      throw new CorruptionError("a packed element ends beyond its record");
    }
  }

  #elements(): number[] {
    if (this.#starts === undefined) {
      const starts: number[] = [];
      for (let at = 0; at < this.#end; at = this.#next) {
        starts.push(at);
        this.#look(at);
      }
      this.#sizeBytes = this.#end;
      this.#starts = starts;
    }
    return this.#starts;
  }

  /** Resizes the element at `start`, and moves those behind it. */
  #resize(index: number, start: number, oldBytes: number, wantedBytes: number): void {
    const growth = wantedBytes - oldBytes;
    const end = this.#end + growth;
    if (this.#isShared || end > this.#bytes.length) {
      const copy = newBytes(Math.max(end, this.#end) + slackBytes + (end >> 2));
      copy.set(this.#bytes.subarray(0, this.#end));
      this.#bytes = copy;
      this.#isShared = false;
    }
    if (growth !== 0) {
      this.#bytes.copyWithin(start + wantedBytes, start + oldBytes, this.#end);
      this.#end = end;
      const starts = this.#starts as number[];
      for (let at = index + 1; at < starts.length; at++) {
        starts[at] = (starts[at] as number) + growth;
      }
    }
  }
}

/** The number at `from`, and where it ends. */
function longVarint(bytes: Uint8Array, from: number): [value: number, end: number] {
  const value = readVarint(bytes, from);
  return [value, from + varintLength(value)];
}
