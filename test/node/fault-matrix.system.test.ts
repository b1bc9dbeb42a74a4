// What is promised under single faults, each on its own: simulated time and a fixed seed, so that a
// promise that is broken is broken every time.

import { expect, test } from "vitest";
import { applyBacklogEntriesMax, must, utf8 } from "../../src/base/index.ts";
import { PutRequest } from "../../src/wire/index.ts";
import type { SimMember } from "../sim/member.ts";
import { healthyLink } from "../sim/devices/network.ts";
import { VirtualCluster, electionTimeoutMs } from "./virtual-cluster.ts";

const writersPerMember = 4;

/** Writes through every member without end; gives the times of the acknowledgements so far. */
function writeOnAll(cluster: VirtualCluster): readonly number[] {
  const { members, scheduler } = cluster.world;
  const acknowledgedMs: number[] = [];
  const write = (member: SimMember): void =>
    cluster.put(member, member.name, (outcome) => {
      if (outcome === "put") {
        acknowledgedMs.push(scheduler.nowMs);
      }
      scheduler.after(10, () => write(member));
    });
  for (const member of members) {
    for (let i = 0; i < writersPerMember; i++) {
      write(member);
    }
  }
  return acknowledgedMs;
}

/** Lets `forMs` pass; the longest time in it without an acknowledged write. */
async function longestGapMs(
  cluster: VirtualCluster,
  acknowledgedMs: readonly number[],
  forMs: number,
): Promise<number> {
  const { scheduler } = cluster.world;
  const fromMs = scheduler.nowMs;
  const before = acknowledgedMs.length;
  await cluster.run(forMs);
  const times = [fromMs, ...acknowledgedMs.slice(before), scheduler.nowMs];
  return Math.max(...times.slice(1).map((ms, i) => ms - (times[i] ?? ms)));
}

test("writes go on while 30% of all messages are lost, also when the leader dies", async () => {
  const cluster = await VirtualCluster.start(3);
  const { members, network } = cluster.world;
  for (const { id: from } of members) {
    for (const { id: to } of members) {
      network.setFault(from, to, { ...healthyLink, loss: 0.3 });
    }
  }
  const acknowledgedMs = writeOnAll(cluster);
  expect(await longestGapMs(cluster, acknowledgedMs, 20_000)).toBeLessThan(4 * electionTimeoutMs);
  cluster.world.kill(cluster.leader, false);
  expect(await longestGapMs(cluster, acknowledgedMs, 20_000)).toBeLessThan(10 * electionTimeoutMs);
});

test("a leader whose log is not written within an election timeout hands over", async () => {
  const cluster = await VirtualCluster.start(3);
  const slow = cluster.leader;
  const acknowledgedMs = writeOnAll(cluster);
  await cluster.run(100);
  must(slow.device, "it runs").speed = { fromMs: 60_000, toMs: 60_000 };
  // The others are a quorum without its disk: nobody waits.
  const gapMs = await longestGapMs(cluster, acknowledgedMs, 2 * electionTimeoutMs);
  expect(cluster.leader).not.toBe(slow);
  expect(slow.status()?.leader).toBe(cluster.leader.id);
  expect(gapMs).toBeLessThan(100);
});

test("a leader that is told to stop keeps writes waiting for 100 ms at most", async () => {
  const cluster = await VirtualCluster.start(3);
  const stopping = cluster.leader;
  const acknowledgedMs = writeOnAll(cluster);
  await cluster.run(100);
  stopping.process?.run(() => void stopping.node?.stop());
  expect(await longestGapMs(cluster, acknowledgedMs, electionTimeoutMs)).toBeLessThan(100);
  expect(cluster.leader).not.toBe(stopping);
});

test("writes are refused while too many are committed and not applied, and then taken again", async () => {
  const keys = 500;
  // Small records and little memory: a write has to read first what it changes.
  const cluster = await VirtualCluster.start(1, {
    memoryBudgetBytes: 2_000,
    pageSizeBytesMax: 256,
    blockSizeBytesTarget: 256,
    redoSizeBytesMax: 1_000,
  });
  const { leader, world } = cluster;
  const outcomes: string[] = [];
  const put = (count: number): void => {
    for (let i = 0; i < count; i++) {
      cluster.put(leader, `key/${i % keys}`, (outcome) => outcomes.push(outcome));
    }
  };
  put(keys);
  await cluster.run(1_000);
  world.kill(leader, false);
  world.start(leader);
  await cluster.run(3 * electionTimeoutMs);
  expect(outcomes.splice(0)).toEqual(Array(keys).fill("put"));

  const device = must(leader.device, "it runs");
  const read = device.read.bind(device);
  let letGo = (): void => {};
  const held = new Promise<void>((resolve) => {
    letGo = resolve;
  });
  device.read = () => held;
  put(applyBacklogEntriesMax + 1);
  await cluster.run(1_000);
  expect(outcomes).toEqual([]);
  put(1);
  await cluster.run(100);
  expect(outcomes.splice(0)).toEqual(["tooManyRequests"]);

  device.read = read;
  letGo();
  await cluster.run(1_000);
  put(1);
  await cluster.run(100);
  expect(outcomes).toEqual(Array(applyBacklogEntriesMax + 2).fill("put"));
});

test("forwarded writes beyond the capacity of the leader are taken when resent", async () => {
  const cluster = await VirtualCluster.start(3, { segmentBytes: 8 * 1024 * 1024 });
  const { world } = cluster;
  const large = putOf(1_000_000);
  const outcomes: string[] = [];
  for (const { process, node } of world.members) {
    process?.run(() => {
      for (let i = 0; i < 30; i++) {
        void node?.propose("put", large).then(({ kind }) => outcomes.push(kind));
      }
    });
  }
  await cluster.run(3_000);
  expect(outcomes).toEqual(Array(90).fill("put"));
});

function putOf(valueBytes: number): Uint8Array {
  const value = new Uint8Array(valueBytes);
  return PutRequest.encode(PutRequest.create({ key: utf8("key"), value }));
}
