// Keys that are read again and again are found without a search: whatever happened to them in
// between must show.

import { afterEach, describe, expect, it, vi } from "vitest";
import { emptyBytes, fromUtf8, noLease, SeededRng, utf8 } from "../../../../src/base/index.ts";
import type { StoreReader } from "../../../../src/state/mvcc/contract.ts";
import type { DataReader } from "../../../../src/state/records/contract.ts";
import { dataRecords, mainRecords } from "../../../../src/state/mvcc/index.ts";
import { Page } from "../../../../src/state/mvcc/tree/page.ts";
import { KeyValue } from "../../../../src/wire/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { ColdStore, plainQuery } from "../support/cold-store.ts";

const seed = chosenSeed();

class Refused extends Error {}

type Read = (reader: StoreReader & DataReader, key: Uint8Array) => Uint8Array | undefined;

const asValue: Read = (reader, key) => reader.value(key);
const asRange: Read = (reader, key) => {
  const [pair] = reader.range({ ...plainQuery, key, rangeEnd: emptyBytes }).kvs;
  return pair && KeyValue.decode(pair.message).value;
};

afterEach(() => {
  vi.restoreAllMocks();
});

describe.each([
  { way: "values", records: dataRecords, readIn: asValue },
  { way: "ranges", records: mainRecords, readIn: asRange },
])(`reading the same keys as $way (SEED=${seed})`, ({ records, readIn }) => {
  function read(cold: ColdStore, key: string): string | undefined {
    const value = cold.attempt(() => readIn(cold.store, utf8(key)));
    return value && fromUtf8(value);
  }

  it("shows what was written last, whatever was taken back, evicted or compacted", () => {
    const rng = new SeededRng(seed);
    const config = { memoryBudgetBytes: 150_000, blockSizeBytesTarget: 1_000, records };
    const cold = new ColdStore(config);
    const values = new Map<string, string>();
    const name = (): string => `key${rng.below(400)}`;
    const text = (): string => `${rng.below(1e9)}`.padEnd(rng.below(400), "x");
    const refuse = (keys: readonly string[]): void => {
      const change = (): unknown =>
        cold.store.transact((txn) => {
          for (const key of keys) {
            const never = utf8(`never ${text()}`);
            txn.put(utf8(key), never, noLease);
            expect(readIn(txn, utf8(key))).toEqual(never);
          }
          throw new Refused();
        });
      expect(() => cold.attempt(change)).toThrow(Refused);
    };
    for (let turn = 0; turn < 12_000; turn++) {
      const key = name();
      const chance = rng.below(100);
      if (chance < 8) {
        const value = text();
        cold.put(key, value);
        values.set(key, value);
      } else if (chance < 10) {
        cold.delete(key);
        values.delete(key);
      } else if (chance < 12) {
        refuse([key, name(), key, name()]);
      } else if (chance === 12) {
        cold.checkpoint();
      } else if (turn % 3_000 === 13) {
        cold.compactFully(cold.store.revision);
      } else {
        expect(read(cold, key)).toBe(values.get(key));
      }
    }
    expect(cold.store.memoryBytes).toBeLessThan(3 * config.memoryBudgetBytes);
  });

  it("does not show a put that was taken back, after its block was filled and left", () => {
    const cold = new ColdStore({ blockSizeBytesTarget: 1_000, records });
    cold.put("key", "kept");
    expect(read(cold, "key")).toBe("kept");
    const change = (): unknown =>
      cold.store.transact((txn) => {
        txn.put(utf8("key"), utf8("never"), noLease);
        txn.put(utf8("other"), new Uint8Array(2_000), noLease);
        throw new Refused();
      });
    expect(change).toThrow(Refused);
    expect(read(cold, "key")).toBe("kept");
  });

  it.each([4_096, 4_097])("shows what was written last to a key of %i bytes", (length) => {
    const cold = new ColdStore({ records });
    const key = "k".repeat(length);
    for (const value of ["first", "second"]) {
      cold.put(key, value);
      expect([read(cold, key), read(cold, key)]).toEqual([value, value]);
    }
    cold.store.transact((txn) => txn.delete(utf8(key), false));
    expect(read(cold, key)).toBeUndefined();
  });

  it("searches no page, also after the keys were put anew and a checkpoint has written them", () => {
    const cold = new ColdStore({ blockSizeBytesTarget: 1_000, records });
    const keys = Array.from({ length: 100 }, (_, number) => `key${number}`);
    keys.forEach((key) => cold.put(key, "first"));
    keys.forEach((key) => read(cold, key));
    keys.forEach((key) => cold.put(key, "second"));
    cold.checkpoint();
    const searches = vi.spyOn(Page.prototype, "find");
    expect(keys.map((key) => read(cold, key))).toEqual(keys.map(() => "second"));
    expect(searches).not.toHaveBeenCalled();
  });
});
