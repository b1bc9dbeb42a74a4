import { expect, test } from "vitest";
import { type BudgetLimits, ByteBudget } from "../../../src/net/listener/flow/byte-budget.ts";
import { ManualClock } from "../../protocols/etcd/harness.ts";

function makeWorld(limits: Omit<BudgetLimits, "bytesMax"> = { mustFit: true }) {
  const clock = new ManualClock();
  const budget = new ByteBudget({ bytesMax: 32, ...limits }, clock);
  const woken: string[] = [];
  const ask = (name: string, sizeBytes: number) =>
    budget.reserve(sizeBytes, (isGranted) => woken.push(isGranted ? name : `not ${name}`));
  return { clock, budget, woken, ask };
}

test("reservations are granted in their order, as far as they fit", () => {
  const { budget, woken, ask } = makeWorld();
  const all = [ask("a", 20), ask("b", 10), ask("c", 10), ask("d", 1), ask("e", 30)] as const;
  expect(all.map(({ isGranted }) => isGranted)).toEqual([true, true, false, false, false]);
  all[0].release();
  all[0].release();
  expect([woken, budget.bytes]).toEqual([["c", "d"], 21]);
});

test("one that is larger than the budget has it for itself", () => {
  const { woken, ask } = makeWorld();
  const [small, huge] = [ask("small", 2), ask("huge", 60), ask("later", 2)];
  small.release();
  expect(woken).toEqual(["huge"]);
  huge.release();
  expect(woken).toEqual(["huge", "later"]);
});

test("where they need not fit, the last one overshoots", () => {
  const { budget, woken, ask } = makeWorld({});
  budget.charge("owner", 31);
  expect([ask("a", 20), ask("b", 1)].map(({ isGranted }) => isGranted)).toEqual([true, false]);
  budget.charge("owner", -20);
  expect([woken, budget.bytesOf("owner"), budget.bytes]).toEqual([["b"], 11, 32]);
});

test("one that leaves the queue holds up nobody", () => {
  const { woken, ask } = makeWorld();
  const [, gone] = [ask("a", 20), ask("gone", 20), ask("b", 5)];
  gone.release();
  expect(woken).toEqual(["b"]);
});

test("one that is held too long stops counting", () => {
  const { clock, woken, ask } = makeWorld({ mustFit: true, heldMsMax: 5_000 });
  const [stalled] = [ask("stalled", 30), ask("a", 30), ask("b", 30)];
  clock.advance(4_999);
  expect(woken).toEqual([]);
  clock.advance(1);
  stalled.release();
  expect(woken).toEqual(["a"]);
});

test("one that waits too long is told once, and leaves nothing behind", () => {
  const { clock, budget, woken, ask } = makeWorld({ waitMsMax: 5_000 });
  const [first, late] = [ask("first", 32), ask("late", 1)];
  clock.advance(5_000);
  late.giveUp();
  first.giveUp();
  expect([woken, budget.bytes]).toEqual([["not late"], 32]);
  first.release();
  expect([budget.bytes, clock.timers]).toEqual([0, 0]);
});
