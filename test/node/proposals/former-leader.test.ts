// A write that a leader took while the others were electing the next one.

import { expect, test } from "vitest";
import { must, system, utf8 } from "../../../src/base/index.ts";
import { healthyLink, type LinkFault } from "../../sim/devices/network.ts";
import type { SimMember } from "../../sim/member.ts";
import { electionTimeoutMs, VirtualCluster } from "../virtual-cluster.ts";

function setLinks({ world }: VirtualCluster, member: SimMember, fault: LinkFault): void {
  for (const other of world.members.filter((each) => each !== member)) {
    world.network.setFault(member.id, other.id, fault);
    world.network.setFault(other.id, member.id, fault);
  }
}

/** How often the key was written, as the newest leader knows it. */
async function versionOf(cluster: VirtualCluster, key: string): Promise<number> {
  let version: number | undefined;
  const { leader } = cluster;
  leader.process?.run(() => {
    const node = must(leader.node, "it runs");
    const read = node.read(system, true, ({ store }) => store.meta(utf8(key))?.version ?? 0);
    void Promise.resolve(read).then((found) => {
      version = found;
    });
  });
  await cluster.run(electionTimeoutMs);
  return must(version, "the leader answers");
}

test("its client is soon answered, and the command takes effect once", async () => {
  const cluster = await VirtualCluster.start(3);
  const old = cluster.leader;
  setLinks(cluster, old, { ...healthyLink, cut: true });
  let heard: string | undefined;
  cluster.put(old, "lost", (kind) => {
    heard = kind;
  });
  await cluster.run(3 * electionTimeoutMs);
  expect(cluster.leader).not.toBe(old);
  expect(heard).toBeUndefined();
  setLinks(cluster, old, healthyLink);
  // Well before its time limit of seven seconds.
  await cluster.run(2 * electionTimeoutMs);
  expect(heard).toBe("put");
  expect(await versionOf(cluster, "lost")).toBe(1);
});

test("repeats a proposal without changing the time of its entry", async () => {
  const cluster = await VirtualCluster.start(3, { isNewCluster: true });
  const { leader, follower, world } = cluster;
  const outcomes: string[] = [];
  world.kill(follower, false);
  cluster.setCut(leader, true);
  cluster.put(leader, "key", (outcome) => outcomes.push(outcome));
  await cluster.run(4 * electionTimeoutMs);
  // Only it can win, with the longer log. The run fails if the entry differs from that on its disk.
  cluster.setCut(leader, false);
  await cluster.run(4 * electionTimeoutMs);
  expect(outcomes).toEqual(["put"]);
});
