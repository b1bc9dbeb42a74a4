// Tests the checks of DynamoDB clients: a true history passes, and each falsification is found.

import { expect, test } from "vitest";
import { faultOfBank, type Transfer } from "./bank.ts";
import { faultOfIndex, faultOfStream, type Good } from "./goods-check.ts";
import type { StreamRecord, Write } from "./goods-check.ts";

test("a transfer is executed as often as its client knows, and moves its amount", () => {
  const faultOf = (outcome: Transfer["outcome"], times: number, moved = 7 * times) =>
    faultOfBank(
      [{ token: "t", from: "account0", to: "account1", amount: 7, outcome }],
      new Map(Object.entries({ t: times, account0: -moved, account1: moved })),
    );
  expect([faultOf("done", 1), faultOf("unknown", 0), faultOf("unknown", 1)].join("")).toBe("");
  expect(faultOf("unknown", 2)).toMatch("executed 2 times");
  expect(faultOf("done", 0)).toMatch("executed 0 times");
  expect(faultOf("notDone", 1)).toMatch("executed 1 times");
  expect(faultOf("done", 1, 14)).toMatch("its receipts say -7");
});

function good(slot: number, stamp: string, more: Good = {}): Good {
  return { shelf: { S: "s" }, slot: { N: String(slot) }, stamp: { S: stamp }, ...more };
}

test("an index has one entry for each item with its key, and what is projected of it", () => {
  const plan = { name: "i", key: ["colour"], projected: ["stamp"] };
  const entry = good(1, "a", { colour: { S: "red" } });
  const goods = [{ ...entry, price: { N: "1" } }, good(2, "b")];
  expect(faultOfIndex(plan, [entry], goods)).toBeUndefined();
  const stale = { ...entry, colour: { S: "blue" } };
  for (const entries of [[], [entry, stale], [stale], goods.slice(0, 1), [entry, good(2, "b")]]) {
    expect(faultOfIndex(plan, entries, goods)).toMatch("differs from its table");
  }
});

const [a, b, c] = [good(1, "a"), good(1, "b"), good(2, "c", { expires: { N: "100" } })];

type Change = readonly [before: Good | undefined, after?: Good];

function streamOf(...changes: Change[]): StreamRecord[] {
  return changes.map(([OldImage, NewImage], at) => ({
    eventName: NewImage ? (OldImage ? "MODIFY" : "INSERT") : "REMOVE",
    dynamodb: {
      SequenceNumber: String(at),
      ApproximateCreationDateTime: 100,
      Keys: (OldImage ?? NewImage)!,
      ...(OldImage && { OldImage }),
      ...(NewImage && { NewImage }),
    },
  }));
}

/** One after the other. */
const writes = [a, b, c].map(
  (written, at): Write => ({
    place: `s/${written["slot"]?.N}`,
    stamp: written["stamp"]?.S,
    call: { callMs: 10 * at, returnMs: 10 * at + 5, reply: {} },
    returnsOld: false,
  }),
);

test("a stream has each write once and in order, and leads to the table", () => {
  const right = streamOf([undefined, a], [a, b], [undefined, c]);
  expect(faultOfStream(right, writes, [b, c])).toBeUndefined();
  expect(faultOfStream(right, writes, [a, c])).toMatch("differs from its table");
  expect(faultOfStream([...right, right[2]!], writes, [b, c])).toMatch("has 2 after 2");
  expect(faultOfStream(right.slice(1), writes, [b, c])).toMatch("does not follow");
  const faultOf = (...changes: Change[]): string | undefined =>
    faultOfStream(streamOf(...changes), writes, [b, c]);
  expect(faultOf([undefined, b], [undefined, c])).toMatch("lacks the write of s/1 (a)");
  expect(faultOf([undefined, a], [a, b], [b, b], [undefined, c])).toMatch("without a write");
  expect(faultOf([undefined, a], [undefined, c], [a, b])).toMatch("after it was acknowledged");
});

test("only a deletion or its deadline takes an item away", () => {
  const records = streamOf([undefined, a], [a, b], [undefined, c], [c]);
  expect(faultOfStream(records, writes, [b])).toMatch("without a write");
  const expiringAt = (ApproximateCreationDateTime: number): StreamRecord[] =>
    records.with(3, {
      eventName: "REMOVE",
      userIdentity: {},
      dynamodb: { ...records[3]!.dynamodb, ApproximateCreationDateTime },
    });
  expect(faultOfStream(expiringAt(100), writes, [b])).toBeUndefined();
  expect(faultOfStream(expiringAt(99), writes, [b])).toMatch("before the item had expired");
});
