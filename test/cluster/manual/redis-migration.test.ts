// A Redis that is in use is followed into three members, whose leader is killed meanwhile. After
// the switch no key differs, and the work goes on there.

import { Queue, Worker } from "bullmq";
import type { Redis } from "ioredis";
import { expect, test } from "vitest";
import { clientOf, Migration, startRedis } from "../../ctl/transfer/following.ts";
import { isRedisInstalled } from "../../protocols/redis/compare/redis-server.ts";
import { ClusterProcesses, type MemberProcess } from "../../support/processes.ts";
import { killLeader } from "../leader.ts";

const timeout = 60_000;
const limiter = `if redis.call('incr', KEYS[1]) == 1 then redis.call('pexpire', KEYS[1], 300) end
  redis.call('hincrby', 'totals', KEYS[1], 1)
  redis.call('sadd', 'pool', redis.call('time')[2])
  if math.random() < 0.5 then redis.call('spop', 'pool') end`;

async function useOnce(redis: Redis, round: number): Promise<void> {
  await redis.eval(limiter, 1, `limit:${round % 7}`);
  // Sessions end long before a new leader is elected, unless they are renewed.
  await redis.set(`session:${round % 500}`, round, "PX", 400);
  await redis.multi().hincrby("user", "visits", 1).pexpire("user", 1_000).exec();
  await redis.xadd("events", "MAXLEN", "~", 200, "LIMIT", 100, "*", "round", round);
  const read = await redis.xreadgroup("GROUP", "g", `c${round % 3}`, "STREAMS", "events", ">");
  const id = read?.[0]?.[1][0]?.[0] as string;
  await (round % 4 === 0
    ? redis.xautoclaim("events", "g", "rescuer", 50, "0", "COUNT", 2)
    : redis.xack("events", "g", id));
  await redis.incr("rounds");
}

test.skipIf(!isRedisInstalled())(
  "a Redis in use is moved while the leader is killed",
  async () => {
    await using cluster = await ClusterProcesses.start(3);
    await using server = await startRedis();
    const source = clientOf(server.port);
    await source.xgroup("CREATE", "events", "g", "$", "MKSTREAM");
    const done: string[] = [];
    const open = (port: number) => {
      const connection = { host: "127.0.0.1", port, maxRetriesPerRequest: null };
      const work = async ({ id = "" }: { id?: string | undefined }) => void done.push(id);
      const worker = new Worker("jobs", work, { connection, removeOnComplete: { count: 50 } });
      return { queue: new Queue("jobs", { connection }), worker };
    };
    const old = open(server.port);
    const work = new AbortController();
    let rounds = 0;
    const writing = (async () => {
      for (; !work.signal.aborted; rounds++) {
        await useOnce(source, rounds);
        await old.queue.add("job", {}, { delay: rounds % 5 === 0 ? 500 : 0 });
      }
    })();
    const migration = new Migration(`127.0.0.1:${server.port}`, cluster.endpoints);
    const running = await migration.follow();
    const catchesUp = async (): Promise<void> => {
      const member = cluster.members.find((each) => each.running) as MemberProcess;
      const [target, goal] = [clientOf(member.options.clientPort), rounds + 50];
      const copied = async (): Promise<number> => Number(await target.get("rounds"));
      await expect.poll(copied, { timeout }).toBeGreaterThan(goal);
    };
    await catchesUp();
    await killLeader(cluster, catchesUp);
    await killLeader(cluster, catchesUp);

    await old.worker.close();
    await old.queue.add("job", {});
    work.abort();
    await writing;
    await old.queue.close();
    await migration.finish(running);
    expect(await source.info("stats")).toContain("sync_full:1\r");

    const moved = open((cluster.members[0] as MemberProcess).options.clientPort);
    await expect.poll(() => done.length, { timeout }).toBe(rounds + 1);
    expect(new Set(done).size).toBe(done.length);
    await Promise.all([moved.worker.close(), moved.queue.close()]);
  },
  240_000,
);
