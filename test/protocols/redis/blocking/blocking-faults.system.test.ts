// Clients that wait for elements, under random faults of simulated members.

import { beforeAll, describe, expect, it } from "vitest";
import { SeededRng } from "../../../../src/base/index.ts";
import { memberFaults } from "../../../node/member-faults.ts";
import type { VirtualCluster } from "../../../node/virtual-cluster.ts";
import type { SimMember } from "../../../sim/member.ts";
import { healthyLink } from "../../../sim/devices/network.ts";
import { pick } from "../../../sim/options.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { RedisCluster } from "../support/redis-cluster.ts";
import { elementsIn, type QueueKind, BlockingSimulation } from "./blocking-simulation.ts";

const group = "XREADGROUP GROUP g c";
const kinds: Record<string, QueueKind> = {
  lists: {
    prepare: [],
    waits: ["BLPOP K T", "BRPOP K L T", "BLMPOP T 2 K L LEFT COUNT 2", "BLMOVE K L LEFT RIGHT T"],
    pushes: ["RPUSH K E", "RPUSH K E E", "RPUSH K E;LPOP K", "EVAL redis.call('RPUSH','K','E') 0"],
    rest: "LPOP K 1000",
  },
  "lists with batches": {
    prepare: [],
    waits: [
      "BLPOP K T",
      "BLMOVEM K L LEFT RIGHT T COUNT 2 OBO",
      "BLMOVEM K L RIGHT LEFT T EXACTLY 2 BULK",
      "BLMOVEM K L LEFT LEFT T EXACTLY 3 BULK",
    ],
    pushes: ["RPUSH K E", "RPUSH K E E", "RPUSH K E E E;LPOP K", "LMOVEM K L LEFT LEFT"],
    rest: "LPOP K 1000",
  },
  "sorted sets": {
    prepare: [],
    waits: [
      "BZPOPMIN K T",
      "BZPOPMAX K L T",
      "BZMPOP T 2 K L MIN COUNT 2",
      "BZMOVE K L MAX T COUNT 2",
    ],
    pushes: ["ZADD K 1 E", "ZADD K 1 E 2 E", "ZPOPMIN K", "RENAMENX K L"],
    rest: "ZPOPMIN K 1000",
  },
  streams: {
    prepare: ["XGROUP CREATE a g 0 MKSTREAM", "XGROUP CREATE b g 0 MKSTREAM"],
    waits: [
      `${group} COUNT 1 BLOCK 0 CLAIM 86400000 STREAMS K L > >`,
      `${group} COUNT 2 BLOCK T STREAMS K >`,
      `${group} COUNT 1 BLOCK T STREAMS K L > >`,
    ],
    pushes: ["XADD K * f E", "XADD K * f E;XADD K * f E", "XADD K * f E;XADD L * f E"],
    rest: `${group} STREAMS K >`,
    staysPending: true,
  },
};
/** By one wait. */
const takenMax = 2;

/** Its commands still reach the others, and time out. */
function deafen(cluster: VirtualCluster, member: SimMember): () => void {
  const { members, network } = cluster.world;
  members.forEach(({ id }) => network.setFault(id, member.id, { ...healthyLink, cut: true }));
  return () => cluster.setCut(member, false);
}

/** Ends when the cluster has been well for long. */
async function playRound(cluster: VirtualCluster, simulation: BlockingSimulation, rng: SeededRng) {
  const heals = new Map<SimMember, () => void>();
  const faultsMax = rng.below(3);
  const toggleFault = (member: SimMember): void => {
    heals.get(member)?.();
    if (!heals.delete(member) && heals.size < faultsMax) {
      heals.set(member, pick(rng, [...memberFaults, deafen, deafen])(cluster, member));
    }
  };
  const wait = (member: SimMember): void => simulation.wait(member);
  const push = (member: SimMember): void => simulation.push(member);
  const actions = [
    wait,
    wait,
    wait,
    push,
    push,
    toggleFault,
    toggleFault,
    () => simulation.leave(),
  ];
  const pausesMs = [0, 0.3, 1, 2, ...pick(rng, [[], [50, 600, 9_000]])];
  for (let step = 0; step < 12; step++) {
    pick(rng, actions)(pick(rng, cluster.world.members));
    await cluster.run(pick(rng, pausesMs));
  }
  await cluster.run(pick(rng, [0, 20_000]));
  heals.forEach((heal) => heal());
  await cluster.run(25_000);
}

describe.for(Object.entries(kinds))("with %s", ([, kind]) => {
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const simulation = new BlockingSimulation(rng, kind);
  let redis: RedisCluster;

  beforeAll(async () => {
    const options = { seed, redis: true, snapshotCount: 5, catchUpEntries: pick(rng, [0, 100]) };
    redis = await RedisCluster.start(3, options);
    await redis.run(redis.cluster.leader, ...kind.prepare);
  });

  it.for(Array.from({ length: 30 }, (_, round) => round))(
    "gives each element to one client, and lets nobody wait beside one: round %i",
    async () => {
      const { cluster } = redis;
      await playRound(cluster, simulation, rng);
      const killed = [...simulation.waiters].filter(({ frontEnd }) => !frontEnd.process.alive);
      killed.forEach((waiter) => simulation.waiters.delete(waiter));
      for (const key of ["a", "b"]) {
        const waiters = [...simulation.waiters].filter(({ keys }) => keys.includes(key));
        const rest = elementsIn(await redis.run(cluster.leader, kind.rest.replace(/\bK\b/, key)));
        expect(waiters.some(({ takenMin }) => takenMin <= rest.length) ? rest : []).toEqual([]);
        simulation.taken.push(...rest);
      }
      const taken = new Set(simulation.taken);
      expect(taken.size).toBe(simulation.taken.length);
      const missing = simulation.acknowledged.splice(0).filter((element) => !taken.has(element));
      expect(missing.length).toBeLessThanOrEqual(
        takenMax * (simulation.takeExcuses() + killed.length),
      );
    },
  );

  it("has handed out elements in these rounds", () => {
    expect(simulation.taken.length).toBeGreaterThan(10);
  });
});
