// Redis as close to Quorate's promise as it comes: two replicas, and a client that waits until a
// write is on the disks of the primary and of one of them. redis-benchmark cannot send that.

import { encodeLines } from "../../test/protocols/redis/compare/connection.ts";
import { RedisServer } from "../../test/protocols/redis/compare/redis-server.ts";
import { endsAfter, measureExchanges } from "./raw-clients.ts";
import type { RedisClients } from "./redis-benchmark.ts";

const replicaCount = 2;
const keys = 100_000;
const value = "x".repeat(256);
const waitForMajority = encodeLines([["WAITAOF", "1", "1", "0"]]);

/** Resolves with the primary's port, once the replicas follow it. */
export async function startReplicated(
  running: AsyncDisposableStack,
  flags: readonly string[],
): Promise<number> {
  const primary = running.use(await RedisServer.start(...flags, "--repl-diskless-sync-delay", "0"));
  for (let started = 0; started < replicaCount; started++) {
    running.use(await RedisServer.start(...flags, "--replicaof", "127.0.0.1", `${primary.port}`));
  }
  await primary.run([
    ["SET", "bench:started", "1"],
    ["WAITAOF", "1", `${replicaCount}`, "0"],
  ]);
  return primary.port;
}

/**
 * Writes a second that are on a majority's disks. Redis is asked once for each pipeline, which is
 * enough for all its writes. Quorate need not be asked.
 */
export async function measureReplicatedSets(
  port: number,
  { clients, pipeline }: RedisClients,
  seconds: number,
  mustWait: boolean,
): Promise<number> {
  const setRandomKey = () => ["SET", `key:${Math.floor(Math.random() * keys)}`, value];
  const replyBytes = pipeline * "+OK\r\n".length + (mustWait ? "*2\r\n:1\r\n:1\r\n".length : 0);
  const pipelinesPerSecond = await measureExchanges(port, clients, seconds, {
    nextRequest: () =>
      encodeLines(Array.from({ length: pipeline }, setRandomKey)) +
      (mustWait ? waitForMajority : ""),
    isWhole: endsAfter(replyBytes),
  });
  return pipeline * pipelinesPerSecond;
}
