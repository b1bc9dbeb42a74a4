// Times to live go evenly, and the date follows the members' wall clocks: simulated members.

import { expect, it } from "vitest";
import type { SimMember } from "../../../sim/member.ts";
import type { SimOptions } from "../../../sim/options.ts";
import { RedisCluster } from "../support/redis-cluster.ts";

const hourMs = 3_600_000;
const lifeMs = 100 * hourMs;

/** A cluster with a key that lives for long. */
async function start(count: number, options: Partial<SimOptions> = {}) {
  const redis = await RedisCluster.start(count, { redis: true, ...options });
  const { cluster } = redis;
  const { world } = cluster;
  const trueMs = (): number => world.scheduler.nowMs;
  const epochMs = (cluster.leader.process?.clock.wallMs() as number) - trueMs();
  const run = (...lines: string[]) => redis.run(cluster.leader, ...lines);
  const setMs = trueMs();
  await run(`SET kept 1 PX ${lifeMs}`);
  await cluster.run(200);
  const dateMs = (): number => Math.round(epochMs + trueMs());
  return {
    cluster,
    world,
    run,
    dateMs,
    /** How much longer than it should the key is going to live. */
    async lateMs(): Promise<number> {
      const askedMs = trueMs();
      const [leftMs] = await run("PTTL kept");
      return Number(leftMs) - (setMs + lifeMs - askedMs);
    },
    /** How far the date that a script reads is ahead of the true one, in whole seconds. */
    async aheadSeconds(): Promise<number> {
      const [time] = await run("EVAL_RO return(redis.call('TIME')) 0");
      const [seconds = 0, microseconds = 0] = (time as string[]).map(Number);
      return Math.round(seconds + microseconds / 1e6 - dateMs() / 1_000) + 0;
    },
    async handOver(to: SimMember): Promise<void> {
      const { leader } = cluster;
      leader.process?.run(() => void leader.node?.moveLeader(to.id));
      await cluster.run(300);
      expect(cluster.leader).toBe(to);
    },
    async restart(wallOffsetMs: number, downMs = 0): Promise<void> {
      world.members.forEach((member) => world.kill(member, false));
      await cluster.run(downMs);
      for (const member of world.members) {
        world.start(member);
        member.process?.jumpWallClock(wallOffsetMs);
      }
      await cluster.run(6_000);
    },
    async setClocks(members: readonly SimMember[], byMs: number): Promise<void> {
      members.forEach(({ process }) => process?.jumpWallClock(byMs));
      await cluster.run(3_000);
    },
  };
}

function expectOnTime(lateMs: number, lateMsMax = 10): void {
  // Whole milliseconds are stored and answered.
  expect(lateMs).toBeGreaterThan(-2);
  expect(lateMs).toBeLessThan(lateMsMax);
}

it("loses no time to a member that stood still before it leads", async () => {
  const { cluster, run, handOver, lateMs } = await start(3);
  const { follower } = cluster;
  follower.process?.pause();
  await run("SET other 1");
  await cluster.run(700);
  follower.process?.resume();
  await cluster.run(50);
  await handOver(follower);
  expectOnTime(await lateMs());
});

it("takes no time from entries that have waited while it stood still", async () => {
  const { cluster, world, run, lateMs } = await start(3);
  const { leader, follower } = cluster;
  const third = world.members.find((each) => each !== leader && each !== follower) as SimMember;
  await cluster.run(2_000);
  await run("SET other 1");
  await cluster.run(200);
  follower.process?.pause();
  await run("SET other 2");
  await cluster.run(200);
  world.kill(third, false);
  world.kill(leader, false);
  await cluster.run(60_000);
  follower.process?.resume();
  world.start(third);
  await cluster.run(6_000);
  expectOnTime(await lateMs());
});

it.each([false, true])(
  "ends no new lock early under a leader whose clock was fast for long (cut off: %s)",
  async (isCutOff) => {
    const { cluster, world, run, handOver } = await start(3);
    const { follower } = cluster;
    await cluster.run(40_000);
    world.kill(follower, false);
    follower.clockFault = { ...follower.clockFault, rate: 1.000_5 };
    world.start(follower);
    await cluster.run(3_000);
    cluster.setCut(follower, isCutOff);
    await cluster.run(600_000);
    cluster.setCut(follower, true);
    const setMs = world.scheduler.nowMs;
    await run("SET lock 1 PX 5000");
    await cluster.run(50);
    cluster.setCut(follower, false);
    await cluster.run(300);
    await handOver(follower);
    const leftMs = setMs + 5_000 - world.scheduler.nowMs;
    const [toldMs] = await run("PTTL lock");
    expectOnTime(Number(toldMs) - leftMs);
  },
);

it.each([
  [1, hourMs],
  [1, -hourMs],
  [3, hourMs],
  [3, -hourMs],
])(
  "follows %i wall clocks that are set by %i ms, but not with times to live",
  async (count, byMs) => {
    const { world, run, dateMs, setClocks, restart, aheadSeconds, lateMs } = await start(count);
    await setClocks(world.members, byMs);
    expect(await aheadSeconds()).toBe(byMs / 1_000);
    expect(await run(`SET a 1 PXAT ${dateMs() + byMs + 60_000}`, "TTL a")).toEqual(["OK", 60]);
    expectOnTime(await lateMs());

    await restart(byMs, 20_000);
    expect(await aheadSeconds()).toBe(byMs / 1_000);
    // After clocks were set back, being down cannot be told from their being set right again.
    expectOnTime(await lateMs(), byMs > 0 ? 10 : 26_000);
  },
);

it.each([hourMs, -hourMs])("does not follow the leader's clock alone, %i ms off", async (byMs) => {
  const { cluster, world, run, setClocks, aheadSeconds } = await start(3);
  await setClocks([cluster.leader], byMs);
  await run("SET a 1");
  expect(await aheadSeconds()).toBe(0);
  world.kill(cluster.follower, false);
  await cluster.run(10_000);
  await run("SET a 1");
  expect(await aheadSeconds()).toBe(0);
});

it.each([1, 3])(
  "recovers from a start of %i members with clocks that were ahead",
  async (count) => {
    const { cluster, run, dateMs, restart } = await start(count);
    await restart(hourMs);
    await run("SET a 1");
    await restart(0);
    const atMs = dateMs() + 60_000;
    expect(await run(`SET a 2 PXAT ${atMs}`, "TTL a", "PEXPIRETIME a")).toEqual(["OK", 60, atMs]);
    await cluster.run(59_800);
    expect(await run("GET a")).toEqual(["2"]);
    await cluster.run(400);
    expect(await run("GET a")).toEqual([null]);
  },
);

it("expires nothing when a clock that was behind is set right while the member is down", async () => {
  const { cluster, run, restart, aheadSeconds, lateMs } = await start(1);
  await restart(-1_000 * hourMs);
  await run("SET a 1");
  await cluster.run(600_000);
  await restart(0);
  expect(await aheadSeconds()).toBe(0);
  expectOnTime(await lateMs(), 70_000);
});

it("follows the nearer of two clocks that disagree", async () => {
  const { cluster, world, setClocks, aheadSeconds } = await start(2);
  cluster.leader.process?.jumpWallClock(hourMs);
  await setClocks(world.members, hourMs);
  expect(await aheadSeconds()).toBe(3_600);
});

it("takes no answer that came late for a clock that is behind", async () => {
  const { cluster, run } = await start(3);
  const before = await run("PEXPIRETIME kept");
  for (let round = 0; round < 40; round++) {
    const { process } = cluster.leader;
    process?.pause();
    await cluster.run(400);
    process?.resume();
    // It has asked for the time, if that was due.
    await cluster.run(0.01);
    process?.pause();
    await cluster.run(300);
    process?.resume();
    await cluster.run(5);
    expect(await run("SET a 1", "PEXPIRETIME kept")).toEqual(["OK", ...before]);
  }
});
