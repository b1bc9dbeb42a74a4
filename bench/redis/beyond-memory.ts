// One member beside Kvrocks, with several times as much data as either may cache. The system's page
// cache is not limited, so the rows show what a miss costs the server more than the disk.

import { randomBytes } from "node:crypto";
import { encodeLines } from "../../test/protocols/redis/compare/connection.ts";
import { alternate, untilAtRest } from "../harness/measure.ts";
import { System } from "../harness/systems.ts";
import type { ProtocolFigures } from "./comparison.ts";
import { startKvrocks } from "./kvrocks-server.ts";
import { endsAfter, measureExchanges } from "./raw-clients.ts";
import { redisBenchmark } from "./redis-benchmark.ts";

const keyCount = 2_000_000;
const cacheMebibytes = 256;
const clients = { clients: 50, pipeline: 1 };
const expiry = ["EX", "86400"];
/** Roughly the slower system's: how many requests make a round. */
const requestsPerSecond = 10_000;

const fillClients = 8;
/** Divides the number of keys. */
const fillPipeline = 100;
const fillSecondsMax = 3_600;

/** Of 256 bytes, which RocksDB cannot compress away. */
function randomValue(): string {
  return randomBytes(192).toString("base64");
}

async function fill(port: number): Promise<void> {
  let filled = 0;
  // As redis-benchmark names its keys.
  const setNextKey = () => [
    "SET",
    `key:${`${filled++}`.padStart(12, "0")}`,
    randomValue(),
    ...expiry,
  ];
  const pipelinesPerSecond = await measureExchanges(port, fillClients, fillSecondsMax, {
    nextRequest: () =>
      filled < keyCount ? encodeLines(Array.from({ length: fillPipeline }, setNextKey)) : undefined,
    isWhole: endsAfter(fillPipeline * "+OK\r\n".length),
  });
  if (filled < keyCount) {
    throw new Error(`only ${filled} keys were written in ${fillSecondsMax} seconds`);
  }
  const perSecond = Math.round(pipelinesPerSecond * fillPipeline);
  process.stderr.write(`${keyCount} keys written at port ${port}, ${perSecond} a second\n`);
}

export async function measureBeyondMemory(effort: {
  readonly rounds: number;
  readonly seconds: number;
}): Promise<readonly ProtocolFigures[]> {
  await using running = new AsyncDisposableStack();
  const flags = [`--memory-budget=${cacheMebibytes}MiB`];
  const member = running.adopt(await System.start("quorate", 1, { flags }), (each) => each.stop());
  const ports = [await startKvrocks(running, cacheMebibytes), member.leaderPort];
  for (const port of ports) {
    await fill(port);
  }

  const figures: ProtocolFigures[] = [];
  const key = "key:__rand_int__";
  const commands = { get: ["GET", key], "set with expiry": ["SET", key, randomValue(), ...expiry] };
  const requests = Math.ceil(requestsPerSecond * effort.seconds);
  for (const [name, command] of Object.entries(commands)) {
    const rates = await alternate(ports, effort.rounds, async (port) => {
      await untilAtRest(member);
      return redisBenchmark(port, clients, requests, ["-r", `${keyCount}`, ...command]);
    });
    const [peerPerSecond, ofOne] = rates as [number, number];
    const row = `Redis ${name} beyond memory, ${clients.clients} clients`;
    figures.push({ row, peer: "kvrocks", peerPerSecond, perSecond: [ofOne] });
  }
  return figures;
}
