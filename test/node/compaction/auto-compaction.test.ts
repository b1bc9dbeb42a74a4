// --auto-compaction-retention: what history stays, and how often the leader compacts.

import { expect, test } from "vitest";
import { QuorateError, silentLogger } from "../../../src/base/index.ts";
import {
  AutoCompaction,
  type AutoCompactionPolicy,
} from "../../../src/node/compaction/auto-compaction.ts";
import type { NodeHandle } from "../../../src/node/index.ts";
import { CompactionRequest } from "../../../src/wire/index.ts";
import { ManualClock } from "../../protocols/etcd/harness.ts";

const minuteMs = 60_000;

/** Its store gets one revision a minute, so a revision tells when it was written. */
class Member {
  revision = 0;
  compactedRevision = 0;
  isLeader = true;
  hasQuorum = true;
  /** The minute of each proposal, and its revision. */
  readonly proposals: [number, number][] = [];
  readonly compaction: AutoCompaction;
  readonly #clock = new ManualClock();

  constructor(policy: AutoCompactionPolicy) {
    const handle = {
      status: () => this,
      propose: (_: string, request: Uint8Array) => this.#compact(request),
    } as unknown as NodeHandle;
    this.compaction = new AutoCompaction(policy, handle, this.#clock, silentLogger);
    this.compaction.start();
  }

  #compact(request: Uint8Array): Promise<void> {
    const { revision } = CompactionRequest.decode(request);
    this.proposals.push([this.#clock.monotonicMs() / minuteMs, revision]);
    if (!this.hasQuorum) {
      return Promise.reject(new QuorateError("timeout"));
    }
    this.compactedRevision = revision;
    return Promise.resolve();
  }

  run(minutes: number, revisionsPerMinute = 1): this {
    for (let minute = 0; minute < minutes; minute++) {
      this.revision += revisionsPerMinute;
      this.#clock.advance(minuteMs);
    }
    return this;
  }
}

const periodic = (minutes: number): Member =>
  new Member({ kind: "periodic", retentionMs: minutes * minuteMs });

test("a retention below an hour is also the interval", () => {
  expect(periodic(30).run(100).proposals).toEqual([
    [33, 3],
    [63, 33],
    [93, 63],
  ]);
});

test("a longer one is kept by a compaction each hour", () => {
  expect(periodic(600).run(730).proposals).toEqual([
    [606, 6],
    [666, 66],
    [726, 126],
  ]);
});

test("a number of revisions is kept every five minutes", () => {
  expect(new Member({ kind: "revision", retentionRevisions: 7 }).run(15).proposals).toEqual([
    [10, 3],
    [15, 8],
  ]);
});

test("a follower proposes nothing, and needs no new retention when it leads", () => {
  const member = periodic(600);
  member.isLeader = false;
  expect(member.run(700).proposals).toEqual([]);
  member.isLeader = true;
  expect(member.run(60).proposals).toEqual([[726, 126]]);
});

test("nothing is proposed for an idle store, or behind a client's compaction", () => {
  const idle = periodic(30).run(10).run(200, 0);
  expect(idle.proposals.map(([, revision]) => revision)).toEqual([3, 10]);
  const compacted = periodic(30);
  compacted.compactedRevision = 50;
  expect(compacted.run(100).proposals).toEqual([[93, 63]]);
});

test("a failure does not end it, but a stop does", () => {
  const member = periodic(30);
  member.hasQuorum = false;
  member.run(40).hasQuorum = true;
  expect(member.run(30).compactedRevision).toBe(33);
  member.compaction.stop();
  expect(member.run(100).compactedRevision).toBe(33);
});
