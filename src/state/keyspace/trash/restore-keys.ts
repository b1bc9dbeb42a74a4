// Brings databases back from the trash, in bounded steps. Keys that were written since stay.
//
// Whichever side has fewer keys moves to the other, so the time does not depend on the size of the
// trash. If that is the database itself, its keys move in the order of their hashes, and clients
// read the older space as far as they have come (`Merge`).

import { emptyBytes } from "../../../base/index.ts";
import type { DataReader, DataWriter } from "../data-store.ts";
import { removeKey, unboundStore } from "../expiry/maintenance.ts";
import { removedBytesMax } from "../expiry/removal-budget.ts";
import { KeyEntry } from "../key-entry.ts";
import { KeySpace } from "../key-space.ts";
import {
  cursorBehind,
  cursorStep,
  emptiedKey,
  hashOfHead,
  headKey,
  nameOfHead,
  spaceRange,
} from "../records.ts";
import {
  keyTrash,
  type Merge,
  readRestoration,
  type TrashedKeys,
  writeRestoration,
} from "./trash-bin.ts";

type Transaction = DataReader & DataWriter;

/** Some milliseconds. */
const stepKeysMax = 1_000;

export function discardKeys(transaction: Transaction, { id, spaces }: TrashedKeys): void {
  spaces.forEach(({ space }) => transaction.put(emptiedKey(space), emptyBytes));
  keyTrash.delete(transaction, id);
}

/** Keys that are not back yet. */
export function trashedKeyCount(reader: DataReader, { id, spaces }: TrashedKeys): number {
  const restoration = readRestoration(reader);
  const merge = restoration?.id === id ? restoration.merge : undefined;
  const merging = merge && reader.count(startOf(merge), spaceRange(merge.older)[1]);
  return spaces.reduce((sum, { space }) => sum + reader.count(...spaceRange(space)), merging ?? 0);
}

function startOf({ older, boundary }: Merge): Uint8Array {
  return headKey(older, boundary, emptyBytes);
}

/** Takes a step of the restoration, if there is one. */
export function continueRestoration(transaction: Transaction): void {
  const step = new Step(transaction);
  for (let found = readRestoration(transaction); found && !step.isSpent;) {
    if (found.merge === undefined) {
      step.restoreFirstSpace(keyTrash.find(transaction, found.id) as TrashedKeys);
    } else {
      step.advance(found.id, found.merge);
    }
    found = readRestoration(transaction);
  }
}

class Step {
  readonly #transaction: Transaction;
  #keysLeft = stepKeysMax;
  #bytesLeft = removedBytesMax;

  constructor(transaction: Transaction) {
    this.#transaction = transaction;
  }

  get isSpent(): boolean {
    return this.#keysLeft <= 0 || this.#bytesLeft <= 0;
  }

  restoreFirstSpace(entry: TrashedKeys): void {
    const transaction = this.#transaction;
    const [first, ...spaces] = entry.spaces;
    if (first === undefined) {
      keyTrash.delete(transaction, entry.id);
      writeRestoration(transaction, undefined);
      return;
    }
    const keySpace = new KeySpace(transaction, transaction);
    const { space: newer, keyCount } = keySpace.database(first.databaseIndex);
    if (transaction.count(...spaceRange(first.space)) > keyCount) {
      const merge = { older: first.space, newer, boundary: 0 };
      writeRestoration(transaction, { id: entry.id, merge });
      keySpace.beginMerge(first.databaseIndex);
    } else if (!this.#moveBack(first.space, newer)) {
      return;
    }
    keyTrash.put(transaction, { ...entry, spaces });
  }

  /** Returns whether no key is left. */
  #moveBack(older: number, newer: number): boolean {
    for (let head = this.#firstOf(older); head !== undefined; head = this.#firstOf(older)) {
      if (this.isSpent) {
        return false;
      }
      if (this.#transaction.revisionOf(headIn(newer, head)) === 0) {
        this.#move(head, newer);
      } else {
        this.#spend(head, removeKey(this.#transaction, this.#transaction, head));
      }
    }
    return true;
  }

  advance(id: number, merge: Merge): void {
    const { older, newer } = merge;
    let { boundary } = merge;
    for (let head = this.#firstOf(newer); head !== undefined; head = this.#firstOf(newer)) {
      if (hashOfHead(head) >= boundary && this.isSpent) {
        writeRestoration(this.#transaction, { id, merge: { older, newer, boundary } });
        return;
      }
      // A scan must be able to go on at the boundary.
      boundary = cursorBehind(head, cursorStep);
      this.#move(head, older);
    }
    new KeySpace(this.#transaction, this.#transaction).endMerge(merge);
    writeRestoration(this.#transaction, { id });
  }

  #firstOf(space: number): Uint8Array | undefined {
    return this.#transaction.keyAt(...spaceRange(space), 0);
  }

  /** With its deadlines, and in place of what is there. */
  #move(head: Uint8Array, space: number): void {
    const store = unboundStore(this.#transaction, this.#transaction);
    const [from, to] = [new KeyEntry(store, head, 0), new KeyEntry(store, headIn(space, head), 0)];
    this.#spend(head, this.#transaction.value(head)?.length ?? 0);
    to.take(from);
    from.flush();
    to.flush();
  }

  #spend(head: Uint8Array, valueBytes: number): void {
    this.#keysLeft--;
    this.#bytesLeft -= head.length + valueBytes;
  }
}

function headIn(space: number, head: Uint8Array): Uint8Array {
  return headKey(space, hashOfHead(head), nameOfHead(head));
}
