// Detects SWAPDB for WATCH. It changes all keys of two databases without writing any, and once it
// is undone the state no longer shows that a client may have read other values meanwhile.

import { databasesMax } from "../../../state/keyspace/index.ts";
import type { KeyEvent } from "../commands/execution/execution.ts";

/** Swaps are numbered from 1, in the order in which this member applied them. */
export class DatabaseSwaps {
  count = 0;
  /** For each database, the swap that has brought what it holds. */
  readonly #current: number[] = Array.from({ length: databasesMax }, () => 0);
  /** For each database, the last swap of which it holds nothing any more. */
  readonly #undone: number[] = [...this.#current];

  /** For an event of the class "-", which concerns whole databases. */
  onEvent({ event, key, databaseIndex }: KeyEvent): void {
    if (event === "flushdb") {
      this.#replace(databaseIndex, 0);
    } else if (event !== "swapdb") {
      // A member that installed a snapshot may have missed a swap of any database.
      const swap = event === "restore" ? ++this.count : 0;
      this.#current.forEach((_, index) => this.#replace(index, swap));
    } else if (key[0] !== key[1]) {
      this.count++;
      key.forEach((index) => this.#replace(index, this.count));
    }
  }

  #replace(index: number, swap: number): void {
    this.#undone[index] = this.#current[index] || (this.#undone[index] as number);
    this.#current[index] = swap;
  }

  /** Whether a database holds what a swap after the first `count` has brought. */
  isSwappedSince(index: number, count: number): boolean {
    return (this.#current[index] as number) > count;
  }

  /** Whether such a swap was followed by another one, or by a flush. */
  isSwapUndoneSince(index: number, count: number): boolean {
    return (this.#undone[index] as number) > count;
  }
}
