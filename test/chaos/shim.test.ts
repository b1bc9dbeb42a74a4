// The preloaded library and what the harness makes of its notes. Where there is no compiler there
// is no library either, and `npm run chaos` says so.

import { execFile, spawn } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { SeededRng } from "../../src/base/index.ts";
import { Shim, buildShim } from "./shim.ts";

const run = promisify(execFile);
let directory = "";
let library: string | undefined;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-shim-"));
  library = await buildShim(directory);
  if (library === undefined && process.env["CI"] === "true") {
    throw new Error("gcc must be installed under CI");
  }
});

afterAll(() => rm(directory, { recursive: true, force: true }));

async function shimOf(name: string): Promise<{ readonly data: string; readonly shim: Shim }> {
  const data = join(directory, name, "data");
  await mkdir(data, { recursive: true });
  return { data, shim: new Shim(library as string, data, join(directory, name, "shim")) };
}

/** What a process with that disk and clock prints. */
async function inNode(shim: Shim, script: string): Promise<string> {
  const env = { ...process.env, ...shim.environment };
  const { stdout } = await run(process.execPath, ["-e", script], { env });
  return stdout.trim();
}

const writes = (data: string): string => `
const fs = require("node:fs");
const synced = fs.openSync("${data}/synced", "w");
fs.writeSync(synced, "x".repeat(1000));
fs.fdatasyncSync(synced);
fs.writeSync(synced, "y".repeat(500));
const durable = fs.openSync("${data}/durable", fs.constants.O_DSYNC | fs.constants.O_CREAT | 1);
fs.writeSync(durable, "z".repeat(700));
fs.writeFileSync("${data}/never", "x".repeat(300));
`;

test("a power cut takes what was not synced, and nothing else", async (context) => {
  context.skip(library === undefined, "no compiler");
  for (let seed = 1; seed <= 6; seed++) {
    const { data, shim } = await shimOf(`power${seed}`);
    await inNode(shim, writes(data));
    const lostBytes = await shim.losePower(new SeededRng(seed));
    const sizes: number[] = [];
    for (const name of ["synced", "durable", "never"]) {
      sizes.push((await stat(join(data, name))).size);
    }
    const [synced = 0, durable = 0, never = 0] = sizes;
    expect(synced).toBeGreaterThanOrEqual(1000);
    expect(durable).toBe(700);
    expect(lostBytes).toBe(1500 + 300 - synced - never);
    expect(lostBytes).toBeGreaterThan(0);
    expect(String(await readFile(join(data, "synced")))).toMatch(/^x{1000}y*$/);
  }
});

test("a power cut takes of a failed write only the bytes that it has changed", async (context) => {
  context.skip(library === undefined, "no compiler");
  const { data, shim } = await shimOf("again");
  await inNode(shim, writes(data));
  await shim.order({ on: "sync", does: "fail", argument: 5 });
  const again = `
const fs = require("node:fs");
const file = fs.openSync("${data}/durable", fs.constants.O_DSYNC | 1);
fs.write(file, "z".repeat(600) + "n".repeat(100), 0, (error) => console.log(error.code));`;
  expect(await inNode(shim, again)).toBe("EIO");
  await shim.losePower({ below: () => 0 });
  expect(String(await readFile(join(data, "durable")))).toBe("z".repeat(600) + "\0".repeat(100));
});

test("reads fail while they shall, and only in the directory", async (context) => {
  context.skip(library === undefined, "no compiler");
  const { data, shim } = await shimOf("reads");
  await inNode(shim, writes(data));
  const reads = `
const fs = require("node:fs");
for (const path of ["${data}/durable", process.execPath]) {
  try {
    const file = fs.openSync(path);
    console.log(fs.readSync(file, Buffer.alloc(10), 0, 10, 0));
  } catch (error) {
    console.log(error.code);
  }
}`;
  await shim.order({ on: "read", does: "fail", argument: 5 });
  expect(await inNode(shim, reads)).toBe("EIO\n10");
  await shim.clear();
  expect(await inNode(shim, reads)).toBe("10\n10");
});

test("the wall clock is wrong by what was said, and time goes on evenly", async (context) => {
  context.skip(library === undefined, "no compiler");
  const { shim } = await shimOf("clock");
  const monotonic = "console.log(process.hrtime()[0])";
  const wall = "console.log(Date.now())";
  for (const errorMs of [7_200_000, -7_200_000]) {
    await shim.setClockError(errorMs);
    const before = Date.now();
    const shown = Number(await inNode(shim, wall)) - errorMs;
    expect(shown).toBeGreaterThanOrEqual(before - 1);
    expect(shown).toBeLessThanOrEqual(Date.now() + 1);
    const seconds = Number(await inNode(shim, monotonic));
    expect(Math.abs(seconds - process.hrtime()[0])).toBeLessThan(60);
  }
});

/** Stays alive for a line on its input, then tells what it has seen of its time. */
const spends = `
const until = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const [mono, wall, precise] = [performance.now(), Date.now(), process.hrtime.bigint()];
let last = mono;
let isBack = false;
const watch = setInterval(() => {
  isBack ||= performance.now() < last;
  last = performance.now();
}, 1);
console.log("begun");
process.stdin.once("data", async () => {
  const spent = [performance.now() - mono, Date.now() - wall];
  spent.push(Number(process.hrtime.bigint() - precise) / 1e6);
  const timer = performance.now();
  await until(600);
  clearInterval(watch);
  console.log(JSON.stringify({ spent, isBack, timerMs: performance.now() - timer }));
  process.exit();
});
`;

interface Spent {
  readonly spent: readonly number[];
  readonly isBack: boolean;
  readonly timerMs: number;
}

interface Measured extends Spent {
  /** From before its clocks were changed on. */
  readonly ms: number;
  /** With its clocks changed for certain. */
  readonly changedMs: number;
}

/** What a process whose clocks run at `rate` from after its start says, and how long it took. */
async function spend(shim: Shim, rate: number): Promise<Measured> {
  const env = { ...process.env, ...shim.environment };
  const child = spawn(process.execPath, ["-e", spends], {
    env,
    stdio: ["pipe", "pipe", "inherit"],
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  await lines.next();
  const startMs = performance.now();
  await shim.setClockRate(rate);
  const changedAtMs = performance.now();
  await sleep(1_000);
  const ms = performance.now() - startMs;
  const changedMs = performance.now() - changedAtMs;
  child.stdin.write("\n");
  const timerStartMs = performance.now();
  const told = JSON.parse(String((await lines.next()).value)) as Spent;
  return { ...told, ms, changedMs, timerMs: performance.now() - timerStartMs };
}

test.for([0.8, 1.2])("all clocks and timers run at %f of true time", async (rate, context) => {
  context.skip(library === undefined, "no compiler");
  const { shim } = await shimOf(`rate${rate}`);
  const { ms, changedMs, spent, isBack, timerMs } = await spend(shim, rate);
  for (const seenMs of spent) {
    // Both bounds follow from what passed outside, however long that was.
    expect(seenMs).toBeGreaterThan(changedMs * rate - 50);
    expect(seenMs).toBeLessThan(ms * rate + 500);
  }
  expect(timerMs).toBeGreaterThan(600 / rate - 50);
  expect(isBack).toBe(false);
});
