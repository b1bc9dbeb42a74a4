// A txn of some kilobytes can read the same keys thousands of times. Every member would do that in
// one step, and again at each start.

import { expect, it, vi } from "vitest";
import { touchTxn } from "../../../src/state/apply/dry-run/touch.ts";
import { executeTxn, readTxn } from "../../../src/state/apply/txn.ts";
import { release02Level, finish, noLease, utf8 } from "../../../src/base/index.ts";
import {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  type RequestOp,
  TxnRequest,
} from "../../../src/wire/index.ts";
import { ColdStore } from "../mvcc/support/cold-store.ts";

const keys = { key: utf8("k"), rangeEnd: utf8("l") };
const large = new Uint8Array(1024 * 1024);

const put = (key: string, value: Uint8Array = utf8("v")): RequestOp => ({
  request: { kind: "requestPut", value: PutRequest.create({ key: utf8(key), value }) },
});
const range = (request: Partial<RangeRequest> = {}): RequestOp => ({
  request: { kind: "requestRange", value: RangeRequest.create({ ...keys, ...request }) },
});
const times = (count: number, operation: RequestOp): RequestOp[] =>
  new Array(count).fill(operation);

/** "txn", or the code of the error. */
function execute(cold: ColdStore, success: RequestOp[], level: number = release02Level): string {
  const parts = { store: cold.store, features: { value: level } } as never;
  const result = cold.attempt(() => {
    const execution = executeTxn(parts, TxnRequest.create({ success }), [] as never);
    return "kind" in execution ? execution : finish(execution);
  });
  return result.kind === "error" ? result.code : result.kind;
}

function storeOf(count: number): ColdStore {
  const cold = new ColdStore();
  cold.store.transact((txn) => {
    for (let at = 0; at < count; at++) {
      txn.put(utf8(`k${1e6 + at}`), utf8("v"), noLease);
    }
  });
  return cold;
}

it("takes a txn back that reads its own put too often, once all members do", () => {
  const cold = storeOf(0);
  const operations = [put("k", large), ...times(520, range())];
  const deletion = { kind: "requestDeleteRange", value: DeleteRangeRequest.create(keys) } as const;
  expect(execute(cold, operations)).toBe("tooManyOps");
  expect(execute(cold, [{ request: deletion }, ...operations])).toBe("tooManyOps");
  expect(cold.store.keyCount).toBe(0);
  expect(execute(cold, operations.slice(0, 500))).toBe("txn");
  expect(execute(cold, operations, 0)).toBe("txn");
});

it.each([
  ["a single key", { rangeEnd: utf8("") }],
  ["a range", {}],
])("counts %s at an old revision, also outside of the log and in a trial run", (_, request) => {
  const cold = storeOf(0);
  const { revision } = cold.put("k", large);
  cold.delete("k");
  const success = times(5_000, range({ ...request, revision }));
  expect(execute(cold, success)).toBe("tooManyOps");
  const txn = TxnRequest.create({ success });
  expect(readTxn(cold.store, TxnRequest.encode(txn))).toEqual({
    kind: "error",
    code: "tooManyOps",
  });
  const read = vi.spyOn(cold.store, "range");
  touchTxn(cold.store, txn);
  expect(read.mock.calls.filter(([query]) => !query.countOnly)).toHaveLength(512);
});

it("counts the keys of comparisons, whatever is in memory", () => {
  const compare = [Compare.create(keys)];
  const nested = {
    request: { kind: "requestTxn", value: TxnRequest.create({ compare }) },
  } as const;
  const cold = storeOf(2 ** 15);
  const outcomes = () =>
    [1_024, 1_025].map((count) => execute(cold, [put("a"), ...times(count, nested)]));
  expect(outcomes()).toEqual(["txn", "tooManyOps"]);
  cold.store.writeBack();
  cold.checkpoint();
  cold.reopen();
  expect(outcomes()).toEqual(["txn", "tooManyOps"]);
});

it.each<[Partial<RangeRequest>, string]>([
  [{ minModRevision: 9 }, "tooManyOps"],
  [{ limit: 1, sortTarget: 3, sortOrder: 2 }, "tooManyOps"],
  [{ keysOnly: true }, "tooManyOps"],
  [{ countOnly: true, revision: 1 }, "tooManyOps"],
  [{ limit: 1 }, "txn"],
  [{ limit: 1, sortOrder: 2 }, "txn"],
  [{ countOnly: true }, "txn"],
])("counts all keys of a range only if it looks at them: %o", (request, outcome) => {
  const cold = storeOf(2 ** 15);
  cold.put("a", large);
  const most = times(500, range({ key: utf8("a"), rangeEnd: utf8("") }));
  expect(execute(cold, [...most, ...times(30, range(request))])).toBe(outcome);
});
