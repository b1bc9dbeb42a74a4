// npm run bench:large: one member with far more small keys than its memory budget holds, beside one
// with a tenth of them; then collections of very many elements.
//
//   npm run bench:large -- --keys=100000000 --elements=10000000 --budget=1GiB

import { randomBytes } from "node:crypto";
import { parseArgs } from "node:util";
import { hashEnd, hashOf } from "../../src/state/keyspace/records.ts";
import { encodeLines } from "../../test/protocols/redis/compare/connection.ts";
import { readArguments } from "../../test/support/read-arguments.ts";
import { untilAtRest } from "../harness/measure.ts";
import { System } from "../harness/systems.ts";
import { endsAfter, measureExchanges } from "./raw-clients.ts";
import { redisBenchmark } from "./redis-benchmark.ts";

const mebibyte = 1024 * 1024;
/** Keys or elements in one command of a fill. */
const batchCount = 500;
const fillSecondsMax = 12 * 3_600;
const requests = 50_000;
const value = randomBytes(12).toString("base64");

/** As redis-benchmark writes its random numbers. */
const numbered = (at: number): string => `${at}`.padStart(12, "0");

/**
 * The numbers of the keys, roughly as SCAN returns them. In any other order each key of a large
 * store costs a page, as the random SETs show, and the fill takes hours.
 */
function scanOrder(count: number): Uint32Array {
  const bucketCount = 2 ** 16;
  const key = Buffer.from(`key:${numbered(0)}`);
  const buckets = Uint16Array.from({ length: count }, (_, at) => {
    key.write(`${at}`, key.length - `${at}`.length, "latin1");
    return (hashOf(key) / hashEnd) * bucketCount;
  });
  const ends = new Uint32Array(bucketCount);
  buckets.forEach((bucket) => (ends[bucket] as number)++);
  ends.reduce((sum, size, bucket) => (ends[bucket] = sum + size), 0);
  const order = new Uint32Array(count);
  buckets.forEach((bucket, at) => (order[--(ends[bucket] as number)] = at));
  return order;
}

/** Keys or elements a second. `wordsOf` gives the arguments for one of them. */
async function fill(
  system: System,
  count: number,
  command: string,
  wordsOf: (at: number) => string[],
): Promise<number> {
  let sent = 0;
  const nextWords = (): string[] =>
    Array.from({ length: Math.min(batchCount, count - sent) }, () => wordsOf(sent++)).flat();
  const progress = setInterval(() => process.stderr.write(`${sent} of ${count}\n`), 10_000);
  const perSecond = await measureExchanges(system.leaderPort, 8, fillSecondsMax, {
    nextRequest: () =>
      sent < count ? encodeLines([[...command.split(" "), ...nextWords()]]) : undefined,
    isWhole: (answer) => endsAfter(1)(answer) && answer.at(-1) === 0x0a,
  }).finally(() => clearInterval(progress));
  return Math.round(perSecond * batchCount);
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
  const order = scanOrder(keys);
  const pairAt = (at: number) => [`key:${numbered(order[at] as number)}`, value];
  const filledPerSecond = await fill(system, keys, "MSET", pairAt);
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
  const scored = (at: number) => [`${Math.random()}`, numbered(at)];
  return {
    elements,
    membersAddedPerSecond: await fill(system, elements, "ZADD set", scored),
    zranksPerSecond: await rateOf(system, elements, "ZRANK set #"),
    elementsPushedPerSecond: await fill(system, elements, "RPUSH list", (at) => [numbered(at)]),
    lindexesPerSecond: await rateOf(system, elements, `LINDEX list ${Math.floor(elements / 2)}`),
    lpopsPerSecond: await rateOf(system, elements, "LPOP list"),
    peakMebibytes: Math.round(system.peakResidentBytes / mebibyte),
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
