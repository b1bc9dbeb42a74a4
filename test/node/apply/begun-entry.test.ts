// Entries applied in chunks: other work runs in between, and a member may stop there.

import { expect, test } from "vitest";
import {
  type Operation,
  encodeCommand,
  encodeOperation,
  type OperationResult,
} from "../../../src/state/apply/index.ts";
import {
  type Clock,
  type Entry,
  fromUtf8,
  newestFeatureLevel,
  SeededRng,
  system,
  toClusterId,
  toLogIndex,
  toMemberId,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import { foundingRecords, openState } from "../../../src/node/index.ts";
import type { OpenedState } from "../../../src/node/index.ts";
import { takeCheckpoint } from "../../../src/node/apply/replicated-state.ts";
import { StateMachine } from "../../../src/node/apply/state-machine.ts";
import { createMemoryEngine } from "../../../src/storage/index.ts";
import { loading } from "../../../src/node/loading/loading.ts";

const term = toTerm(1);

/** Adds each letter of its request to the text under "log", two in each transaction. */
const write: Operation<string, string> = {
  number: 7,
  name: "Letters",
  request: { encode: utf8, decode: fromUtf8 },
  stoppedBy: () => false,
  authorize: () => undefined,
  execute(transaction, request, parts) {
    const end = Math.min(request.length, parts.first + 2);
    const letters = request.slice(parts.first, end);
    const before = transaction.value(utf8("log")) ?? utf8("");
    transaction.put(utf8("log"), utf8(fromUtf8(before) + letters));
    if (end < request.length) {
      parts.leave(end);
    }
    return letters;
  },
  failed: () => "failed",
};

function entryOf(index: number, request: string): Entry {
  const body = encodeOperation(write, request);
  const data = encodeCommand("operation", body, { origin: 1n, sequence: index, ...system });
  return { index: toLogIndex(index), term, kind: "command", data };
}

const options = {
  memoryBudgetBytes: 1024 * 1024,
  progressNotifyIntervalMs: 1_000,
  rng: new SeededRng(1),
  operations: [write],
};

async function begin(): Promise<OpenedState> {
  const engine = createMemoryEngine();
  const membership = Membership.bootstrap(toClusterId(9n), [
    { id: toMemberId(1n), name: "", peerUrls: ["http://a"], clientUrls: [], isLearner: false },
  ]);
  const meta = { index: toLogIndex(1), term, conf: membership.confState };
  await engine.write(foundingRecords(membership, meta), { sync: true });
  const opened = await openState(engine, options);
  opened.state.features.raise(newestFeatureLevel);
  return opened;
}

function logOf({ state }: OpenedState): string {
  return fromUtf8(state.data.value(utf8("log")) ?? utf8(""));
}

test("goes on where it stood when the state was written", async () => {
  const first = await begin();
  expect(first.state.applier.apply(entryOf(2, "abcdef"))).toMatchObject({
    isPart: true,
    result: { value: "ab" },
  });
  const { operations } = takeCheckpoint(first.state, first.applied.index, first.applied.term);
  // What comes after it is lost.
  first.state.applier.apply(entryOf(2, "abcdef"));
  expect(logOf(first)).toBe("abcd");
  await first.engine.write(operations, { sync: true });

  const second = await openState(first.engine, options);
  const log = await loading(first.engine, second.state.stores, () => logOf(second));
  expect([log, second.applied.index]).toEqual(["ab", 1]);
  // Whoever waits for the answer has not heard of the first part, so nobody is told of the others.
  const outcomes = [2, 2].map((index) => second.state.applier.apply(entryOf(index, "abcdef")));
  expect(outcomes).toMatchObject([
    { isPart: true, origin: 0n, result: { value: "cd" } },
    { isPart: false, origin: 0n, result: { value: "ef" } },
  ]);
  second.state.applier.applyAtOnce(entryOf(3, "gh"));
  expect(logOf(second)).toBe("abcdefgh");
  expect(second.state.data.revision).toBe(5);
});

test("lets others have their turn between the parts", async () => {
  const opened = await begin();
  const later: (() => void)[] = [];
  const clock = {
    monotonicMs: () => 0,
    soon: (work: () => void) => later.push(work),
  } as Partial<Clock> as Clock;
  const told: string[] = [];
  const machine = new StateMachine(opened.state, opened.engine, opened.applied, clock, {
    onApplied: ({ result, isPart }) =>
      told.push(`${(result as OperationResult<string>).value}${isPart ? " and more" : ""}`),
    onConfChange: () => {},
    onWork: () => {},
    onProgress: (index) => told.push(`applied ${index}`),
    onFull: () => {},
    onCompactionWaitBegin: () => {},
    onCompactionWaitEnd: () => {},
    onFatal: (error) => {
      throw error;
    },
  });
  machine.enqueue([entryOf(2, "abcd"), entryOf(3, "ef")]);
  expect(told).toEqual(["ab and more"]);
  expect([machine.applied, machine.paused]).toEqual([1, undefined]);
  expect(machine.read(({ data }) => fromUtf8(data.value(utf8("log")) ?? utf8("")))).toBe("ab");
  later.splice(0).forEach((run) => run());
  expect(told.slice(1)).toEqual(["cd", "ef", "applied 3"]);
  expect(logOf(opened)).toBe("abcdef");
});
