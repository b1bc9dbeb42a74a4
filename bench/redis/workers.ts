// Workers that wait for jobs with a connection each, as those of Sidekiq and Celery do.

import { Redis } from "ioredis";

const workerCount = 50;
const producerCount = 10;
const key = "bench:jobs";
const job = "x".repeat(200);

interface Queue {
  readonly create?: (client: Redis) => Promise<unknown>;
  readonly add: (client: Redis) => Promise<unknown>;
  readonly take: (client: Redis, worker: string) => Promise<unknown>;
}

const list: Queue = {
  add: (client) => client.lpush(key, job),
  take: (client) => client.brpop(key, 0),
};

const stream: Queue = {
  create: (client) => client.xgroup("CREATE", key, "group", 0, "MKSTREAM"),
  add: (client) => client.xadd(key, "*", "job", job),
  async take(client, worker) {
    const options = ["COUNT", 1, "BLOCK", 0, "STREAMS", key, ">"] as const;
    const reply = await client.xreadgroup("GROUP", "group", worker, ...options);
    const [[, [[id]]]] = reply as [[string, [[string, string[]]]]];
    await client.xack(key, "group", id);
  },
};

async function connectAll(port: number, count: number): Promise<Redis[]> {
  const clients = Array.from({ length: count }, () => new Redis(port, "127.0.0.1"));
  await Promise.all(clients.map((client) => client.ping()));
  return clients;
}

/** Jobs done a second. */
async function measure(queue: Queue, port: number, seconds: number): Promise<number> {
  const workers = await connectAll(port, workerCount);
  const producers = (await connectAll(port, producerCount)) as [Redis, ...Redis[]];
  await queue.create?.(producers[0]);
  const sinceMs = performance.now();
  let done = 0;
  const working = workers.map(async (client, at) => {
    for (; ; done++) {
      await queue.take(client, `worker-${at}`);
    }
  });
  const producing = producers.map(async (client) => {
    while (performance.now() < sinceMs + seconds * 1_000) {
      await queue.add(client);
    }
  });
  // A worker ends only by an error, or when it is disconnected.
  await Promise.race([Promise.all(producing), ...working]);
  const perSecond = (done * 1_000) / (performance.now() - sinceMs);
  workers.forEach((client) => client.disconnect());
  await Promise.allSettled(working);
  await producers[0].del(key);
  producers.forEach((client) => client.disconnect());
  return perSecond;
}

/** By the names of their rows. */
export const workerLoads: Record<string, (port: number, seconds: number) => Promise<number>> = {
  [`Redis list, ${workerCount} workers wait`]: (...run) => measure(list, ...run),
  [`Redis consumer group, ${workerCount} workers wait`]: (...run) => measure(stream, ...run),
};
