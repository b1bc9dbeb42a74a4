// Tests the Redis checkers: valid histories pass, and each kind of falsification is detected.

import { describe, expect, it } from "vitest";
import { SeededRng, utf8 } from "../../../src/base/index.ts";
import type { Changes } from "../../../src/protocols/redis/executor/contract.ts";
import type { Plain } from "../../protocols/redis/support/command-world.ts";
import { Call } from "./client.ts";
import { type CounterCall, faultOfCounter } from "./counters.ts";
import { faultOfGroup, type GroupCalls, type GroupState } from "./group-check.ts";
import { faultOfScript } from "./known-scripts.ts";
import { type Queue, QueueCheck } from "./queues.ts";
import { MessageOrder, Subscriber } from "./subscriber.ts";

describe("counters", () => {
  /** Linearizable by construction: each call takes effect within its time. */
  const random = (rng: SeededRng, calls: number): CounterCall[] => {
    let value = 0;
    return Array.from({ length: calls }, (_, i) => {
      const isIncrement = rng.below(2) === 0;
      const isAnswered = rng.below(10) > 0;
      const happens = isAnswered || rng.below(2) === 0;
      value += isIncrement && happens ? 1 : 0;
      return {
        isIncrement,
        value: isAnswered ? value : undefined,
        callMs: 10 * i - rng.below(60),
        returnMs: isAnswered ? 10 * i + rng.below(60) : Number.POSITIVE_INFINITY,
      };
    });
  };

  it("accepts 300 right histories", () => {
    for (let seed = 1; seed <= 300; seed++) {
      expect(faultOfCounter(random(new SeededRng(seed), 60)), `seed ${seed}`).toBeUndefined();
    }
  });

  it("finds an increment that counted twice, was lost, or came too late", () => {
    const call = (isIncrement: boolean, value: number | undefined, atMs: number): CounterCall => ({
      isIncrement,
      value,
      callMs: atMs,
      returnMs: value === undefined ? Number.POSITIVE_INFINITY : atMs + 5,
    });
    const first = call(true, 1, 0);
    expect(faultOfCounter([first, call(true, 3, 10)])).toMatch("without an increment");
    expect(faultOfCounter([first, call(true, undefined, 5), call(true, 3, 10)])).toBeUndefined();
    expect(faultOfCounter([first, call(true, undefined, 50), call(true, 3, 10)])).toBeDefined();
    expect(faultOfCounter([first, call(true, 1, 10)])).toMatch("two increments");
    expect(faultOfCounter([first, call(false, 0, 10)])).toBeDefined();
    expect(faultOfCounter([first, call(false, 2, 10), call(true, 2, 20)])).toBeDefined();
  });
});

describe("queues", () => {
  let nowMs = 0;
  const answered = (reply: string | number | null): Call => {
    const call = new Call(nowMs);
    nowMs += 10;
    call.returnMs = nowMs - 1;
    call.replies = [reply];
    return call;
  };
  const push = (element: string): Queue["pushed"][number] => ({ element, call: answered(1) });
  const faultOf = (queue: Omit<Queue, "name">): string | undefined =>
    new QueueCheck({ name: "queue", ...queue }).fault();

  it("accepts what came out in order, and what an unanswered pop may have taken", () => {
    const pushed = [push("a"), push("b"), push("c"), push("d")];
    const pops = [answered("a")];
    expect(faultOf({ pushed, pops, left: ["d", "c", "b"] })).toBeUndefined();
    expect(faultOf({ pushed, pops: [...pops, new Call(nowMs)], left: ["d", "c"] })).toBeUndefined();
  });

  it("lets only what a failed wait has taken be passed", () => {
    const pushed = [push("a"), push("b"), push("c")];
    const wait = new Call(nowMs);
    const queue = { pushed, pops: [answered("c")], left: ["b", "a"], failedWaits: [wait, wait] };
    expect(faultOf(queue)).toBeUndefined();
    expect(faultOf({ ...queue, failedWaits: [wait] })).toMatch("left after it");
    expect(faultOf({ ...queue, takenLate: new Set("ab") })).toBeUndefined();
    expect(faultOf({ ...queue, takenLate: new Set("a") })).toMatch("b came before c");
    const passed = { pushed, pops: [answered("b"), answered("a")], left: ["c"] };
    expect(faultOf({ ...passed, failedWaits: [wait] })).toBeUndefined();
    expect(faultOf({ ...passed, failedWaits: [new Call(nowMs)] })).toMatch("left after it");
  });

  it("finds elements that are lost, doubled, out of order or overlooked", () => {
    const pushed = [push("a"), push("b")];
    const empty = answered(null);
    const [a, b] = [answered("a"), answered("b")];
    expect(faultOf({ pushed, pops: [a], left: [] })).toMatch("lost");
    expect(faultOf({ pushed, pops: [a, answered("a")], left: ["b"] })).toMatch("twice");
    expect(faultOf({ pushed, pops: [a], left: ["b", "a"] })).toMatch("cannot be");
    expect(faultOf({ pushed, pops: [b], left: ["a"] })).toMatch("left after it");
    expect(faultOf({ pushed, pops: [b, answered("a")], left: [] })).toMatch("left after it");
    expect(faultOf({ pushed, pops: [], left: ["a", "b"] })).toMatch("wrong place");
    expect(faultOf({ pushed, pops: [empty, a, b], left: [] })).toMatch("nothing was popped");
  });
});

describe("consumer groups", () => {
  const call = (callMs: number, ...replies: readonly Plain[]): Call =>
    Object.assign(new Call(callMs), replies.length === 0 ? {} : { returnMs: callMs + 5, replies });
  const [a, b] = [
    { id: "1-0", job: "a" },
    { id: "2-0", job: "b" },
  ] as const;
  const adds = [
    { job: "a", call: call(0, a.id) },
    { job: "b", call: call(10, b.id) },
  ];
  const told = [a.id, ["job", "a"]];
  const read = { consumer: "reader", isClaim: false, call: call(20, told) };
  const claim = { consumer: "claimer", isClaim: true, call: call(30, told) };
  const pending = (consumer: string, deliveryCount: number) => ({
    pending: [{ id: a.id, consumer, deliveryCount }],
  });
  const faultOf = (calls: Partial<GroupCalls>, end: Partial<GroupState> = {}): string | undefined =>
    faultOfGroup(
      { adds, deliveries: [read], acknowledgments: [], ...calls },
      { call: call(100), entries: [a, b], lastDeliveredId: a.id, ...pending("reader", 1), ...end },
    );

  it("accepts what was answered, and what calls without an answer may have done", () => {
    expect(faultOf({})).toBeUndefined();
    expect(faultOf({ deliveries: [{ ...read, call: call(20) }] })).toBeUndefined();
    const deliveries = [read, { ...claim, call: call(30) }];
    expect(faultOf({ deliveries })).toBeUndefined();
    expect(faultOf({ deliveries }, pending("claimer", 2))).toBeUndefined();
    const acknowledgments = [{ id: a.id, call: call(40) }];
    expect(faultOf({ acknowledgments })).toBeUndefined();
    expect(faultOf({ acknowledgments }, { pending: [] })).toBeUndefined();
  });

  it("finds jobs that are lost, doubled or out of order", () => {
    expect(faultOf({}, { entries: [a] })).toMatch("b is not at 2-0");
    expect(faultOf({}, { entries: [a, b, { ...b, id: "3-0" }] })).toMatch("added twice");
    expect(faultOf({}, { entries: [b, a] })).toMatch("before an earlier one");
    expect(faultOf({ adds: adds.slice(0, 1) })).toMatch("nobody has added b");
  });

  it("finds wrong records of deliveries", () => {
    expect(faultOf({ deliveries: [read, { ...claim, isClaim: false }] })).toMatch("as new twice");
    expect(faultOf({}, { lastDeliveredId: "0-0" })).toMatch("would be again");
    expect(faultOf({}, { lastDeliveredId: b.id })).toMatch("2-0 was skipped");
    expect(faultOf({}, { pending: [] })).toMatch("neither pending nor acknowledged");
    expect(faultOf({ deliveries: [read, claim] }, pending("reader", 2))).toMatch("not the last");
    expect(faultOf({ deliveries: [read, claim] }, pending("claimer", 3))).toMatch("3 deliveries");
    const done = { id: a.id, call: call(40, 1) };
    expect(faultOf({ acknowledgments: [done] })).toMatch("and is pending");
    expect(faultOf({ acknowledgments: [done, done] }, { pending: [] })).toMatch("twice");
  });
});

describe("known scripts", () => {
  const call = (callMs: number, returnMs: number, isMissed = false): Call =>
    Object.assign(new Call(callMs), { returnMs, isMissed, isRefused: isMissed });
  const [stored, flush] = [call(0, 5), call(10, 15)];

  it("accepts a script that is there until it is flushed", () => {
    const lookups = [call(3, 4, true), call(4, 5), call(6, 8), call(12, 14, true), call(13, 14)];
    expect(faultOfScript({ stored: [stored], offered: [], lookups }, [flush])).toBeUndefined();
    const late = [call(20, 22)];
    expect(
      faultOfScript({ stored: [call(0, Infinity)], offered: [], lookups: late }, [flush]),
    ).toBeUndefined();
  });

  it("lets EVAL_RO store a script or not, and after its answer only by a timeout", () => {
    const faultOf = (read: Call, lookup: Call): string | undefined =>
      faultOfScript({ stored: [], offered: [read], lookups: [lookup] }, [call(8_000, 8_005)]);
    expect(faultOf(stored, call(6, 8))).toBeUndefined();
    expect(faultOf(stored, call(6, 8, true))).toBeUndefined();
    expect(faultOf(stored, call(9_000, 9_005))).toMatch("nobody had stored");
    expect(faultOf(call(0, 7_000), call(9_000, 9_005))).toBeUndefined();
  });

  it("finds a script that is lost, or comes back", () => {
    const lost = [call(6, 8, true)];
    expect(faultOfScript({ stored: [stored], offered: [], lookups: lost }, [flush])).toMatch(
      "nobody had flushed",
    );
    const back = [call(20, 22)];
    expect(faultOfScript({ stored: [stored], offered: [], lookups: back }, [flush])).toMatch(
      "nobody had stored",
    );
  });
});

describe("subscribers", () => {
  /** `a` and `b` overlap, and `c` is sent when both are acknowledged. */
  function hear(...lists: readonly string[]): MessageOrder {
    const order = new MessageOrder();
    for (const [text, callMs] of Object.entries({ a: 0, b: 1, c: 10 })) {
      order.calls.set(text, Object.assign(new Call(callMs), { returnMs: callMs + 5 }));
    }
    for (const list of lists) {
      const subscriber = new Subscriber(order);
      list.split(" ").forEach((word) => subscriber.hear(happenedOf(word)));
    }
    return order;
  }

  /** A letter is a message, a longer word an event of the key `k`. */
  function happenedOf(word: string): Changes {
    const [text, key] = [utf8(word), utf8("k")];
    return word.length === 1
      ? { events: [], messages: [{ channel: key, text, isSharded: false }] }
      : {
          events: [{ eventClass: "g", event: word, key, databaseIndex: 0 }],
          messages: [],
          isGap: word === "gap",
        };
  }

  it("may begin late, and miss what lies in a gap", () => {
    expect(() => hear("b append a c", "a c", "b gap c").check()).not.toThrow();
  });

  it.each([
    [["a b c", "a c"], "one heard b; another c"],
    [["a b", "a evicted b"], "one heard b; another evicted k, b"],
    [["a gap a"], "heard twice"],
    [["c a"], "overtaken"],
    [["d"], "never sent"],
    [["evicted evicted"], "was gone"],
  ])("finds the fault of %j", (lists, fault) => {
    expect(() => hear(...lists)).toThrow(fault);
  });

  it("finds a message that was refused and heard", () => {
    const order = hear("a");
    (order.calls.get("a") as Call).isRefused = true;
    expect(() => order.check()).toThrow("refused");
  });

  it("holds a read to what was heard at its moment", () => {
    const subscriber = new Subscriber(new MessageOrder());
    ["del", "append"].forEach((word) => subscriber.hear(happenedOf(word)));
    const judge = subscriber.beginRead("k");
    subscriber.hear(happenedOf("evicted"));
    expect(() => judge(0)).toThrow("have heard of 1");
    expect(judge(1)).toBe(true);
    expect(subscriber.beginRead("k")(0)).toBe(true);
  });
});
