// A range of very many keys is deleted page by page. What is stored must not tell the difference.

import { createHash } from "node:crypto";
import { describe, expect, it, vi } from "vitest";
import {
  emptyBytes,
  finish,
  noLease,
  SeededRng,
  toLeaseId,
  utf8,
} from "../../../../src/base/index.ts";
import type { Store, WriteTransaction } from "../../../../src/state/mvcc/contract.ts";
import { HistoryImport, storeConfigDefault } from "../../../../src/state/mvcc/index.ts";
import { KeyEntry } from "../../../../src/state/mvcc/tree/key-entry.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { plainQuery } from "../support/cold-store.ts";

const rng = new SeededRng(chosenSeed());
const leases = [toLeaseId(7n), toLeaseId(7n << 32n)];
/** Some are long, have a lease or anchors, or are deleted already. */
const plans = Array.from({ length: 16_000 }, (_, n) => ({
  key: utf8(`key${String(n).padStart(5, "0")}${"-".repeat(rng.below(n % 40 === 0 ? 300 : 5))}`),
  versions: 1 + rng.below(n % 10 === 0 ? 20 : 2),
  lease: leases[rng.below(100)] ?? noLease,
  isDeleted: rng.below(20) === 0,
}));
const doomed = plans.slice(100, 15_900).map(({ key }) => key);
const range = { key: utf8("key00100"), rangeEnd: utf8("key15900") };

function filledStore(revision: number): Store {
  const history = new HistoryImport(storeConfigDefault);
  history.finish({ revision, compactedRevision: 0, freedTo: 0 });
  const { store } = history;
  for (const { key, versions, lease, isDeleted } of plans) {
    store.transact((txn) => {
      for (let version = 0; version < versions; version++) {
        txn.put(key, key, lease);
      }
      return isDeleted && txn.delete(key, false);
    });
  }
  return store;
}

/** What reads find, and a digest of what has changed on disk since the last call. */
function observe(store: Store) {
  const found = plans.filter(({ key }) => {
    return store.range({ ...plainQuery, key, rangeEnd: emptyBytes }).kvs.length > 0;
  });
  const { count } = store.range({ ...plainQuery, ...range, limit: 1 });
  const records = createHash("sha256");
  store.writeBack();
  do {
    for (const operation of store.checkpoint().operations) {
      records.update(operation.key).update(operation.kind === "put" ? operation.value : "");
    }
    store.checkpointDone();
  } while (!store.isWrittenBack);
  return { found: found.length, count, keyCount: store.keyCount, records: records.digest("hex") };
}

const inBulk = (txn: WriteTransaction): number => finish(txn.deleteRange(range, false)).deleted;
const oneByOne = (txn: WriteTransaction): number =>
  doomed.reduce((sum, key) => sum + txn.delete(key, false).deleted, 0);

describe.each([2, 2 ** 32 - 14_000])("from revision %i on", (revision) => {
  function historyOf(deleteAll: typeof inBulk) {
    const store = filledStore(revision);
    const filled = observe(store);
    const fail = (txn: WriteTransaction): never => {
      throw new Error(`failed after ${deleteAll(txn)} keys`);
    };
    expect(() => store.transact(fail)).toThrow(`failed after ${filled.count} keys`);
    const undone = observe(store);
    store.transact(deleteAll);
    return { undone, pendingBytes: store.pendingBytes, deleted: observe(store) };
  }

  it("stores and takes back the same as deleting key by key", () => {
    const history = historyOf(inBulk);
    expect(history).toEqual(historyOf(oneByOne));
    expect(history.deleted).toMatchObject({ count: 0, found: history.deleted.keyCount });
  });
});

it("rewrites few entries whole beyond the first 10,000", () => {
  const store = filledStore(2);
  const write = vi.spyOn(KeyEntry.prototype, "write");
  const { value: deleted } = store.transact(inBulk);
  const writes = write.mock.calls.length;
  write.mockRestore();
  expect(writes - 10_000).toBeLessThan((deleted - 10_000) / 4);
});
