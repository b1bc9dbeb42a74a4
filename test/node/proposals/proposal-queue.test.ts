// When a command is proposed again, and that nothing can execute it twice then.

import { beforeEach, expect, test } from "vitest";
import { system, toMemberId, toTerm } from "../../../src/base/index.ts";
import { ProposalQueue, replicatedBytesMax } from "../../../src/node/proposals/proposal-queue.ts";
import { PendingProposals } from "../../../src/node/proposals/pending-proposals.ts";
import { frameBytesMax } from "../../../src/peer/framing.ts";
import { emptyConf, type ProposeOutcome, type RaftStatus } from "../../../src/raft/index.ts";
import { decodeRawCommand } from "../../../src/wire/index.ts";

const forwarded: ProposeOutcome = { kind: "forwarded" };
const noLeader: ProposeOutcome = { kind: "refused", reason: "noLeader" };

let outcome: ProposeOutcome;
let status: Pick<RaftStatus, "term" | "role">;
let memberCount: number;
let isBehind: boolean;
let repeated: number;
/** Sequence number and last term of each command that the core was given. */
let given: (readonly [number, number | undefined])[];
let proposals: PendingProposals;
let proposer: ProposalQueue;

beforeEach(() => {
  outcome = forwarded;
  status = { term: toTerm(3), role: "follower" };
  memberCount = 3;
  isBehind = false;
  repeated = 0;
  given = [];
  proposals = new PendingProposals(9n);
  const core = {
    propose: (data: Uint8Array) => {
      const { sequence, lastTerm } = decodeRawCommand(data);
      given.push([sequence, lastTerm]);
      return outcome;
    },
    status: () => ({ ...status, conf: confOf(memberCount) }),
    unixSeconds: () => undefined,
    isBehind: () => isBehind,
    backlogMs: () => 0,
    linearize: () => Promise.resolve(),
    onRepeated: (count: number) => {
      repeated += count;
    },
  };
  proposer = new ProposalQueue(core, proposals, { monotonicMs: () => 0 });
});

function confOf(count: number): RaftStatus["conf"] {
  const voters = Array.from({ length: count }, (_, at) => toMemberId(BigInt(at + 1)));
  return { ...emptyConf, voters };
}

/** Gives what the core was given meanwhile. */
function take(): typeof given {
  return given.splice(0);
}

function propose(): Promise<unknown> {
  return proposer.propose("put", new Uint8Array(0), system, 7_000).catch((error: unknown) => error);
}

function answer(sequence: number): void {
  proposals.applied(9n, sequence, { kind: "error", code: "leaseNotFound" });
}

test("what went down with a leader is proposed for the term of the next one, in order", () => {
  void propose();
  void propose();
  void propose();
  expect(take()).toEqual([
    [1, 3],
    [2, 3],
    [3, 3],
  ]);
  answer(2);
  outcome = noLeader;
  status = { term: toTerm(4), role: "follower" };
  proposer.applied(toTerm(3));
  expect(take()).toEqual([]);
  proposer.applied(toTerm(4));
  take();
  outcome = forwarded;
  status = { term: toTerm(5), role: "leader" };
  proposer.retry();
  expect(take()).toEqual([
    [1, 5],
    [3, 5],
  ]);
  expect(repeated).toBe(2);
});

test("leases end while clients are refused for overload", () => {
  isBehind = true;
  expect(propose).toThrow("too many requests");
  void proposer.propose("leaseExpiry", new Uint8Array(0), system, 7_000);
  expect(take()).toEqual([[1, 3]]);
});

test("what has no answer is sent to the same leader again, unchanged and ever more seldom", () => {
  void propose();
  const times: number[] = [];
  take();
  for (let nowMs = 100; nowMs < 7_000; nowMs += 100) {
    proposer.tick(nowMs);
    for (const command of take()) {
      expect(command).toEqual([1, 3]);
      times.push(nowMs);
    }
  }
  expect(times).toEqual([1_100, 4_100, 5_600, 6_600]);
});

test("a large command has time to arrive over a slow link", () => {
  proposer.propose("operation", new Uint8Array(10_000_000), system, 7_000).catch(() => undefined);
  take();
  for (let nowMs = 100; nowMs <= 5_000; nowMs += 100) {
    proposer.tick(nowMs);
  }
  expect(take()).toEqual([]);
  proposer.tick(5_200);
  expect(take()).toEqual([[1, 3]]);
});

test("while others are answered, only what they have overtaken is sent again", () => {
  void propose();
  for (let nowMs = 100; nowMs <= 1_500; nowMs += 100) {
    void propose();
    answer(nowMs / 100 + 1);
    take();
    proposer.tick(nowMs);
    expect(take()).toEqual(nowMs === 1_100 ? [[1, 3]] : []);
  }
});

test("what was sent again does not wait here for another leader: it may be in the log", () => {
  void propose();
  proposer.tick(100);
  outcome = noLeader;
  proposer.tick(1_100);
  take();
  outcome = forwarded;
  status = { term: toTerm(4), role: "follower" };
  proposer.retry();
  expect(take()).toEqual([]);
});

test("an operation without a deadline is sent until it is answered, and lets others expire", () => {
  proposer.pauseOperations(new Promise(() => undefined));
  for (const deadlineMs of [Number.POSITIVE_INFINITY, 7_000]) {
    proposer.propose("operation", new Uint8Array(0), system, deadlineMs).catch(() => undefined);
  }
  proposer.tick(100);
  take();
  for (const nowMs of [10_000, 20_000, 30_000]) {
    proposer.tick(nowMs);
    expect(take()).toEqual([[1, 3]]);
  }
  expect(proposer.expire(30_000, "timeout")).toBe(1);
});

test("it does not wait for ever if a received state may include it", async () => {
  const result = proposer.propose("operation", new Uint8Array(0), system, Number.POSITIVE_INFINITY);
  proposer.stateReplaced();
  expect(proposer.pending).toBe(0);
  await expect(result).rejects.toMatchObject({ code: "timeout" });
});

test("only the result of an own command that was given up is late", () => {
  void propose();
  proposer.expire(7_000, "timeout");
  void propose();
  const result = { kind: "error", code: "leaseNotFound" } as const;
  expect(proposals.applied(8n, 1, result)).toBe(false);
  expect([0, 1, 2].filter((sequence) => proposals.applied(9n, sequence, result))).toEqual([1]);
});

test("a leader does not propose again what its log has", () => {
  status = { term: toTerm(3), role: "leader" };
  void propose();
  take();
  proposer.tick(100);
  proposer.tick(6_000);
  expect(take()).toEqual([]);
});

test("nothing is proposed again that a received state may include", async () => {
  const first = propose();
  outcome = noLeader;
  void propose();
  take();
  proposer.stateReplaced();
  outcome = forwarded;
  status = { term: toTerm(4), role: "follower" };
  proposer.applied(toTerm(4));
  proposer.retry();
  expect(take()).toEqual([[2, 4]]);
  expect(proposals.giveUp(2, "timeoutLeaderFailure")).toBe(1);
  expect(await first).toMatchObject({ code: "timeoutLeaderFailure" });
});

test("commands that were given up while no member led leave their capacity to others", () => {
  outcome = noLeader;
  for (let i = 0; i < 10_001; i++) {
    void propose();
  }
  expect(proposals.expire(7_000, "timeoutLeaderFailure")).toBe(10_000);
  proposer.tick(7_100);
  void propose();
  expect(proposals.pending).toBe(1);
});

test("what no message between members can carry is refused, unless there is one member", () => {
  const proposeBytes = (sizeBytes: number) => () =>
    void proposer.propose("put", new Uint8Array(sizeBytes), system, 7_000);
  expect(proposeBytes(frameBytesMax - 512 * 1024)).toThrow("request is too large");
  expect(take()).toEqual([]);
  proposeBytes(replicatedBytesMax)();
  memberCount = 1;
  proposeBytes(frameBytesMax)();
  expect(take()).toHaveLength(2);
});
