// Expiry in a simulated cluster that is seldom written to, under random faults. The simulator's own
// clients are always busy, and each of their writes sets the members' clocks right.

import { beforeAll, describe, expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { memberFaults } from "../../../node/member-faults.ts";
import { pick } from "../../../sim/options.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { RedisCluster } from "../support/redis-cluster.ts";

const lifeMs = 1e9;
const drift = 100e-6;
const electionMs = 8_000;

describe.each([3, 3, 3, 5].map((count, at) => [count, chosenSeed() + at]))(
  "among %i members, one of which fails at a time (seed %i)",
  (count, seed) => {
    const rng = new SeededRng(seed);
    const options = { seed, redis: true, snapshotCount: 5, catchUpEntries: pick(rng, [2, 100]) };
    let redis: RedisCluster;

    beforeAll(async () => {
      redis = await RedisCluster.start(count, options);
      const { cluster } = redis;
      const { world } = cluster;
      for (const member of world.members) {
        world.kill(member, false);
        member.clockFault = { wallOffsetMs: 0, rate: 1 + pick(rng, [-drift, drift]) };
        world.start(member);
        await cluster.run(electionMs);
      }
    });

    it.each(Array.from({ length: 12 }, (_, at) => at))(
      "a key expires on time: round %i",
      async () => {
        const { cluster } = redis;
        const { world } = cluster;
        const member = pick(rng, world.members);
        const heal = pick(rng, memberFaults)(cluster, member);
        await cluster.run(pick(rng, [electionMs, 60_000]));
        const { leader } = cluster;
        const sentMs = world.scheduler.nowMs;
        await redis.run(leader, `SET key 1 PX ${lifeMs}`);
        const setMs = world.scheduler.nowMs;
        await cluster.run(pick(rng, [0, 300, 10_000]));
        heal();
        await cluster.run(pick(rng, [0, 5, 100, 2_500]));
        const healLeader = pick(rng, memberFaults)(cluster, leader);
        await cluster.run(electionMs);
        const askedMs = world.scheduler.nowMs;
        const usedMs = lifeMs - Number((await redis.run(cluster.leader, "PTTL key"))[0]);
        // Whole milliseconds are stored and answered.
        expect(usedMs).toBeLessThan((world.scheduler.nowMs - sentMs) * (1 + drift) + 2);
        expect(usedMs).toBeGreaterThan((askedMs - setMs) * (1 - drift) - 10);
        healLeader();
        await cluster.run(electionMs);
      },
    );
  },
);
