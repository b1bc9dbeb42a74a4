// Runs redis-benchmark, the load generator that comes with Redis.

import { execFile } from "node:child_process";
import { promisify } from "node:util";

const run = promisify(execFile);

export interface RedisClients {
  readonly clients: number;
  readonly pipeline: number;
}

/** Requests a second. `what` chooses the command, by options or by its words. */
export async function redisBenchmark(
  port: number,
  { clients, pipeline }: RedisClients,
  requests: number,
  what: readonly string[],
): Promise<number> {
  const { stdout } = await run("redis-benchmark", [
    ...["-p", String(port), "--csv", "-c", String(clients), "-P", String(pipeline)],
    ...["-n", String(requests), ...what],
  ]);
  return Number(/^"[^"]+","([\d.]+)"/m.exec(stdout)?.[1]);
}
