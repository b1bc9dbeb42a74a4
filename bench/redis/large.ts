// npm run bench:large-redis: one member with far more small keys than its memory budget holds,
// beside one with a tenth of them; then collections of very many elements.
//
//   npm run bench:large-redis -- --keys=100000000 --elements=10000000 --budget=1GiB

import { randomBytes } from "node:crypto";
import { parseArgs } from "node:util";
import { encodeLines } from "../../test/protocols/redis/compare/connection.ts";
import { readArguments } from "../../test/support/read-arguments.ts";
import { untilAtRest } from "../harness/measure.ts";
import { System } from "../harness/systems.ts";
import { measureExchanges } from "./raw-clients.ts";
import { redisBenchmark } from "./redis-benchmark.ts";

const mebibyte = 1024 * 1024;
const pipeline = 100;
const fillSecondsMax = 12 * 3_600;
const requests = 50_000;
const value = randomBytes(75).toString("base64");

/** As redis-benchmark writes its random numbers. */
const numbered = (at: number): string => `${at}`.padStart(12, "0");

/** Commands a second. Each must have a reply of one line. */
async function fill(
  system: System,
  count: number,
  lineOf: (at: number) => string[],
): Promise<number> {
  let sent = 0;
  const progress = setInterval(() => process.stderr.write(`${sent} of ${count}\n`), 10_000);
  const perSecond = await measureExchanges(system.leaderPort, 8, fillSecondsMax, {
    nextRequest: () =>
      sent < count
        ? encodeLines(Array.from({ length: pipeline }, () => lineOf(sent++)))
        : undefined,
    isWhole: (answer) => {
      if (answer.includes("-")) {
        throw new Error(String(answer.subarray(answer.indexOf("-"))).split("\r")[0]);
      }
      return answer.filter((byte) => byte === 0x0a).length === pipeline;
    },
  }).finally(() => clearInterval(progress));
  return Math.round(perSecond * pipeline);
}

/** Of 50 clients, with random numbers below `count`. */
async function rateOf(system: System, count: number, line: string): Promise<number> {
  await untilAtRest(system);
  const args = ["-r", `${count}`, ...line.replace("#", "__rand_int__").split(" ")];
  return Math.round(
    await redisBenchmark(system.leaderPort, { clients: 50, pipeline: 1 }, requests, args),
  );
}

async function measureKeys(system: System, keys: number): Promise<object> {
  const filledPerSecond = await fill(system, keys, (at) => ["SET", `key:${numbered(at)}`, value]);
  const getsPerSecond = await rateOf(system, keys, "GET key:#");
  const setsPerSecond = await rateOf(system, keys, `SET key:# ${value}`);
  const peakMebibytes = Math.round(system.peakResidentBytes / mebibyte);
  const diskMebibytes = Math.round((await system.diskBytes()) / mebibyte);
  await system.halt("SIGKILL");
  const sinceMs = performance.now();
  await system.launch();
  const startAfterKillMs = Math.round(performance.now() - sinceMs);
  return {
    keys,
    filledPerSecond,
    getsPerSecond,
    setsPerSecond,
    peakMebibytes,
    diskMebibytes,
    startAfterKillMs,
  };
}

async function measureCollections(system: System, elements: number): Promise<object> {
  const scored = (at: number) => ["ZADD", "set", `${Math.random()}`, numbered(at)];
  return {
    elements,
    zaddsPerSecond: await fill(system, elements, scored),
    zranksPerSecond: await rateOf(system, elements, "ZRANK set #"),
    rpushesPerSecond: await fill(system, elements, (at) => ["RPUSH", "list", numbered(at)]),
    lindexesPerSecond: await rateOf(system, elements, `LINDEX list ${Math.floor(elements / 2)}`),
    lpopsPerSecond: await rateOf(system, elements, "LPOP list"),
  };
}

const { values } = readArguments(() =>
  parseArgs({
    options: {
      keys: { type: "string", default: "100000000" },
      elements: { type: "string", default: "10000000" },
      budget: { type: "string", default: "1GiB" },
    },
  }),
);
const flags = [`--memory-budget=${values.budget}`, "--quota-data-bytes=0"];
for (const [measure, count] of [
  [measureKeys, Number(values.keys) / 10],
  [measureKeys, Number(values.keys)],
  [measureCollections, Number(values.elements)],
] as const) {
  const system = await System.start("quorate", 1, { flags });
  try {
    process.stdout.write(`${JSON.stringify(await measure(system, count))}\n`);
  } finally {
    await system.stop();
  }
}
