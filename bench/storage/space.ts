// npm run bench:space: the disk space of one member whose Redis keys are overwritten at full rate.
//
//   npm run bench:space -- --keys=150000 --value-bytes=900 --memory-budget=256MiB --kill-seconds=20

import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { Redis } from "ioredis";
import { readArguments } from "../../test/support/read-arguments.ts";
import { System } from "../harness/systems.ts";

const mib = 1024 * 1024;
const clients = 8;
const keysPerCommand = 50;
const sampleMs = 2_000;

const { values } = readArguments(() =>
  parseArgs({
    options: {
      keys: { type: "string", default: "1000000" },
      "value-bytes": { type: "string", default: "256" },
      "memory-budget": { type: "string", default: "1GiB" },
      seconds: { type: "string", default: "240" },
      "kill-seconds": { type: "string", default: "Infinity" },
    },
  }),
);
const keys = Number(values.keys);
const value = Buffer.alloc(Number(values["value-bytes"]), "x");
const seconds = Number(values.seconds);

interface Sample {
  readonly atMs: number;
  readonly writes: number;
  readonly diskBytes: number;
  /** What INFO counts. */
  readonly dataBytes: number;
}

const samples: Sample[] = [];
let writes = 0;

/** Every key once, then random ones. */
async function write(redis: Redis, untilMs: number): Promise<void> {
  while (performance.now() < untilMs) {
    const pairs = Array.from({ length: keysPerCommand }, () => {
      const key = writes < keys ? writes : Math.floor(Math.random() * keys);
      writes++;
      return [`key:${String(key).padStart(9, "0")}`, value];
    });
    await redis.call("MSET", pairs.flat());
  }
}

async function sample(system: System, redis: Redis, untilMs: number): Promise<void> {
  while (performance.now() + sampleMs < untilMs) {
    await sleep(sampleMs);
    // The log alone is several times as large as the first keys.
    if (writes < keys) {
      continue;
    }
    const dataBytes = Number(/used_memory:(\d+)/.exec(await redis.info("memory"))?.[1]);
    const diskBytes = await system.diskBytes();
    samples.push({ atMs: performance.now(), writes, diskBytes, dataBytes });
  }
}

async function load(system: System, untilMs: number): Promise<void> {
  const connect = (): Redis => new Redis(`redis://${system.endpoints[0]}`);
  const [observer, writers] = [connect(), Array.from({ length: clients }, connect)];
  try {
    const writing = writers.map((redis) => write(redis, untilMs));
    await Promise.all([sample(system, observer, untilMs), ...writing]);
  } finally {
    [observer, ...writers].forEach((redis) => redis.disconnect());
  }
}

function describe(some: readonly Sample[]): string {
  const [first, last] = [some[0], some.at(-1)] as [Sample, Sample];
  const ratios = some.map(({ diskBytes, dataBytes }) => diskBytes / dataBytes);
  const mean = ratios.reduce((sum, ratio) => sum + ratio, 0) / ratios.length;
  const perSecond = (1_000 * (last.writes - first.writes)) / (last.atMs - first.atMs);
  return (
    `${Math.round(perSecond)} keys a second, ${Math.round(last.dataBytes / mib)} MiB of data, ` +
    `on disk ${mean.toFixed(2)} times that, ${Math.max(...ratios).toFixed(2)} at most`
  );
}

const system = await System.start("quorate", 1, {
  flags: [`--memory-budget=${values["memory-budget"]}`],
});
try {
  const endMs = performance.now() + 1_000 * seconds;
  const lifeMs = 1_000 * Number(values["kill-seconds"]);
  await load(system, Math.min(endMs, performance.now() + lifeMs));
  while (performance.now() < endMs) {
    await system.halt("SIGKILL");
    await system.launch();
    await load(system, Math.min(endMs, performance.now() + lifeMs));
  }
} finally {
  await system.stop();
}
const quarter = Math.ceil(samples.length / 4);
for (let from = 0; from + 1 < samples.length; from += quarter) {
  const some = samples.slice(from, from + quarter);
  console.log(`quarter ${from / quarter + 1}: ${describe(some)}`);
}
