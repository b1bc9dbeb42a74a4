// A member that has lost its disk has forgotten what it acknowledged. Its vote must not elect a
// leader that lacks it.

import { expect, test } from "vitest";
import type { SimMember } from "../../sim/member.ts";
import { VirtualCluster, electionTimeoutMs } from "../virtual-cluster.ts";

interface Scene {
  readonly cluster: VirtualCluster;
  /** Has the write. */
  readonly leader: SimMember;
  /** Was away when the write was made. */
  readonly away: SimMember;
  /** Acknowledged the write. */
  readonly witness: SimMember;
  readonly revision: number;
}

/** Three members, of which two have an acknowledged write; then all are down. */
async function writeToTwo(): Promise<Scene> {
  const cluster = await VirtualCluster.start(3);
  const { leader, world } = cluster;
  const [away, witness] = world.members.filter((member) => member !== leader) as [
    SimMember,
    SimMember,
  ];
  world.kill(away, false);
  let outcome = "";
  cluster.put(leader, "k", (answer) => {
    outcome = answer;
  });
  await cluster.run(electionTimeoutMs);
  expect(outcome).toBe("put");
  const revision = leader.status()?.revision ?? 0;
  world.kill(leader, false);
  world.kill(witness, false);
  return { cluster, leader, away, witness, revision };
}

async function expectWriteKept({ cluster, leader, away, revision }: Scene): Promise<void> {
  const { world } = cluster;
  world.start(leader);
  await cluster.run(5 * electionTimeoutMs);
  expect(world.members.filter((member) => member.status()?.isLeader)).toHaveLength(1);
  for (const member of [leader, away]) {
    expect(member.status()?.revision).toBe(revision);
  }
}

test.each(["first", "last"])(
  "an emptied member that starts %s counts for nothing",
  async (order) => {
    const scene = await writeToTwo();
    const { cluster, away, witness } = scene;
    const { world } = cluster;
    world.replaceDisk(witness, world.emptyDisk(witness));
    for (const member of order === "first" ? [witness, away] : [away, witness]) {
      world.start(member);
      await cluster.run(electionTimeoutMs);
    }
    await cluster.run(5 * electionTimeoutMs);
    expect(witness.isLost).toBe(true);
    expect(away.status()?.isLeader).toBe(false);
    await expectWriteKept(scene);
  },
);

test.each([
  ["the leader, to which it acknowledged more", 60_000],
  ["a follower, to which it had told how far it was", 1_000],
])(
  "a member with an older copy of its disk is refused by %s",
  async (_who, introductionIntervalMs) => {
    const cluster = await VirtualCluster.start(3, { introductionIntervalMs });
    const { leader, world } = cluster;
    const [witness, other] = world.members.filter((member) => member !== leader) as [
      SimMember,
      SimMember,
    ];
    // Made while the member ran, so that the count of its starts does not give it away.
    const copy = witness.disk.copy();
    cluster.put(leader, "k", () => {});
    await cluster.run(3_000);
    const revision = leader.status()?.revision ?? 0;
    world.kill(introductionIntervalMs === 60_000 ? other : leader, false);
    world.kill(witness, false);
    world.replaceDisk(witness, copy);
    world.start(witness);
    await cluster.run(5 * electionTimeoutMs);
    expect(witness.isLost).toBe(true);
    for (const member of [leader, other]) {
      world.start(member);
    }
    await expectWriteKept({ cluster, leader, away: other, witness, revision });
  },
);
