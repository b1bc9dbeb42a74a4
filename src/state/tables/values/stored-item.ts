// An item as it is stored and logged: its size in four bytes, then its JSON. Each form is made from
// the other only when it is asked for, so a reply can take the stored bytes as they are.

import { fromUtf8Exactly, newOffHeapBytes, readU32, writeU32 } from "../../../base/index.ts";
import type { Item } from "./attribute-value.ts";
import { sizeOfItem, utf8Length } from "./sizes.ts";

const headerBytes = 4;
const encoder = new TextEncoder();

export class StoredItem {
  /** As AWS counts it. */
  readonly sizeBytes: number;
  #item: Item | undefined;
  #record: Uint8Array | undefined;

  private constructor(sizeBytes: number, item: Item | undefined, record: Uint8Array | undefined) {
    this.sizeBytes = sizeBytes;
    this.#item = item;
    this.#record = record;
  }

  static of(item: Item): StoredItem {
    return new StoredItem(sizeOfItem(item), item, undefined);
  }

  static fromRecord(record: Uint8Array): StoredItem {
    return new StoredItem(readU32(record, 0), undefined, record);
  }

  get item(): Item {
    this.#item ??= JSON.parse(fromUtf8Exactly(this.json)) as Item;
    return this.#item;
  }

  get record(): Uint8Array {
    if (this.#record === undefined) {
      const text = JSON.stringify(this.#item);
      this.#record = newOffHeapBytes(headerBytes + utf8Length(text));
      writeU32(this.#record, 0, this.sizeBytes);
      encoder.encodeInto(text, this.#record.subarray(headerBytes));
    }
    return this.#record;
  }

  /** In UTF-8. */
  get json(): Uint8Array {
    return this.record.subarray(headerBytes);
  }

  /** So that a reply may hold it in the place of an item. */
  toJSON(): Item {
    return this.item;
  }
}
