// The total memory budget of replies in flight, under many large concurrent reads.

import { expect, it } from "vitest";
import { RangeBudget, type RangeLimits } from "../../../src/protocols/etcd/range/range-budget.ts";
import { utf8 } from "../../../src/base/index.ts";
import { RangeRequest, RangeResponse } from "../../../src/wire/index.ts";
import { FakeCall, handlerOf, joined, makeWorld, settled } from "./harness.ts";

const mebibyte = 1024 * 1024;
const limits: RangeLimits = {
  memberBytesMax: 16 * mebibyte,
  connectionBytesMax: 4 * mebibyte,
  memberRepliesMax: 60,
  connectionRepliesMax: 50,
};

function callOf(connection: string): FakeCall {
  return new FakeCall("/etcdserverpb.KV/Range", {}, connection);
}

/** An answer of so many pieces; `peak` is told what all hold. */
async function answer(
  budget: RangeBudget,
  call: FakeCall,
  pieces: number,
  peak: (bytes: number) => void,
): Promise<void> {
  const memory = budget.open(call);
  for (let piece = 1; piece <= pieces && !call.cancelled; piece++) {
    await settled();
    await memory.grow();
    peak(budget.heldBytes);
    memory.holds(piece * mebibyte);
  }
  memory.close();
}

it("bounds what many answers hold, and lets each be larger than the bound", async () => {
  const budget = new RangeBudget(limits);
  let peakBytes = 0;
  const peak = (bytes: number): void => {
    peakBytes = Math.max(peakBytes, bytes);
  };
  const greedy = Array.from({ length: 50 }, () => answer(budget, callOf("greedy"), 20, peak));
  await settled();
  const order: string[] = [];
  const honest = answer(budget, callOf("honest"), 30, peak).then(() => order.push("honest"));
  const last = Promise.all(greedy).then(() => order.push("greedy"));
  await Promise.all([honest, last]);
  expect(order).toEqual(["honest", "greedy"]);
  expect(peakBytes).toBeLessThanOrEqual((16 + 30) * mebibyte);
  expect(budget.heldBytes).toBe(0);
});

it("refuses further answers of a connection, and of all, until some are done", () => {
  const budget = new RangeBudget(limits);
  const open = (connection: string): { close(): void } => budget.open(callOf(connection));
  const refusal = { status: 8, message: "etcdserver: too many requests" };
  const begun = Array.from({ length: 50 }, () => open("one"));
  expect(() => open("one")).toThrow(expect.objectContaining(refusal));
  begun.push(...Array.from({ length: 10 }, () => open("other")));
  expect(() => open("third")).toThrow(expect.objectContaining(refusal));
  begun[0]?.close();
  open("third");
});

it("does not keep an answer waiting whose client has gone", async () => {
  const budget = new RangeBudget(limits);
  const first = budget.open(callOf("one"));
  first.holds(100 * mebibyte);
  const gone = callOf("one");
  const waiting = answer(budget, gone, 3, () => {});
  await settled();
  gone.cancel();
  await waiting;
  expect(budget.heldBytes).toBe(100 * mebibyte);
});

it("holds for large ranges", async () => {
  const world = makeWorld();
  for (const name of ["k1", "k2", "k3"]) {
    world.node.store.put(utf8(name), new Uint8Array(500_000), 0n);
  }
  world.node.commit();
  const handler = handlerOf(world.api, "/etcdserverpb.KV/Range");
  const bytes = RangeRequest.encode(
    RangeRequest.create({ key: utf8("k"), rangeEnd: utf8("l"), serializable: true }),
  );
  const ask = async (call: FakeCall): Promise<number> => {
    const reply = handler.kind === "unary" ? handler.handle(bytes, call) : [];
    return RangeResponse.decode(joined(await reply)).kvs.length;
  };
  const calls = Array.from({ length: 1_024 }, () => callOf("greedy"));
  const greedy = Promise.allSettled(calls.map(ask));
  await expect(ask(callOf("greedy"))).rejects.toMatchObject({ status: 8 });
  const honest = ask(callOf("honest"));
  for (const call of calls.slice(1)) {
    call.cancel();
  }
  const [first, ...others] = await greedy;
  expect(first).toEqual({ status: "fulfilled", value: 3 });
  expect(others.every(({ status }) => status === "rejected")).toBe(true);
  expect(await honest).toBe(3);
  expect(await ask(callOf("greedy"))).toBe(3);
});
