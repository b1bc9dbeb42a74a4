// Large results are stored in chunks while simulated members fail, and while the sources change.

import { expect, it, vi } from "vitest";
import { must, nobody, SeededRng } from "../../../../src/base/index.ts";
import {
  addToStagingKeyCommand,
  stagingTtlMs,
} from "../../../../src/protocols/redis/commands/keys/staging.ts";
import { createExecutor } from "../../../../src/protocols/redis/index.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { hasLeftovers, KeySpace, transientDatabase } from "../../../../src/state/keyspace/index.ts";
import { memberFaults } from "../../../node/member-faults.ts";
import type { SimMember } from "../../../sim/member.ts";
import { pick } from "../../../sim/options.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { plain, type Plain } from "../support/command-world.ts";
import { limitRecords } from "../support/lowered-records.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

/** Three parts. */
const size = 4_500;
const recordsMax = 8_500;

const script = (text: string): string => `EVAL ${text.replaceAll(" ", "\t")} 0`;

/** The scores of a member in "a" and "b" add up to 1. */
async function start(members: number): Promise<RedisCluster> {
  const redis = await RedisCluster.start(members, { memoryBudgetBytes: 64 * 1024 * 1024 });
  for (let first = 1; first < size; first += 1_500) {
    const filling = `for i = ${first}, ${first + 1_499} do redis.call('zadd', 'a', 1, i) end`;
    await redis.run(redis.cluster.leader, script(filling));
  }
  return redis;
}

/** `reply` is undefined until there is one. */
function begin(redis: RedisCluster, member: SimMember, line: string): { reply?: Plain } {
  const outcome: { reply?: Plain } = {};
  const process = must(member.process);
  process.run(() => {
    const data = createExecutor(must(member.node), redis.rng, process.clock, scriptRuntime);
    data.options.elementsAtOnceMax = 1_000;
    Promise.resolve(data.commands.run(nobody, [commandOf(line)])).then(
      ([reply]) => (outcome.reply = plain(reply ?? null)),
      () => (outcome.reply = "unknown"),
    );
  });
  return outcome;
}

/** How many drafts there are, and whether anything is still to be swept. */
async function leftoversOf(redis: RedisCluster): Promise<unknown> {
  const { leader } = redis.cluster;
  return redis.on(leader, () =>
    must(leader.node).dataReads.read(nobody, [], true, (data) => [
      new KeySpace(data).database(transientDatabase).keyCount,
      hasLeftovers(data),
    ]),
  );
}

it("shows whole results of one moment only, keeps what it acknowledged, and leaves nothing", async () => {
  using _ = limitRecords(recordsMax);
  const rng = new SeededRng(chosenSeed());
  const redis = await start(3);
  const { cluster } = redis;
  const { execute } = addToStagingKeyCommand;
  let partCount = 0;
  using _parts = vi.spyOn(addToStagingKeyCommand, "execute").mockImplementation((context, args) => {
    partCount++;
    return execute(context, args);
  });
  let stored = 0;
  /** The weight that all members of the target have; 0 without a target. */
  const weightOn = async (member: SimMember): Promise<number> => {
    const reads = ["ZCARD d", "ZRANGE d 0 0 WITHSCORES", "ZRANGE d -1 -1 WITHSCORES"];
    const [count, lowest, highest] = (await redis.run(member, ...reads)) as [number, ...Plain[][]];
    expect([count, highest?.[1]]).toEqual([lowest?.length === 0 ? 0 : size, lowest?.[1]]);
    return Number(lowest?.[1] ?? 0);
  };
  for (const [round, fault] of [...memberFaults, ...memberFaults].entries()) {
    const weight = round + 1;
    const { leader, follower, world } = cluster;
    const owner = pick(rng, [leader, follower]);
    const failing = round < memberFaults.length ? owner : owner === leader ? follower : leader;
    const outcome = begin(redis, owner, `ZUNIONSTORE d 2 a b WEIGHTS ${weight} ${weight}`);
    for (const last = partCount + 1 + rng.below(6); partCount < last && !outcome.reply;) {
      const moved = 1 + rng.below(size);
      const move = `redis.call('zincrby', 'a', -1, ${moved}) redis.call('zincrby', 'b', 1, ${moved})`;
      begin(redis, leader, script(move));
      await cluster.run(1);
    }
    const heal = fault(cluster, failing);
    const healthy = world.members.filter((member) => member !== failing);
    expect([stored, weight]).toContain(await weightOn(pick(rng, healthy)));
    await cluster.run(pick(rng, [3_000, 20_000, stagingTtlMs + 1_000]));
    heal();
    await cluster.run(20_000);
    const found = await weightOn(pick(rng, world.members));
    if (failing !== owner) {
      expect(outcome.reply).toBe(size);
    }
    const isRefused = String(outcome.reply).startsWith("TRYAGAIN");
    expect(outcome.reply === size ? [weight] : isRefused ? [stored] : [stored, weight]).toContain(
      found,
    );
    stored = found;
  }
  await cluster.run(stagingTtlMs + 5_000);
  expect(await leftoversOf(redis)).toEqual([0, false]);
}, 120_000);

it("stops at the quota, and gives the space of its staging key back at once", async () => {
  using _ = limitRecords(recordsMax);
  const redis = await start(1);
  const { leader } = redis.cluster;
  const { dataQuota } = must(leader.node);
  await redis.on(leader, () =>
    dataQuota.changeSettings(nobody, { maxBytes: dataQuota.sizeInUseBytes * 1.5 }),
  );
  expect(await redis.run(leader, "ZUNIONSTORE d 1 a")).toEqual([expect.stringMatching(/^OOM/)]);
  await redis.cluster.run(3_000);
  expect([await leftoversOf(redis), await redis.run(leader, "EXISTS d")]).toEqual([
    [0, false],
    [0],
  ]);
});
