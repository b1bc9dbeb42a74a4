// The queues of docs/redis-queues.md while the leader is killed.

import { Redis } from "ioredis";
import { expect, onTestFinished, test, vi } from "vitest";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";

type Delivery = readonly [id: string, fields: readonly string[], idleMs: number, count: number];

const patient = { timeout: 30_000 };

/** Sends a command again until it has an answer. */
function connectTo({ options }: MemberProcess): (line: string) => Promise<unknown> {
  const client = new Redis(options.clientPort, "127.0.0.1", { maxRetriesPerRequest: null });
  client.on("error", () => undefined);
  onTestFinished(() => client.disconnect());
  const ask = (line: string): Promise<unknown> => {
    const [name = "", ...args] = line.split(" ");
    return client
      .call(name, ...args)
      .catch((error: Error) =>
        /timed out|leader/.test(error.message) ? ask(line) : Promise.reject(error),
      );
  };
  return ask;
}

/** Work is done before, between and after the kills. */
async function killLeaderTwice(cluster: ClusterProcesses, doneCount: () => number): Promise<void> {
  const observers = cluster.members.map(connectTo);
  const progress = () => expect.poll(doneCount, patient).toBeGreaterThan(doneCount() + 200);
  for (let kill = 1; kill <= 2; kill++) {
    await progress();
    // A member that has just started calls itself master too.
    const leader = await vi.waitFor(async () => {
      const roles = await Promise.all(observers.map((ask) => ask("ROLE")));
      const masters = cluster.members.filter((_, at) => String(roles[at]).startsWith("master"));
      expect(masters).toHaveLength(1);
      return masters[0] as MemberProcess;
    }, patient);
    await leader.stop("SIGKILL");
    await progress();
    await leader.start();
  }
}

// Producers repeat what they are not sure of, and workers drop some messages or give them back.
test("every message is added once and done, through two kills of the leader", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const observe = connectTo(cluster.members[0] as MemberProcess);
  await observe("XGROUP CREATE jobs g 0 MKSTREAM");
  const state = { isProducing: true, isWorking: true };
  const [added, done] = [new Map<string, string>(), new Map<string, string>()];
  const producers = [...cluster.members, ...cluster.members].map(connectTo).map(async (ask, at) => {
    for (let count = 0; state.isProducing; count++) {
      added.set(
        String(await ask(`XADD jobs IDMP ${at} ${count} * job ${at}.${count}`)),
        `${at}.${count}`,
      );
    }
  });
  const workers = cluster.members.map(connectTo).map(async (ask, at) => {
    const work = async ([id, [, job = ""], , count]: Delivery): Promise<void> => {
      if (count === 0 && job.endsWith("3")) {
        await ask(`XNACK jobs g FAIL IDS 1 ${id}`);
      } else if (count > 0 || !job.endsWith("7")) {
        done.set(id, job);
        await ask(`XACKDEL jobs g ACKED IDS 1 ${id}`);
      }
    };
    while (state.isWorking) {
      const reply = await ask(
        `XREADGROUP GROUP g ${at} COUNT 20 BLOCK 500 CLAIM 300 STREAMS jobs >`,
      );
      await Promise.all((reply as [[string, Delivery[]]] | null)?.[0][1].map(work) ?? []);
    }
  });
  await killLeaderTwice(cluster, () => done.size);
  state.isProducing = false;
  await Promise.all(producers);
  await expect.poll(() => observe("XLEN jobs"), patient).toBe(0);
  state.isWorking = false;
  await Promise.all(workers);
  expect(Object.fromEntries(done)).toEqual(Object.fromEntries(added));
  expect(await observe("XPENDING jobs g - + 1")).toEqual([]);
}, 120_000);

const movingWorkers = [
  {
    take: "BLMOVEM list KEY LEFT RIGHT 0.5 COUNT 5 BULK",
    look: "LRANGE KEY 0 -1",
    finish: "LREM KEY 1",
  },
  { take: "BZMOVE ranked KEY MIN 0.5 COUNT 5", look: "ZRANGE KEY 0 -1", finish: "ZREM KEY" },
];
/** A job gets a new number even if its command is sent again. */
const addJob = [
  "local\tjob=redis.call('incr','jobs')",
  "redis.call('rpush','list','l'..job)",
  "redis.call('zadd','ranked',job%7,'r'..job)",
].join(";");

test("every job that is moved to a worker is done once, through two kills of the leader", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const observe = connectTo(cluster.members[0] as MemberProcess);
  const state = { isProducing: true, isWorking: true };
  const done: string[] = [];
  const producers = cluster.members.map(connectTo).map(async (ask) => {
    while (state.isProducing) {
      await ask(`EVAL ${addJob} 0`);
    }
  });
  const workers = cluster.members.flatMap((member, at) =>
    movingWorkers.map(async ({ take, look, finish }, kind) => {
      const [ask, key] = [connectTo(member), `worker:${at}:${kind}`];
      while (state.isWorking) {
        await ask(take.replace("KEY", key));
        // With what an earlier attempt has taken, whose reply was lost.
        const jobs = (await ask(look.replace("KEY", key))) as string[];
        done.push(...jobs);
        await Promise.all(jobs.map((job) => ask(`${finish.replace("KEY", key)} ${job}`)));
      }
    }),
  );
  await killLeaderTwice(cluster, () => done.length);
  state.isProducing = false;
  await Promise.all(producers);
  await expect.poll(() => observe("EXISTS list ranked"), patient).toBe(0);
  state.isWorking = false;
  await Promise.all(workers);
  const jobs = Array.from({ length: Number(await observe("GET jobs")) }, (_, at) => at + 1);
  expect(done.sort()).toEqual(jobs.flatMap((job) => [`l${job}`, `r${job}`]).sort());
}, 120_000);
