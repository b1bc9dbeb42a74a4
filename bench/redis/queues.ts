// Redis' types used as queues. What is taken from them stays in the index until compaction, so
// these rows show what it costs to pass it.

import { redisBenchmark, type RedisClients } from "./redis-benchmark.ts";

export const queueClients: RedisClients = { clients: 10, pipeline: 50 };

const key = "bench:queue";
const elements = 100_000;
const measuredRequests = 80_000;
/** redis-benchmark puts a random number in its place. */
const random = "__rand_int__";

function send(port: number, requests: number, command: readonly string[]): Promise<number> {
  return redisBenchmark(port, queueClients, requests, ["-r", "1000000000", ...command]);
}

/** Commands a second, after a key was filled by `fill`, if one is given. */
async function measure(
  port: number,
  command: readonly string[],
  fill?: readonly string[],
): Promise<number> {
  if (fill !== undefined) {
    await send(port, elements, fill);
  }
  const perSecond = await send(port, measuredRequests, command);
  await send(port, 1, ["del", key]);
  return perSecond;
}

export const queueLoads: Readonly<Record<string, (port: number) => Promise<number>>> = {
  zpopmin: (port) => measure(port, ["zpopmin", key], ["zadd", key, random, `m:${random}`]),
  spop: (port) => measure(port, ["spop", key], ["sadd", key, `m:${random}`]),
  "xadd with maxlen": (port) => measure(port, ["xadd", key, "maxlen", "1000", "*", "a", "b"]),
};
