// Deletions of many pages of keys, whose entries grow and split their pages on the way.

import { expect, it } from "vitest";
import { finish, noLease, utf8 } from "../../../../src/base/index.ts";
import { emptyDataStore } from "../data-store.ts";

const keyCount = 6_000;
const keyOf = (n: number): Uint8Array =>
  utf8(`key${String(n).padStart(5, "0")}${"-".repeat(n % 3)}`);
const range = { key: keyOf(100), rangeEnd: keyOf(keyCount - 100) };

/** The deletion is the eighth event of each key, which adds an anchor to its entry. */
function filledStore() {
  const store = emptyDataStore();
  for (let version = 1; version <= 7; version++) {
    store.transact((txn) => {
      for (let n = 0; n < keyCount; n++) {
        txn.put(keyOf(n), utf8(`${n}/${version}`), noLease);
      }
    });
  }
  const contents = (): string[] =>
    store
      .rows(utf8("key"), utf8("kez"), 2 * keyCount, false)
      .map(({ key, value }) => `${Buffer.from(key).toString()}=${Buffer.from(value).toString()}`);
  return { store, contents };
}

it("deletes each key of the range once, and no other", () => {
  const { store, contents } = filledStore();
  const before = contents();
  const { value } = store.transact((txn) => finish(txn.deleteRange(range, false)));
  expect(value.deleted).toBe(keyCount - 200);
  expect(contents()).toEqual([...before.slice(0, 100), ...before.slice(-100)]);
});

it("takes all of it back, again and again", () => {
  const { store, contents } = filledStore();
  const before = contents();
  for (let round = 0; round < 3; round++) {
    const failing = () =>
      store.transact((txn) => {
        txn.put(utf8("key-new"), utf8("1"), noLease);
        finish(txn.deleteRange(range, false));
        txn.put(keyOf(200), utf8("again"), noLease);
        throw new Error("failed");
      });
    expect(failing).toThrow("failed");
    expect(contents()).toEqual(before);
  }
});
