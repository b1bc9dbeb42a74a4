// A command that takes longer than an election timeout to apply or to send leaves the leader in
// place.

import { afterEach, expect, test, vi } from "vitest";
import { Applier } from "../../../src/state/apply/index.ts";
import {
  type MemberId,
  noMember,
  nobody,
  toLogIndex,
  toMemberId,
  toTerm,
} from "../../../src/base/index.ts";
import type { QuorateNode } from "../../../src/node/index.ts";
import { KeepAlive, type KeptStatus } from "../../../src/node/loop/keep-alive.ts";
import { PeerExchange } from "../../../src/node/peers/peer-exchange.ts";
import type { Message } from "../../../src/raft/index.ts";
import type { Device } from "../../sim/devices/device.ts";
import { commandOf, RedisCluster } from "../../protocols/redis/support/redis-cluster.ts";
import type { SimProcess } from "../../sim/process.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

afterEach(() => {
  vi.restoreAllMocks();
});

const [self, ahead, behind] = [toMemberId(1n), toMemberId(2n), toMemberId(3n)];
const term = toTerm(4);
const progress = new Map([
  [ahead, { match: 12 }],
  [behind, { match: 7 }],
]) as unknown as KeptStatus["progress"];
const leading: KeptStatus = {
  self,
  role: "leader",
  term,
  leader: self,
  commit: toLogIndex(10),
  progress,
};

/** What is sent at each of these times of a command that began at a tick. */
function sentAt(status: KeptStatus, timesMs: readonly number[]): Message[][] {
  let nowMs = 0;
  let sent: Message[] = [];
  const member = {
    status: () => status,
    sendAtOnce: (all: readonly Message[]) => sent.push(...all),
    step: () => undefined,
  };
  const keepAlive = new KeepAlive(member, { monotonicMs: () => nowMs }, 100);
  nowMs = 5_000;
  keepAlive.tick();
  return timesMs.map((ms) => {
    nowMs = 5_000 + ms;
    sent = [];
    keepAlive.onWork();
    return sent;
  });
}

test("a leader sends heartbeats once one is overdue, and commits only what each has", () => {
  const heartbeat = { kind: "heartbeatRequest", from: self, term, readRound: 0 };
  const both = [
    { ...heartbeat, to: ahead, commit: 10 },
    { ...heartbeat, to: behind, commit: 7 },
  ];
  expect(sentAt(leading, [1, 120, 150, 160, 300])).toEqual([[], [], both, [], both]);
});

test("a follower answers its leader, and confirms no read by that", () => {
  const following = { ...leading, role: "follower", leader: ahead } as const;
  expect(sentAt(following, [200])).toEqual([
    [{ kind: "heartbeatResponse", from: self, to: ahead, term, readRound: 0 }],
  ]);
  expect(sentAt({ ...following, leader: noMember }, [200])).toEqual([[]]);
});

/** What is stepped when parts of messages come from these members; undefined for a tick. */
function steppedFor(status: KeptStatus, events: readonly (MemberId | undefined)[]): Message[] {
  const stepped: Message[] = [];
  const step = (message: Message) => stepped.push(message);
  const member = { status: () => status, sendAtOnce: () => undefined, step };
  const keepAlive = new KeepAlive(member, { monotonicMs: () => 0 }, 100);
  events.forEach((from) => (from === undefined ? keepAlive.tick() : keepAlive.onSignOfLife(from)));
  return stepped;
}

test("bytes from the leader stand for its heartbeat once a tick, those of others for nothing", () => {
  const following = { ...leading, role: "follower", leader: ahead } as const;
  const heartbeat = {
    kind: "heartbeatRequest",
    from: ahead,
    to: self,
    term,
    commit: 0,
    readRound: 0,
  };
  expect(steppedFor(following, [ahead, behind, ahead, undefined, ahead])).toEqual([
    heartbeat,
    heartbeat,
  ]);
});

test("bytes from a follower stand for its answer", () => {
  expect(steppedFor(leading, [behind])).toEqual([
    { kind: "heartbeatResponse", from: behind, to: self, term, readRound: 0 },
  ]);
});

const many = (count: number, wordsOf: (at: number) => string): string[] =>
  Array.from({ length: count }, (_, at) => wordsOf(at));

test.each([
  ["a script that only computes", ["EVAL for\ti=1,3e6\tdo\tend 0"]],
  ["a transaction of many commands", many(4_000, (at) => `SET k${at} v`)],
  ["a command of many elements", [`ZADD z ${many(5_000, (at) => `1 m${at}`).join(" ")}`]],
  ["a command on long values", ["SETRANGE a 8000000 x", "BITOP NOT b a"]],
])("each member speaks in the middle of %s", async (_, lines) => {
  const redis = await RedisCluster.start(3);
  const { leader, world } = redis.cluster;
  // Simulated time stands still while a command runs. Here it passes with each look at a clock.
  let isApplying = false;
  for (const { process } of world.members) {
    const { clock } = process as SimProcess;
    const monotonicMs = clock.monotonicMs.bind(clock);
    let passedMs = 0;
    vi.spyOn(clock, "monotonicMs").mockImplementation(() => {
      passedMs = Math.min(2_000, passedMs + (isApplying ? 100 : 0));
      return monotonicMs() + passedMs;
    });
  }
  const apply = Reflect.get(Applier.prototype, "apply") as Applier["apply"];
  vi.spyOn(Applier.prototype, "apply").mockImplementation(function (this: Applier, entry) {
    isApplying = true;
    try {
      return apply.call(this, entry);
    } finally {
      isApplying = false;
    }
  });
  const speakers = new Set<string>();
  const send = Reflect.get(PeerExchange.prototype, "send") as PeerExchange["send"];
  vi.spyOn(PeerExchange.prototype, "send").mockImplementation(function (this: PeerExchange, sent) {
    if (isApplying && sent.kind.startsWith("heartbeat")) {
      speakers.add(`${sent.kind} ${sent.from}`);
    }
    send.call(this, sent);
  });
  await redis.on(leader, (data) => data.transactions.exec(nobody, lines.map(commandOf), []));
  await redis.cluster.run(500);
  expect([...speakers].toSorted().map((each) => each.split(" ")[0])).toEqual([
    "heartbeatRequest",
    "heartbeatResponse",
    "heartbeatResponse",
  ]);
  expect(redis.cluster.leader).toBe(leader);
});

test("a disk is not blamed for the time in which its member stood still", async () => {
  const cluster = await VirtualCluster.start(3);
  const { leader, world } = cluster;
  // At each moment of a tick, since the next one may come before or after the write's end.
  for (let round = 0; round < 200; round++) {
    cluster.put(leader, "key", () => undefined);
    await cluster.run(0.2);
    world.members.forEach(({ process }) => process?.pause());
    await cluster.run(2_000);
    world.members.forEach(({ process }) => process?.resume());
    await cluster.run(299 + round / 200);
  }
  expect(cluster.lines.filter((line) => line.includes("cannot be written in time"))).toEqual([]);
  expect(cluster.leader).toBe(leader);
});

test("the only member tells when a write to its log does not end", async () => {
  const cluster = await VirtualCluster.start(1);
  const { leader } = cluster;
  const status = () => (leader.node as QuorateNode).status();
  expect(status()).toMatchObject({ logWriteMs: 0, isLogStalled: false });
  (leader.device as Device).slowMs = 1e9;
  cluster.put(leader, "key", () => undefined);
  await cluster.run(300);
  expect(status().isLogStalled).toBe(false);
  await cluster.run(10_000);
  expect(status().isLogStalled).toBe(true);
  expect(status().logWriteMs).toBeGreaterThan(9_000);
});

test("the time that a snapshot takes to be installed is not that of a write", async () => {
  const cluster = await VirtualCluster.start(3, { snapshotCount: 5, catchUpEntries: 0 });
  const { leader, follower, world } = cluster;
  world.kill(follower, false);
  for (let i = 0; i < 20; i++) {
    cluster.put(leader, `key ${i}`, () => undefined);
    await cluster.run(100);
  }
  const install = vi.spyOn(follower.disk, "install").mockReturnValue(new Promise(() => undefined));
  world.start(follower);
  await cluster.run(20_000);
  expect(install).toHaveBeenCalledOnce();
  expect(follower.node?.status()).toMatchObject({ logWriteMs: 0, isLogStalled: false });
});
