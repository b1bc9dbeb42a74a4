// Transactions that look at keys before they write them, while others of their writes move the
// entries: splits, merges, keys that come and go.

import { expect, it } from "vitest";
import { noLease, SeededRng, utf8 } from "../../../../src/base/index.ts";
import type { ValueStore } from "../../../../src/state/mvcc/contract.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore } from "../support/cold-store.ts";

const seed = chosenSeed();

it(`writes each key where it is (SEED=${seed})`, () => {
  const rng = new SeededRng(seed);
  const cold = new ColdStore({ memoryBudgetBytes: 1_000_000, blockSizeBytesTarget: 1_000 });
  const values = new Map<string, string>();
  const name = (): string => `key${rng.below(3_000)}`.padEnd(60, "-");
  for (let turn = 0; turn < 600; turn++) {
    const names = Array.from({ length: 1 + rng.below(60) }, name);
    const keys = names.map(utf8);
    const changes = new Map<string, string | undefined>();
    cold.attempt(() =>
      (cold.store as ValueStore).transact((txn) => {
        changes.clear();
        keys.forEach((key) => txn.presence(key));
        names.forEach((each, at) => {
          const key = keys[at] as Uint8Array;
          const chance = rng.below(10);
          if (rng.below(2) === 0) {
            const read = rng.below(3) === 0 ? keys[rng.below(keys.length)] : key;
            txn.value(read as Uint8Array);
          }
          if (chance === 0) {
            txn.delete(key, false);
            changes.set(each, undefined);
          } else if (chance < 8) {
            const value = `${turn}/${at}`;
            txn.put(key, utf8(value), noLease);
            changes.set(each, value);
          }
        });
      }),
    );
    for (const [each, value] of changes) {
      if (value === undefined) {
        values.delete(each);
      } else {
        values.set(each, value);
      }
    }
  }
  const rows = cold.attempt(() =>
    (cold.store as ValueStore).rows(utf8("key"), utf8("kez"), 10_000, false),
  );
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
  expect(rows.map(({ key, value }) => [text(key), text(value)])).toEqual(
    [...values].toSorted(([a], [b]) => (a < b ? -1 : 1)),
  );
});
