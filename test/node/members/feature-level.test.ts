// Members of different versions agree on what they may use.

import { expect, it } from "vitest";
import { type SimMember } from "../../sim/member.ts";
import { VirtualCluster } from "../virtual-cluster.ts";
import { system } from "../../../src/base/index.ts";

/** Asks `member` for something that needs a feature level; what came of it. */
async function useDataStore(cluster: VirtualCluster, member: SimMember): Promise<string> {
  let outcome = "no answer";
  member.process?.run(() => {
    member.node?.dataQuota.changeSettings(system, {}).then(
      (result) => {
        outcome = result.kind;
      },
      (error: { readonly code: string }) => {
        outcome = error.code;
      },
    );
  });
  await cluster.run(2_000);
  return outcome;
}

const levelsOf = ({ world }: VirtualCluster): (number | undefined)[] =>
  world.members.map((member) => member.featureLevel);

it("keeps the level down while a member runs an older version", async () => {
  const cluster = await VirtualCluster.start(3, { olderMembers: 1 });
  const [older] = cluster.world.members as [SimMember];
  for (const member of cluster.world.members) {
    expect(await useDataStore(cluster, member)).toBe("dataSettings");
  }
  expect(levelsOf(cluster)).toEqual([31, 31, 31]);

  // With its third start it is upgraded.
  for (let start = 2; start <= 3; start++) {
    cluster.world.kill(older, false);
    cluster.world.start(older);
    await cluster.run(5_000);
  }
  expect(levelsOf(cluster)).toEqual([31, 31, 31]);
  // The virtual network introduces members with their first message: the leader has met them all.
  expect(await useDataStore(cluster, cluster.leader)).toBe("dataSettings");
  expect(levelsOf(cluster)).toEqual([32, 32, 32]);
});

it("uses a level that rose while it was away, though another member is down", async () => {
  const cluster = await VirtualCluster.start(5);
  const { leader, world } = cluster;
  const [away, down] = world.members.filter((each) => each !== leader) as [SimMember, SimMember];
  world.kill(away, false);
  expect(await useDataStore(cluster, leader)).toBe("dataSettings");
  world.kill(down, false);
  world.start(away);
  while (away.node === undefined) {
    await cluster.run(1);
  }
  expect(away.featureLevel).toBe(0);
  expect(await useDataStore(cluster, away)).toBe("dataSettings");
});
