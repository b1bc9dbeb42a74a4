// Links on which everything arrives, but late, as behind bulk data.

import { expect, test } from "vitest";
import { must, nobody, toLeaseId } from "../../../src/base/index.ts";
import type { QuorateNode } from "../../../src/node/index.ts";
import { LeaseGrantRequest } from "../../../src/wire/index.ts";
import type { SimMember } from "../../sim/member.ts";
import { healthyLink } from "../../sim/devices/network.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

/** The delay builds up as a queue does, so nobody takes the leader for dead. */
async function congested(delayMsMax: number): Promise<VirtualCluster> {
  const cluster = await VirtualCluster.start(3);
  const { leader, world } = cluster;
  for (let delayMs = 100; delayMs <= delayMsMax; delayMs += 100) {
    world.members.forEach(({ id }) =>
      world.network.setFault(leader.id, id, { ...healthyLink, delayMs }),
    );
    await cluster.run(300);
  }
  return cluster;
}

/** Its result, or the code of its error. */
async function outcomeOf(
  cluster: VirtualCluster,
  member: SimMember,
  call: (node: QuorateNode) => unknown,
): Promise<unknown> {
  const outcomes: unknown[] = [];
  member.process?.run(() => {
    Promise.resolve(call(must(member.node))).then(
      (result) => outcomes.push(result),
      ({ code }: { readonly code: string }) => outcomes.push(code),
    );
  });
  while (outcomes.length === 0) {
    await cluster.run(10);
  }
  return outcomes[0];
}

test.for(["leader", "follower"] as const)("a %s answers linearizable reads", async (role) => {
  const cluster = await congested(2_000);
  const read = (node: QuorateNode): unknown => node.read(nobody, true, () => "read");
  expect(await outcomeOf(cluster, cluster[role], read)).toBe("read");
});

test.for([
  [4_500, 5],
  [5_500, 0],
] as const)(
  "a renewal %i ms into a lease of 5 s gives %i s, however long it takes",
  async ([afterMs, ttl]) => {
    const cluster = await congested(1_000);
    const { leader } = cluster;
    const id = toLeaseId(7n);
    const grant = LeaseGrantRequest.encode({ id, ttl: 5 });
    await outcomeOf(cluster, leader, (node) => node.propose("leaseGrant", grant));
    await cluster.run(afterMs);
    expect(await outcomeOf(cluster, leader, (node) => node.leases.keepAlive(id))).toBe(ttl);
  },
);
