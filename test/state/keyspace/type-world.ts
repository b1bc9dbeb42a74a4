// Changes and reads the key space of a data store in memory.

import { type Database, hasLeftovers, KeySpace, sweep } from "../../../src/state/keyspace/index.ts";
import { RecordStore } from "../../../src/state/records/index.ts";
import { vi } from "vitest";
import { Transaction } from "../../../src/state/records/transaction.ts";

/** Numbers from 0 to below 1, the same for the same seed. */
export function randomOf(seed: number): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

export class TypeWorld {
  readonly store: RecordStore = new RecordStore();

  change<T>(run: (database: Database) => T): T {
    return this.store.transact((transaction) => {
      const keySpace = new KeySpace(transaction, transaction);
      const result = run(keySpace.database(0));
      keySpace.flush();
      return result;
    });
  }

  /** The records that a change writes or deletes, by their bytes. */
  writtenBy(run: (database: Database) => void): number[] {
    using puts = vi.spyOn(Transaction.prototype, "put");
    using deletions = vi.spyOn(Transaction.prototype, "delete");
    this.change(run);
    return [
      ...puts.mock.calls.map(([key, value]) => key.length + value.length),
      ...deletions.mock.calls.map(([key]) => key.length),
    ];
  }

  read<T>(run: (database: Database) => T): T {
    return run(new KeySpace(this.store).database(0));
  }

  /** Sweeps all leftovers; returns how many records are there then, the clock and ids included. */
  countRecords(): number {
    while (hasLeftovers(this.store)) {
      this.store.transact((transaction) =>
        sweep(transaction, transaction, 1000, { bytesLeft: 1e9 }),
      );
    }
    return this.store.count(Uint8Array.of(0), Uint8Array.of(0xff));
  }
}
