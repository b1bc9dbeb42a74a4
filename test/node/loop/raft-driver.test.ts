// The Raft driver starts disk writes and sends messages before it applies entries.

import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { type LogIndex, type MemberId, SeededRng, utf8 } from "../../../src/base/index.ts";
import { batchMsMax, batchTicksMax, RaftDriver } from "../../../src/node/loop/raft-driver.ts";
import { realClock } from "../../../src/node/real-clock.ts";
import { bootstrapState, type Message, RaftNode } from "../../../src/raft/index.ts";

const ids = [1n, 2n] as MemberId[];
const ignore = (): void => undefined;

/** Its writes end and its messages arrive when the test says so. */
class DrivenMember {
  readonly raft: RaftNode;
  readonly driver: RaftDriver;
  readonly outbox: Message[] = [];
  readonly work: string[] = [];
  endWrite = ignore;
  nowMs = 0;

  constructor(self: MemberId, voters = ids) {
    this.raft = new RaftNode({ self, rng: new SeededRng(1), initial: bootstrapState(voters) });
    const wal = {
      append: () =>
        new Promise<void>((resolve) => {
          this.work.push("write");
          this.endWrite = resolve;
        }),
      markSnapshot: async () => undefined,
      close: async () => undefined,
      sizeBytes: () => 0,
      writtenBytes: () => 0,
    };
    const clock = { ...realClock, monotonicMs: () => this.nowMs };
    this.driver = new RaftDriver(this.raft, wal, clock, 100, {
      send: (message) => this.outbox.push(message),
      onAlive: () => undefined,
      flush: () => this.work.push(...this.outbox.map(({ kind }) => kind)),
      onCommitted: (entries) => {
        this.work.push("apply");
        this.driver.appliedTo(entries.at(-1)?.index as LogIndex);
      },
      onReads: ignore,
      onReadsDropped: ignore,
      installSnapshot: async () => undefined,
      leaseNow: () => undefined,
      beforePump: ignore,
      afterPump: ignore,
      onWalWrite: ignore,
      onFatal: (error) => this.work.push(String(error)),
    });
  }

  hear(other: DrivenMember): void {
    other.outbox.splice(0).forEach((message) => this.driver.step(message));
  }

  /** What it does until the end of the next turn of the event loop. */
  async turn(): Promise<readonly string[]> {
    this.work.length = 0;
    await setImmediate();
    return this.work;
  }
}

async function elect(): Promise<readonly [leader: DrivenMember, follower: DrivenMember]> {
  const [leader, follower] = ids.map((id) => new DrivenMember(id)) as [DrivenMember, DrivenMember];
  leader.raft.campaign();
  leader.driver.schedule();
  for (let turns = 0; turns < 30; turns++) {
    leader.endWrite();
    follower.endWrite();
    leader.hear(follower);
    follower.hear(leader);
    await setImmediate();
  }
  expect(leader.raft.status().role).toBe("leader");
  return [leader, follower];
}

test("appends, writes and acknowledgements do not wait for entries to be applied", async () => {
  const [leader, follower] = await elect();
  leader.driver.propose(utf8("first"));
  expect(await leader.turn()).toEqual(["appendRequest", "write"]);
  leader.endWrite();
  follower.hear(leader);
  expect(await follower.turn()).toEqual(["write"]);
  expect(follower.outbox).toEqual([]);
  follower.endWrite();
  expect(await follower.turn()).toEqual(["appendResponse"]);

  leader.hear(follower);
  leader.driver.propose(utf8("second"));
  expect(await leader.turn()).toEqual(["appendRequest", "write", "apply"]);
  follower.hear(leader);
  expect(await follower.turn()).toEqual(["write", "apply"]);
});

test("a heartbeat waits for the end of the turn", async () => {
  const [leader] = await elect();
  leader.driver.tick();
  expect(await leader.turn()).toEqual([]);
  expect(leader.outbox).toMatchObject([{ kind: "heartbeatRequest" }]);
});

/** Its last write had two entries, and has ended. */
async function busyLeader(): Promise<DrivenMember> {
  const [leader] = await elect();
  leader.driver.propose(utf8("first"));
  leader.driver.propose(utf8("second"));
  expect(await leader.turn()).toEqual(["appendRequest", "write"]);
  leader.endWrite();
  for (let turns = 0; turns <= batchTicksMax; turns++) {
    await leader.turn();
  }
  leader.outbox.length = 0;
  return leader;
}

const twoEntries = [{ entries: { length: 2 } }];

test("a busy member gathers until a turn brings nothing new", async () => {
  const leader = await busyLeader();
  for (const text of ["third", "fourth"]) {
    leader.driver.propose(utf8(text));
    expect(await leader.turn()).toEqual([]);
  }
  expect(await leader.turn()).toEqual(["appendRequest", "write"]);
  expect(leader.outbox).toMatchObject(twoEntries);
});

test("input without an end delays each write by a few turns only", async () => {
  const leader = await busyLeader();
  for (let writes = 0; writes < 3; writes++) {
    for (let turns = 0; turns <= batchTicksMax; turns++) {
      leader.driver.propose(utf8("more"));
      expect((await leader.turn()).includes("write")).toBe(turns === batchTicksMax);
    }
    leader.endWrite();
  }
});

test("a long turn ends the gathering", async () => {
  const leader = await busyLeader();
  leader.driver.propose(utf8("third"));
  expect(await leader.turn()).toEqual([]);
  leader.nowMs += batchMsMax;
  leader.driver.propose(utf8("fourth"));
  expect(await leader.turn()).toEqual(["appendRequest", "write"]);
  expect(leader.outbox).toMatchObject(twoEntries);
});

test("after a write of one entry, a member gathers no more", async () => {
  const leader = await busyLeader();
  leader.driver.propose(utf8("third"));
  await leader.turn();
  expect(await leader.turn()).toEqual(["appendRequest", "write"]);
  leader.endWrite();
  leader.outbox.length = 0;
  leader.driver.propose(utf8("fourth"));
  expect(await leader.turn()).toEqual(["appendRequest", "write"]);
});

test("a busy follower acknowledges at once, and gathers for its next write", async () => {
  const [leader, follower] = await elect();
  leader.driver.propose(utf8("first"));
  leader.driver.propose(utf8("second"));
  await leader.turn();
  follower.hear(leader);
  expect(await follower.turn()).toEqual(["write"]);
  leader.driver.propose(utf8("third"));
  await leader.turn();
  await leader.turn();
  follower.hear(leader);
  follower.endWrite();
  expect(await follower.turn()).toEqual(["appendResponse"]);
  expect(await follower.turn()).toEqual(["write"]);
});

test("the only voter does not gather", async () => {
  const [self] = ids as [MemberId];
  const member = new DrivenMember(self, [self]);
  member.raft.campaign();
  member.driver.schedule();
  for (let turns = 0; turns < 10; turns++) {
    await member.turn();
    member.endWrite();
  }
  await member.turn();
  member.driver.propose(utf8("first"));
  member.driver.propose(utf8("second"));
  expect(await member.turn()).toEqual(["write"]);
  member.endWrite();
  member.driver.propose(utf8("third"));
  expect(await member.turn()).toEqual(["write", "apply"]);
});
