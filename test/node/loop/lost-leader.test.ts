// Calls that a follower forwards while the leader dies or is removed. The next leader's log knows
// what became of them, so the client is told.

import { expect, test } from "vitest";
import { must, system, toLeaseId, utf8 } from "../../../src/base/index.ts";
import type { QuorateNode } from "../../../src/node/index.ts";
import { LeaseGrantRequest, PutRequest } from "../../../src/wire/index.ts";
import type { SimMember } from "../../sim/member.ts";
import { VirtualCluster, electionTimeoutMs } from "../virtual-cluster.ts";

/**
 * Calls `member` and gives what came of it, or the error's code, once simulated time has passed.
 */
async function call<T>(
  cluster: VirtualCluster,
  member: SimMember,
  make: (node: QuorateNode) => T | Promise<T>,
): Promise<() => T | string | undefined> {
  let outcome: T | string | undefined;
  member.process?.run(() => {
    Promise.resolve(make(must(member.node, "it runs"))).then(
      (result) => {
        outcome = result;
      },
      (error: { readonly code: string }) => {
        outcome = error.code;
      },
    );
  });
  await cluster.run(0);
  return () => outcome;
}

test("a leader that dies at any moment of a forwarded call leaves no outcome open", async () => {
  const cluster = await VirtualCluster.start(3);
  const { world } = cluster;
  const lease = toLeaseId(7n);
  const grant = LeaseGrantRequest.encode(LeaseGrantRequest.create({ id: lease, ttl: 600 }));
  await call(cluster, cluster.leader, (node) => node.propose("leaseGrant", grant));
  await cluster.run(electionTimeoutMs);
  // A message takes half a millisecond, and a change of the members some five of them.
  for (let lifeMs = 0; lifeMs < 5; lifeMs += 0.7) {
    const { leader, follower } = cluster;
    const updated = must(
      world.members.find((member) => member !== leader && member !== follower),
      "there are three",
    );
    const urls = [`http://after-${Math.round(lifeMs * 10)}:2380`];
    const key = utf8(`after ${lifeMs}`);
    const put = PutRequest.encode(PutRequest.create({ key, value: key }));
    const calls = {
      update: await call(cluster, follower, (node) =>
        node.members.update(updated.id, urls).then(() => "done"),
      ),
      renewal: await call(cluster, follower, (node) => node.leases.keepAlive(lease)),
      remaining: await call(cluster, follower, (node) =>
        node.leases
          .timeToLive(system, lease, false)
          .then(({ grantedTtlSeconds }) => grantedTtlSeconds),
      ),
      read: await call(cluster, follower, (node) => node.read(system, true, () => "read")),
      put: await call(cluster, follower, (node) =>
        node.propose("put", put).then(({ kind }) => kind),
      ),
    };
    await cluster.run(lifeMs);
    world.kill(leader, false);
    await cluster.run(4 * electionTimeoutMs);
    const where = `the leader died after ${lifeMs} ms`;
    expect(calls.update(), where).toBe("done");
    expect(calls.renewal(), where).toBe(600);
    expect(calls.remaining(), where).toBe(600);
    expect(calls.read(), where).toBe("read");
    expect(calls.put(), where).toBe("put");
    const state = await call(cluster, follower, (node) =>
      node.read(system, true, (now) => ({
        urls: now.members().find(({ id }) => id === updated.id)?.peerUrls,
        version: now.store.meta(key)?.version,
      })),
    );
    await cluster.run(100);
    expect(state(), where).toEqual({ urls, version: 1 });
    world.start(leader);
    await cluster.run(electionTimeoutMs);
  }
});

test("whoever is removed, and whoever is asked for it, the answer is that it is done", async () => {
  const cluster = await VirtualCluster.start(5);
  const remove = async (asked: SimMember, removed: SimMember): Promise<void> => {
    const outcome = await call(cluster, asked, (node) =>
      node.members.remove(removed.id).then(() => "done"),
    );
    await cluster.run(2 * electionTimeoutMs);
    expect(outcome()).toBe("done");
    await cluster.run(10 * electionTimeoutMs);
    expect(removed.isRemoved).toBe(true);
  };
  const follower = (): SimMember =>
    must(
      cluster.world.members.find((member) => member.isUp && member !== cluster.leader),
      "two are left",
    );
  await remove(follower(), cluster.leader);
  await remove(follower(), cluster.leader);
  await remove(follower(), follower());
  await remove(cluster.leader, cluster.leader);
});

test.each([2, 3, 5])(
  "has a successor at once when the leader of %d is removed",
  async (members) => {
    const cluster = await VirtualCluster.start(members, { leaseReads: true });
    const { leader, follower } = cluster;
    leader.process?.run(() => void leader.node?.members.remove(leader.id));
    await cluster.run(electionTimeoutMs / 4);
    const outcomes: string[] = [];
    cluster.put(follower, "k", (outcome) => outcomes.push(outcome));
    await cluster.run(electionTimeoutMs / 4);
    expect(outcomes).toEqual(["put"]);
    expect(cluster.leader).not.toBe(leader);
  },
);
