// Members move the data of release 0.2 into the record store while they serve, each by itself.

import { expect, it, vi } from "vitest";
import { system } from "../../../src/base/index.ts";
import { MigratingStore } from "../../../src/state/apply/index.ts";
import { isDataRecord } from "../../../src/state/mvcc/index.ts";
import { RedisCluster } from "../../protocols/redis/support/redis-cluster.ts";
import type { SimMember } from "../../sim/member.ts";

const keys = Array.from({ length: 300 }, (_, at) => `key:${at}`);

function dataOf({ node }: SimMember): MigratingStore {
  return node?.dataReads.read(system, [], false, (data) => data, true) as MigratingStore;
}

function hasOldRecords({ disk }: SimMember): boolean {
  return disk.stateRows.values().some(({ key }) => isDataRecord(key));
}

/** All members are upgraded, and the next write raises the level. */
async function upgraded(): Promise<RedisCluster> {
  const redis = await RedisCluster.start(3, { olderMembers: 1, stepKeysMax: 2 });
  const { cluster } = redis;
  await redis.run(cluster.leader, ...keys.map((key) => `SET ${key} old EX 9999`));
  await redis.run(cluster.leader, `RPUSH list ${keys.join(" ")}`);
  const [older] = cluster.world.members as [SimMember];
  for (let start = 2; start <= 3; start++) {
    cluster.world.kill(older, false);
    cluster.world.start(older);
    await cluster.run(5_000);
  }
  expect(cluster.world.members.map(hasOldRecords)).toEqual([true, true, true]);
  return redis;
}

async function expectMigrated(redis: RedisCluster, firstValue: string | null): Promise<void> {
  await redis.cluster.run(20_000);
  const { members } = redis.cluster.world;
  for (const member of members) {
    expect([dataOf(member).history, hasOldRecords(member)]).toEqual([undefined, false]);
    const replies = await redis.run(member, `MGET ${keys.join(" ")}`, "LINDEX list 200");
    expect(replies).toEqual([[firstValue, ...keys.slice(1).map(() => "old")], "key:200"]);
  }
  const { revision } = dataOf(redis.cluster.leader);
  const digests = new Set(members.map((member) => dataOf(member).records.digestAt(revision)));
  expect([...digests]).toEqual([expect.any(Number)]);
}

it("waits on a member whose disk is nearly full, which serves meanwhile", async () => {
  const redis = await upgraded();
  const { leader, follower } = redis.cluster;
  follower.disk.freeBytes = 100 * 2 ** 20;
  await redis.run(leader, "SET key:0 new");
  await redis.cluster.run(10_000);
  expect([dataOf(leader).isCopying, dataOf(follower).isCopying]).toEqual([false, true]);
  expect(dataOf(follower).records.recordCount).toBe(0);
  expect(await redis.run(follower, "GET key:0", "DEL key:0")).toEqual(["new", 1]);
  follower.disk.freeBytes = undefined;
  await expectMigrated(redis, null);
});

it("goes on where it stood after a kill, with the writes since", async () => {
  const redis = await upgraded();
  const { cluster } = redis;
  const { leader, follower } = cluster;
  // oxlint-disable-next-line typescript/unbound-method -- it is called on the instance below
  const { copyStep } = MigratingStore.prototype;
  using halfway = vi.spyOn(MigratingStore.prototype, "copyStep");
  halfway.mockImplementation(function (this: MigratingStore) {
    // The records of all keys come first.
    return this.records.recordCount < keys.length + 50 && copyStep.call(this);
  });
  await redis.run(leader, "SET key:0 first");
  await cluster.run(10_000);
  await redis.run(leader, "SET key:0 second");
  cluster.world.kill(follower, false);
  halfway.mockImplementation(() => false);
  cluster.world.start(follower);
  await cluster.run(5_000);
  expect(dataOf(follower).isCopying).toBe(true);
  expect(dataOf(follower).records.recordCount).toBeGreaterThan(keys.length);
  cluster.world.kill(follower, true);
  cluster.world.start(follower);
  halfway.mockRestore();
  await expectMigrated(redis, "second");
});

it("lets a long read of the old store end before it deletes that", async () => {
  const redis = await upgraded();
  const { leader } = redis.cluster;
  const pinned = dataOf(leader).pin();
  await redis.run(leader, "SET key:0 new");
  await redis.cluster.run(10_000);
  expect([dataOf(leader).history, hasOldRecords(leader)]).toEqual([undefined, true]);
  pinned.release();
  await expectMigrated(redis, "new");
});
