// Disks that are slow or hang without failing: memory stays bounded, and a healthy member leads.

import { afterEach, describe, expect, test, vi } from "vitest";
import { must, toLeaseId, utf8 } from "../../../src/base/index.ts";
import { LaggingMembers } from "../../../src/node/snapshots/lagging-members.ts";
import { SnapshotExchange } from "../../../src/node/snapshots/snapshot-exchange.ts";
import { PeerError } from "../../../src/peer/index.ts";
import { DeleteRangeRequest, PutRequest } from "../../../src/wire/index.ts";
import type { SimMember } from "../../sim/member.ts";
import { VirtualWal } from "../../sim/devices/virtual-wal.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

const mebibyte = 1024 * 1024;

afterEach(() => {
  vi.restoreAllMocks();
});

/** Each checkpoint waits for `wait`; the log's writes do not. */
function delayCheckpoints(member: SimMember, wait: () => Promise<void>): void {
  const device = must(member.device);
  const write = device.write.bind(device);
  vi.spyOn(device, "write").mockImplementation((kind, effect) =>
    kind === "engine" ? wait().then(() => write(kind, effect)) : write(kind, effect),
  );
}

/** Returns what ends it. */
function hangCheckpoints(member: SimMember): () => void {
  const over = Promise.withResolvers<void>();
  delayCheckpoints(member, () => over.promise);
  return () => member.process?.run(() => over.resolve());
}

function slowCheckpoints(member: SimMember, delayMs: number): void {
  delayCheckpoints(member, () => new Promise((resolve) => member.process?.after(delayMs, resolve)));
}

function slowDown(member: SimMember, writeMs: number): void {
  must(member.device).speed = { fromMs: 0.9 * writeMs, toMs: 1.1 * writeMs };
}

/** Returns the outcomes, to which later ones are added. */
async function put(
  cluster: VirtualCluster,
  member: SimMember,
  count: number,
  fields: Partial<PutRequest> = {},
  everyMs = 100,
): Promise<string[]> {
  const outcomes: string[] = [];
  for (let at = 0; at < count; at++) {
    const request = PutRequest.encode(PutRequest.create({ key: utf8(`key ${at}`), ...fields }));
    member.process?.run(() => {
      member.node?.propose("put", request).then(
        ({ kind }) => outcomes.push(kind),
        ({ code }: { readonly code: string }) => outcomes.push(code),
      );
    });
    await cluster.run(everyMs);
  }
  return outcomes;
}

const large = { value: new Uint8Array(mebibyte / 8) };
const said = ({ lines }: VirtualCluster, text: string): number =>
  lines.filter((line) => line.includes(text)).length;

describe("while a checkpoint hangs", () => {
  test("a member applies what its budget allows, says so, and goes on afterwards", async () => {
    const cluster = await VirtualCluster.start(1);
    const { leader } = cluster;
    const release = hangCheckpoints(leader);
    const outcomes = await put(cluster, leader, 65, large);
    expect(outcomes.length).toBeLessThan(20);
    expect([said(cluster, "the disk hangs"), said(cluster, "answers again")]).toEqual([1, 0]);
    release();
    await cluster.run(500);
    expect(outcomes).toEqual(Array(65).fill("put"));
    expect([said(cluster, "the disk hangs"), said(cluster, "answers again")]).toEqual([1, 1]);
  });

  test("the log is bounded too, also by commands that change nothing", async () => {
    const cluster = await VirtualCluster.start(1);
    const { leader } = cluster;
    const before = must(leader.status());
    const release = hangCheckpoints(leader);
    const fruitless = { value: new Uint8Array(1_000_000), lease: toLeaseId(7n) };
    const outcomes = await put(cluster, leader, 120, fruitless);
    const { applied, commit } = must(leader.status());
    expect(applied - before.applied).toBeLessThan(45);
    expect(commit - applied).toBeLessThan(70);
    expect(outcomes).toContain("tooManyRequests");
    release();
    await cluster.run(400);
    expect(leader.status()?.applied).toBe(commit);
  });
});

test.for([
  [1_500, "put"],
  [4_000, "tooManyRequests"],
] as const)(
  "a burst beyond the log's bound, held for %i ms, gets %s",
  async ([heldMs, outcome]) => {
    const cluster = await VirtualCluster.start(1);
    const { leader } = cluster;
    const release = hangCheckpoints(leader);
    const outcomes = await put(cluster, leader, 80, { value: new Uint8Array(1_000_000) }, 10);
    await cluster.run(heldMs);
    const { applied, commit } = must(leader.status());
    expect(commit - applied).toBeLessThan(70);
    release();
    await cluster.run(1_500);
    expect(outcomes).toHaveLength(80);
    expect(new Set(outcomes)).toEqual(new Set(["put", outcome]));
  },
);

test("of a larger burst only 32 MiB wait", async () => {
  const cluster = await VirtualCluster.start(1);
  const { leader } = cluster;
  hangCheckpoints(leader);
  const outcomes = await put(cluster, leader, 120, { value: new Uint8Array(1_000_000) }, 10);
  const { applied, commit } = must(leader.status());
  expect(120 - outcomes.length - (commit - applied)).toBe(Math.ceil((32 * mebibyte) / 1_000_000));
  expect(outcomes).toContain("tooManyRequests");
});

describe("a leader hands over", () => {
  test.for([400, 1e9])("when its log alone takes %i ms for a write", async (writeMs) => {
    const cluster = await VirtualCluster.start(3);
    const { leader, follower } = cluster;
    slowDown(leader, writeMs);
    await put(cluster, follower, writeMs === 400 ? 20 : 1);
    await cluster.run(1_500);
    expect(cluster.leader).not.toBe(leader);
    expect(said(cluster, "cannot be written in time")).toBe(1);
  });

  test("when its checkpoints hang, to a member whose checkpoints do not", async () => {
    const cluster = await VirtualCluster.start(3);
    const stuck = [cluster.leader, cluster.follower];
    const healthy = must(cluster.world.members.find((each) => !stuck.includes(each)));
    stuck.forEach(hangCheckpoints);
    expect(await put(cluster, healthy, 50, large)).toEqual(Array(50).fill("put"));
    expect(cluster.leader).toBe(healthy);
    expect(said(cluster, "cannot be applied in time")).toBe(1);
  });

  test.for([
    ["are slow", 1_000, 0],
    ["have hung a while ago", 0, 60_000],
  ] as const)("when its checkpoints hang and the others' %s", async ([, delayMs, hungMs]) => {
    const cluster = await VirtualCluster.start(3);
    const { leader, follower, world } = cluster;
    const others = world.members.filter((each) => each !== leader);
    others.forEach((member) => slowCheckpoints(member, hungMs));
    await put(cluster, follower, 1);
    await cluster.run(2_000);
    vi.restoreAllMocks();
    await cluster.run(hungMs);
    others.forEach((member) => slowCheckpoints(member, delayMs));
    hangCheckpoints(leader);
    await put(cluster, follower, 20, large);
    await cluster.run(hungMs > 0 ? 10_000 : 5_000);
    expect(cluster.leader.id).not.toBe(leader.id);
  });

  test("when a command waits for a read that hangs", async () => {
    const cluster = await VirtualCluster.start(3);
    const { leader, follower } = cluster;
    await put(cluster, follower, 80, large);
    vi.spyOn(must(leader.device), "read").mockReturnValue(Promise.withResolvers<void>().promise);
    const request = DeleteRangeRequest.create({ key: utf8("key 0"), prevKv: true });
    follower.process?.run(() => {
      void follower.node?.propose("deleteRange", DeleteRangeRequest.encode(request));
    });
    await cluster.run(2_000);
    expect(cluster.leader).not.toBe(leader);
    await cluster.run(4_000);
    expect(said(cluster, "the disk hangs")).toBe(1);
  });
});

describe("a leader stays", () => {
  test.for([150, 400, 1_500])("when all logs take %i ms for a write", async (writeMs) => {
    const cluster = await VirtualCluster.start(3);
    const term = cluster.leader.status()?.term;
    cluster.world.members.forEach((member) => slowDown(member, writeMs));
    const outcomes = await put(cluster, cluster.follower, 300);
    await cluster.run(7_000);
    expect(outcomes).toEqual(Array(300).fill("put"));
    expect(cluster.leader.status()?.term).toBe(term);
  });

  test("when a write of its log is slow now and then", async () => {
    const cluster = await VirtualCluster.start(3);
    const { leader, follower } = cluster;
    for (let round = 0; round < 10; round++) {
      slowDown(leader, 700);
      await put(cluster, follower, 1);
      slowDown(leader, 1);
      await put(cluster, follower, 20);
    }
    expect(said(cluster, "handing leadership over")).toBe(0);
  });

  test("when the checkpoints of all hang", async () => {
    const cluster = await VirtualCluster.start(3);
    cluster.world.members.forEach(hangCheckpoints);
    await put(cluster, cluster.follower, 100, large);
    expect(said(cluster, "handing leadership over")).toBe(0);
  });

  test("when the checkpoints of all are slow, and end at different times", async () => {
    const cluster = await VirtualCluster.start(3);
    cluster.world.members.forEach((member, at) => {
      slowCheckpoints(member, member === cluster.leader ? 2_400 : 1_300 + 300 * at);
    });
    await put(cluster, cluster.follower, 100, { value: new Uint8Array(mebibyte / 32) });
    await put(cluster, cluster.follower, 20, large);
    await cluster.run(10_000);
    expect(said(cluster, "handing leadership over")).toBe(0);
  });

  test("in the end, when all have slow checkpoints in turn", async () => {
    const cluster = await VirtualCluster.start(3);
    for (const member of cluster.world.members) {
      let untilMs = 0;
      delayCheckpoints(member, () => {
        const { nowMs } = cluster.world.scheduler;
        const isSlow = member.status()?.isLeader === true && nowMs > untilMs + 1_000;
        untilMs = isSlow ? nowMs + 2_500 : untilMs;
        return new Promise((resolve) => member.process?.after(isSlow ? 2_500 : 0, resolve));
      });
    }
    await put(cluster, cluster.follower, 300, large);
    expect(said(cluster, "cannot be applied in time")).toBeGreaterThan(0);
    expect(said(cluster, "cannot be applied in time")).toBeLessThanOrEqual(3);
  });
});

test.for([
  [1_200, 1_200],
  [1, 2_500],
])("members whose votes take %i and %i ms to write elect a leader", async (writeMs) => {
  const cluster = await VirtualCluster.start(3);
  const { leader, world } = cluster;
  const others = world.members.filter((each) => each !== leader);
  others.forEach((member, at) => slowDown(member, must(writeMs[at])));
  world.kill(leader, false);
  await cluster.run(30_000);
  const outcomes = await put(cluster, cluster.leader, 1);
  await cluster.run(7_000);
  expect(outcomes).toEqual(["put"]);
});

describe("a member is stalled", () => {
  const stalledOf = ({ world }: VirtualCluster): SimMember[] =>
    world.members.filter(({ node }) => node?.isStalled);

  test.each(["leader", "follower"] as const)(
    "if its log hangs as %s, on a single write",
    async (role) => {
      const cluster = await VirtualCluster.start(3);
      const member = cluster[role];
      slowDown(member, 1e9);
      await put(cluster, cluster.leader, 1);
      await cluster.run(4_000);
      expect(stalledOf(cluster).length).toBe(0);
      await cluster.run(2_000);
      expect(stalledOf(cluster).map(({ id }) => id)).toEqual([member.id]);
    },
  );

  test("only while a hanging checkpoint keeps it from applying", async () => {
    const cluster = await VirtualCluster.start(3);
    const { leader, follower } = cluster;
    const release = hangCheckpoints(follower);
    await put(cluster, leader, 80);
    expect([said(cluster, "the disk hangs"), follower.node?.isStalled]).toEqual([1, false]);
    await put(cluster, leader, 30, large);
    expect(follower.node?.isStalled).toBe(true);
    release();
    await cluster.run(200);
    expect(follower.node?.isStalled).toBe(false);
  });

  test("if removing old segments of its log hangs, which holds up checkpoints", async () => {
    const cluster = await VirtualCluster.start(3, { snapshotCount: 5 });
    vi.spyOn(VirtualWal.prototype, "markSnapshot").mockReturnValueOnce(
      Promise.withResolvers<void>().promise,
    );
    await put(cluster, cluster.follower, 80, large);
    expect([said(cluster, "the disk hangs"), stalledOf(cluster).length]).toEqual([1, 1]);
  });

  test("not if all logs hang", async () => {
    const cluster = await VirtualCluster.start(3);
    cluster.world.members.forEach((member) => slowDown(member, 1e9));
    await put(cluster, cluster.leader, 80);
    expect([said(cluster, "the disk hangs"), stalledOf(cluster).length]).toEqual([3, 0]);
  });
});

test("snapshots that keep failing are sent ever more rarely, until one is taken", async () => {
  const cluster = await VirtualCluster.start(3, { snapshotCount: 5, catchUpEntries: 0 });
  const { leader, follower, world } = cluster;
  world.kill(follower, false);
  await put(cluster, leader, 20);
  vi.spyOn(LaggingMembers.prototype, "read").mockReturnValue(undefined);
  let fail = (): void => undefined;
  const receive = vi.spyOn(SnapshotExchange.prototype, "receive").mockImplementation(
    () =>
      new Promise((_, reject) => {
        fail = () => reject(new PeerError("failed", "ENOSPC"));
      }),
  );
  world.start(follower);
  for (let second = 0; second < 60; second++) {
    await cluster.run(1_000);
    follower.process?.run(fail);
  }
  expect(receive.mock.calls.length).toBeGreaterThan(3);
  expect(receive.mock.calls.length).toBeLessThan(20);
  receive.mockRestore();
  await cluster.run(20_000);
  expect(said(cluster, "installed a received snapshot")).toBe(1);
});
