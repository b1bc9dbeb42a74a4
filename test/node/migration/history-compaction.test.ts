// The leader compacts the data store of release 0.2 on its own, as no client requests it.

import { expect, it } from "vitest";
import { system } from "../../../src/base/index.ts";
import type { MigratingStore } from "../../../src/state/apply/index.ts";
import { RedisCluster } from "../../protocols/redis/support/redis-cluster.ts";

it.each([1_000, 15_000, 29_000])(
  "compacts every 30 seconds, also if the last write came after %i ms",
  async (writeMs) => {
    const redis = await RedisCluster.start(1, { olderMembers: 1 });
    const { cluster } = redis;
    const { leader } = cluster;
    const check = (data: unknown): boolean =>
      (data as MigratingStore).history?.compactedRevision === (data as MigratingStore).revision;
    const isCompacted = () => leader.node?.dataReads.read(system, [], false, check, true);
    await redis.run(leader, "SET key old");
    for (let waitedMs = 0; isCompacted() !== true; waitedMs += 100) {
      expect(waitedMs).toBeLessThan(31_000);
      await cluster.run(100);
    }
    await cluster.run(writeMs);
    await redis.run(leader, "SET key new");
    await cluster.run(29_500 - writeMs);
    expect(isCompacted()).toBe(false);
    await cluster.run(1_000);
    expect(isCompacted()).toBe(true);
  },
);
