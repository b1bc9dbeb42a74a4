// A lease does not end for time in which its renewal could not be taken, but one that nobody renews
// ends under any load.

import { expect, test, vi } from "vitest";
import { busyMsMax, type LeaseId, toLeaseId } from "../../../src/base/index.ts";
import type { QuorateNode } from "../../../src/node/index.ts";
import { ReadIndex } from "../../../src/node/reads/read-index.ts";
import { LeaseGrantRequest } from "../../../src/wire/index.ts";
import type { SimMember } from "../../sim/member.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

const [renewed, abandoned] = [toLeaseId(1n), toLeaseId(2n)];

async function clusterWithLeases(size: number): Promise<VirtualCluster> {
  const cluster = await VirtualCluster.start(size);
  for (const id of [renewed, abandoned]) {
    const request = LeaseGrantRequest.encode(LeaseGrantRequest.create({ id, ttl: 3 }));
    void (cluster.leader.node as QuorateNode).propose("leaseGrant", request);
  }
  await cluster.run(400);
  return cluster;
}

/** The answers, as they come. */
function renew(member: SimMember, answers: unknown[] = []): unknown[] {
  member.process?.run(() => {
    (member.node as QuorateNode).leases.keepAlive(renewed).then(
      (ttl) => answers.push(ttl),
      (error: unknown) => answers.push(error),
    );
  });
  return answers;
}

function liveLeases({ world }: VirtualCluster): LeaseId[] {
  const { leases } = world.ledger.model;
  return [renewed, abandoned].filter((id) => leases.has(id));
}

async function stall(cluster: VirtualCluster, forMs: number, meanwhile: () => void): Promise<void> {
  cluster.world.members.forEach(({ process }) => process?.pause());
  // Behind the timers, as in Node.js.
  await cluster.run(forMs - 1);
  meanwhile();
  await cluster.run(1);
  cluster.world.members.forEach(({ process }) => process?.resume());
}

async function keepBusy(cluster: VirtualCluster, member: SimMember, forMs: number): Promise<void> {
  const { members, network } = cluster.world;
  const { leader } = cluster;
  const listeners = member === leader ? members.filter((each) => each !== leader) : [leader];
  member.process?.pause();
  for (let ms = 0; ms < forMs; ms += 100) {
    await cluster.run(100);
    for (const { id } of listeners) {
      network.carry(member.id, id, (handlers) => handlers.onBusy(member.id));
    }
  }
}

test.each([1, 3])("a stall of %i members does not count, and the time after it does", async (n) => {
  const cluster = await clusterWithLeases(n);
  await stall(cluster, 10_000, () => undefined);
  await cluster.run(1_500);
  const answers = renew(cluster.leader);
  await cluster.run(2_000);
  expect(answers).toEqual([3]);
  expect(liveLeases(cluster)).toEqual([renewed]);
});

test("a renewal that came in a stall is taken, however little time was left", async () => {
  const cluster = await clusterWithLeases(1);
  const answers = renew(cluster.leader);
  await cluster.run(2_950);
  await stall(cluster, 5_000, () => renew(cluster.leader, answers));
  await cluster.run(1_000);
  expect(answers).toEqual([3, 3]);
});

test("under a steady stream of long commands only the lease that nobody renews ends", async () => {
  const cluster = await clusterWithLeases(3);
  const { follower } = cluster;
  for (let command = 0; command < 25; command++) {
    await stall(cluster, 1_000, () => renew(follower));
    await cluster.run(5);
  }
  expect(liveLeases(cluster)).toEqual([renewed]);
});

test("a lease waits for a renewal that lies in a busy follower", async () => {
  const cluster = await clusterWithLeases(3);
  const { follower } = cluster;
  await keepBusy(cluster, follower, 500);
  const answers = renew(follower);
  await keepBusy(cluster, follower, 60_000);
  follower.process?.resume();
  await cluster.run(2_500);
  expect(answers).toEqual([3]);
  expect(liveLeases(cluster)).toEqual([renewed]);
});

test("a follower that is always busy holds up no lease for good, a dead one not at all", async () => {
  const busy = await clusterWithLeases(3);
  await keepBusy(busy, busy.follower, 3 * busyMsMax);
  expect(liveLeases(busy)).toEqual([]);
  const dead = await clusterWithLeases(3);
  dead.world.kill(dead.follower, false);
  await dead.run(3_500);
  expect(liveLeases(dead)).toEqual([]);
});

test("a leader whose only follower is busy keeps its place, and the renewals that wait", async () => {
  const cluster = await clusterWithLeases(2);
  const { leader, follower } = cluster;
  const term = leader.status()?.term;
  await keepBusy(cluster, follower, 100);
  const answers = renew(leader);
  await keepBusy(cluster, follower, 5_000);
  follower.process?.resume();
  await cluster.run(500);
  expect(answers).toEqual([3]);
  expect(leader.status()).toMatchObject({ isLeader: true, term });
});

test("a lease outlasts a renewal that takes longer to be confirmed than the lease has", async () => {
  const cluster = await clusterWithLeases(3);
  const { leader } = cluster;
  // As behind a large deletion.
  using _ = vi
    .spyOn(ReadIndex.prototype, "linearize")
    .mockReturnValueOnce(new Promise((resolve) => leader.process?.after(6_000, resolve)));
  const answers = renew(leader);
  await cluster.run(7_000);
  expect(answers).toEqual([3]);
});

test("requests at a follower wait for a leader that is busy beyond their timeout", async () => {
  const cluster = await clusterWithLeases(3);
  const { leader, follower } = cluster;
  const term = leader.status()?.term;
  await keepBusy(cluster, leader, 100);
  const answers = renew(follower);
  cluster.put(follower, "key", (outcome) => answers.push(outcome));
  await keepBusy(cluster, leader, 12_000);
  leader.process?.resume();
  await cluster.run(500);
  expect(new Set(answers)).toEqual(new Set([3, "put"]));
  expect(leader.status()).toMatchObject({ isLeader: true, term });
});
