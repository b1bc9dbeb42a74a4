// Writes records, and takes them back if the transaction fails.

import { copyBytes, putPart } from "../../base/index.ts";
import { hashOfPart } from "../paging/index.ts";
import type { RecordTransaction } from "./contract.ts";
import { EntryCopies } from "./entry-copies.ts";
import {
  apartPayloadBytes,
  isApart,
  revisionAt,
  revisionBytes,
  valueIdAt,
  writeApart,
  writeInline,
} from "./leaf.ts";
import { endOf, keyEndOf, keyStartOf } from "./page.ts";
import type { Snapshots } from "./snapshots.ts";
import type { Totals } from "./totals.ts";
import { type Tree, TreeReader } from "./tree-reader.ts";
import type { TreeWriter } from "./tree-writer.ts";

export class Transaction extends TreeReader implements RecordTransaction {
  readonly #writer: TreeWriter;
  readonly #snapshots: Snapshots;
  readonly #totals: Totals;
  readonly #inlineBytesMax: number;
  readonly #copies = new EntryCopies();
  #revision = 0;
  /** For each write the entry that was there; or the complement of the new key, if none was. */
  #undoBytes: Uint8Array[] = [];
  #undoEntries: number[] = [];
  /** Ids of large values. */
  #madeValues: number[] = [];
  #replacedValues: number[] = [];
  /** Hash and revision of each watchable key that was deleted. */
  #deleted: number[] = [];

  constructor(
    tree: Tree,
    writer: TreeWriter,
    snapshots: Snapshots,
    totals: Totals,
    inlineBytesMax: number,
  ) {
    super(tree);
    this.#writer = writer;
    this.#snapshots = snapshots;
    this.#totals = totals;
    this.#inlineBytesMax = inlineBytesMax;
  }

  begin(revision: number): void {
    this.#revision = revision;
  }

  /** `revision` is for a record that comes from another store. */
  put(key: Uint8Array, value: Uint8Array, revision: number = this.#revision): boolean {
    const writer = this.#writer;
    const found = writer.seek(key);
    if (found >= 0) {
      this.#leave(writer.leaf.bytes, writer.leaf.entryAt(found));
    }
    const isInline = value.length <= this.#inlineBytesMax;
    const payloadLength = isInline ? revisionBytes + value.length : apartPayloadBytes;
    const payload = writer.beginPut(found, key, payloadLength);
    const { bytes } = writer.leaf;
    const entry = writer.leaf.entryAt(found < 0 ? ~found : found);
    if (isInline) {
      writeInline(bytes, payload, revision, value);
    } else {
      const id = this.tree.cache.newValue(copyBytes(value));
      this.#madeValues.push(id);
      writeApart(bytes, payload, revision, id, value);
    }
    if (found < 0) {
      this.#undoEntries.push(~this.#copy(bytes, entry, payload));
    }
    this.#totals.count(bytes, entry, 1);
    writer.finishPut();
    return found < 0;
  }

  delete(key: Uint8Array, isWatchable = false): boolean {
    const writer = this.#writer;
    const found = this.tree.top.count === 0 ? -1 : writer.seek(key);
    if (found < 0) {
      return false;
    }
    const { bytes } = writer.leaf;
    if (isWatchable) {
      const revision = revisionAt(bytes, writer.leaf.payloadAt(found));
      this.#deleted.push(hashOfPart(key, 0, key.length), revision);
    }
    this.#leave(bytes, writer.leaf.entryAt(found));
    writer.remove(found);
    return true;
  }

  /** An entry is replaced or deleted. */
  #leave(bytes: Uint8Array, entry: number): void {
    this.#undoEntries.push(this.#copy(bytes, entry));
    this.#totals.count(bytes, entry, -1);
    const payload = keyEndOf(bytes, entry);
    if (isApart(bytes, payload)) {
      this.#replacedValues.push(valueIdAt(bytes, payload));
    }
  }

  #copy(bytes: Uint8Array, entry: number, end?: number): number {
    const copy = this.#copies.add(bytes, entry, end);
    this.#undoBytes.push(this.#copies.bytes);
    return copy;
  }

  /** Returns whether anything was written. */
  commit(): boolean {
    if (this.#undoEntries.length === 0) {
      return false;
    }
    const deleted = this.#deleted;
    for (let at = 0; at < deleted.length; at += 2) {
      this.tree.deletions.note(deleted[at] as number, deleted[at + 1] as number);
    }
    this.#end(this.#replacedValues);
    return true;
  }

  rollBack(): void {
    for (let at = this.#undoEntries.length - 1; at >= 0; at--) {
      this.#undo(this.#undoBytes[at] as Uint8Array, this.#undoEntries[at] as number);
    }
    this.#end(this.#madeValues);
  }

  #undo(bytes: Uint8Array, noted: number): void {
    const writer = this.#writer;
    const entry = noted < 0 ? ~noted : noted;
    const payload = keyEndOf(bytes, entry);
    const key = bytes.subarray(keyStartOf(bytes, entry), payload);
    const found = writer.seek(key);
    if (found >= 0) {
      this.#totals.count(writer.leaf.bytes, writer.leaf.entryAt(found), -1);
    }
    if (noted < 0) {
      writer.remove(found);
      return;
    }
    const payloadLength = endOf(bytes, entry) - payload;
    const at = writer.beginPut(found, key, payloadLength);
    putPart(writer.leaf.bytes, at, bytes, payload, payloadLength);
    this.#totals.count(bytes, entry, 1);
    writer.finishPut();
  }

  #end(unusedValues: readonly number[]): void {
    for (const id of unusedValues) {
      this.#snapshots.retire(id);
    }
    this.#writer.rebalance();
    this.#copies.clear();
    this.#undoBytes = [];
    this.#undoEntries = [];
    this.#madeValues = [];
    this.#replacedValues = [];
    this.#deleted = [];
  }
}
