// A member that needs older entries than the leader has in memory, while clients go on writing.

import { expect, test } from "vitest";
import { must, silentLogger, toMemberId } from "../../../src/base/index.ts";
import type { Logger, LogIndex, LogSlice, MemberId } from "../../../src/base/index.ts";
import { LaggingMembers } from "../../../src/node/snapshots/lagging-members.ts";
import type { LogArchive } from "../../../src/storage/index.ts";
import { electionTimeoutMs, VirtualCluster } from "../virtual-cluster.ts";

test("one snapshot is enough, though the log is cut many times while it is on its way", async () => {
  const options = { snapshotCount: 10, catchUpEntries: 100, segmentBytes: 4_096, transferMs: 200 };
  const cluster = await VirtualCluster.start(3, options);
  const { leader, follower, world } = cluster;
  let count = 0;
  const write = async (forMs: number): Promise<void> => {
    for (let ms = 0; ms < forMs; ms++) {
      Array.from({ length: 5 }, () => cluster.put(leader, `${count++ % 50}`, () => undefined));
      await cluster.run(1);
    }
  };
  const told = (text: string): number => cluster.lines.filter((line) => line.includes(text)).length;
  world.kill(follower, false);
  await cluster.run(2 * electionTimeoutMs);
  await write(300);
  world.start(follower);
  await write(1_500);
  expect([told("sending snapshot"), told("a member has caught up")]).toEqual([1, 1]);
  const applied = (member: typeof leader): number => must(member.status()).applied;
  expect(applied(leader) - applied(follower)).toBeLessThan(100);
});

const mebibyte = 1024 * 1024;
const member = toMemberId(2n);

/** A leader of a store of 800 MiB, whose entries take a mebibyte each. */
function leading() {
  const log = { lastIndex: 1_000, match: 1_000, next: 1_001, isLeader: true, isActive: true };
  const seen = { kept: undefined as number | undefined, warnings: 0, reads: [] as number[] };
  const archive: LogArchive = {
    keepAfter: (index) => {
      seen.kept = index;
    },
    bytesAfter: (index) => (index < 1 ? undefined : (log.lastIndex - index) * mebibyte),
    readAfter: (index, through) => {
      seen.reads.push(index);
      const entries = Array.from({ length: Math.min(16, through - index) });
      const slice = { previousIndex: index, entries } as unknown as LogSlice;
      return Promise.resolve(index < through ? slice : undefined);
    },
  };
  const raft = () => {
    const [match, next, lastIndex] = [log.match, log.next, log.lastIndex] as LogIndex[];
    const standing = {
      match,
      next,
      state: "probe",
      recentlyActive: log.isActive,
      isLearner: false,
    };
    const progress = new Map<MemberId, object>(log.isLeader ? [[member, standing]] : []);
    return { firstIndex: log.lastIndex - 20, lastIndex, progress } as never;
  };
  const logger = { ...silentLogger, warn: () => seen.warnings++ } as Logger;
  const lagging = new LaggingMembers({ raft, stateBytes: () => 800 * mebibyte }, archive, logger);
  /** What is kept, and whether the member would get entries. */
  const after = (change: Partial<typeof log>): [number | undefined, boolean] => {
    Object.assign(log, change);
    lagging.tick();
    return [seen.kept, lagging.read(member) !== undefined];
  };
  /** Reads for the member, and ahead. It acknowledges all. */
  const supply = async (): Promise<void> => {
    const slice = must(await lagging.read(member));
    expect(slice.previousIndex).toBe(log.match);
    await lagging.readAhead(member, slice);
    log.match += slice.entries.length;
    log.next = log.match + 1;
  };
  return { lagging, log, seen, after, supply };
}

test("the log is kept for a member that is away while that is better than a snapshot", () => {
  const { after } = leading();
  expect(after({ lastIndex: 1_100 })).toEqual([1_000, true]);
  expect(after({ lastIndex: 1_101 })).toEqual([undefined, false]);
});

test("a new leader keeps it for one that has not answered yet, and a former leader for none", () => {
  const { after } = leading();
  expect(after({ lastIndex: 1_050, match: 0 })).toEqual([1_000, true]);
  expect(after({ isLeader: false })).toEqual([undefined, false]);
});

test("from a snapshot on it may grow beyond the store, until the member has caught up", () => {
  const { lagging, seen, after } = leading();
  expect(after({ match: 0, next: 1 })).toEqual([undefined, false]);
  lagging.beginSnapshot(member, 1_000 as LogIndex);
  expect(seen.kept).toBe(1_000);
  expect(after({ lastIndex: 1_500 })[0]).toBe(1_000);
  expect(after({ lastIndex: 2_000, match: 1_000, next: 1_001 })).toEqual([1_000, true]);
  // It has what there was at the last tick, but not yet what is in memory.
  expect(after({ lastIndex: 2_200, match: 2_000, next: 2_001 })).toEqual([2_000, true]);
  expect(after({ lastIndex: 2_210, match: 2_200, next: 2_201 })).toEqual([2_200, true]);
  expect(after({ lastIndex: 2_400 })).toEqual([undefined, false]);
});

test("a member that is slower than the writes gets another snapshot, with a warning", () => {
  const { lagging, seen, after } = leading();
  after({ match: 0, next: 1 });
  lagging.beginSnapshot(member, 900 as LogIndex);
  // The first did not arrive.
  lagging.beginSnapshot(member, 1_000 as LogIndex);
  after({ lastIndex: 1_500 });
  expect(after({ lastIndex: 2_200, match: 1_100, next: 1_101 })).toEqual([undefined, false]);
  expect(seen.warnings).toBe(0);
  lagging.beginSnapshot(member, 2_200 as LogIndex);
  expect(seen).toMatchObject({ kept: 2_200, warnings: 1 });
});

test("the next entries are read while the last ones are on their way, and only once", async () => {
  const { log, seen, supply } = leading();
  log.lastIndex = 1_090;
  await supply();
  expect(seen.reads).toEqual([1_000, 1_016]);
  await supply();
  expect(seen.reads).toEqual([1_000, 1_016, 1_032]);
});

test("entries that left memory after the read ahead are read too", async () => {
  const { log, seen, supply } = leading();
  log.lastIndex = 1_030;
  await supply();
  log.lastIndex = 1_090;
  await supply();
  expect(seen.reads).toEqual([1_000, 1_009, 1_009, 1_025]);
});

test("what was read ahead is of no use to a member that stands elsewhere", async () => {
  const { log, seen, supply } = leading();
  log.lastIndex = 1_090;
  await supply();
  Object.assign(log, { match: 1_005, next: 1_006 });
  await supply();
  expect(seen.reads).toEqual([1_000, 1_016, 1_005, 1_021]);
});

test("it is not kept for a member that has fallen silent", async () => {
  const { log, seen, after, supply } = leading();
  log.lastIndex = 1_090;
  await supply();
  after({ isActive: false });
  expect(seen.reads).toEqual([1_000, 1_016, 1_016]);
});
