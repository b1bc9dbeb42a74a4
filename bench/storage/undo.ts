// npm run bench:undo: what a continuous backup costs the writers, and how long it takes to verify
// it and to undo a flush.
//
//   npm run bench:undo -- --nodes=3 --keys=1000000

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { readArguments } from "../../test/support/read-arguments.ts";
import { compact, put } from "../etcd/workloads.ts";
import { median, untilAtRest } from "../harness/measure.ts";
import { System } from "../harness/systems.ts";
import { closedLoop } from "../load/closed-loop.ts";
import { redisBenchmark } from "../redis/redis-benchmark.ts";

const run = promisify(execFile);
const controlScript = new URL("../../dist/cli/quoratectl.js", import.meta.url).pathname;
const rounds = 11;
const roundSeconds = 5;
const valueBytes = 256;
const hotKeys = 20_000;

/** Each resolves with writes a second. */
const loads: Readonly<Record<string, (system: System) => Promise<number>>> = {
  "SET, 50 clients": (system) => set(system, 1, 60_000, hotKeys),
  "SET, pipelines of 16": (system) => set(system, 16, 200_000, hotKeys),
  "put, 100 in flight": async ({ endpoints }) => {
    const load = { endpoints, inFlight: 100, connections: 10, seconds: roundSeconds };
    const { perSecond } = await closedLoop({ ...load, next: () => put(hotKeys, valueBytes) });
    // Or each round would follow a larger full backup, whose file the disk is still busy with.
    await compact(endpoints);
    return perSecond;
  },
};

function portOf({ endpoints }: System): number {
  return Number(endpoints[0]?.split(":")[1]);
}

function set(system: System, pipeline: number, count: number, keys: number): Promise<number> {
  const what = ["-t", "set", "-r", String(keys), "-d", String(valueBytes)];
  return redisBenchmark(portOf(system), { clients: 50, pipeline }, count, what);
}

function controlArguments({ endpoints }: System, words: readonly string[]): string[] {
  return [controlScript, `--endpoints=${endpoints.join()}`, ...words];
}

async function report(system: System, name: string, ...words: string[]): Promise<void> {
  const sinceMs = performance.now();
  const { stdout } = await run(process.execPath, controlArguments(system, words));
  const seconds = ((performance.now() - sinceMs) / 1_000).toFixed(1);
  console.log(`${name}: ${seconds} s\n  ${stdout.trim().replaceAll("\n", "\n  ")}`);
}

/** The full backup is over before `work` begins. */
async function besideBackup<T>(system: System, path: string, work: () => Promise<T>): Promise<T> {
  const words = ["backup", "save", path, "--continuous"];
  const backup = spawn(process.execPath, controlArguments(system, words), { stdio: "pipe" });
  try {
    await once(backup.stdout, "data");
    await untilAtRest(system);
    return await work();
  } finally {
    backup.kill("SIGINT");
    await once(backup, "exit");
  }
}

async function measureShipping(system: System, directory: string): Promise<void> {
  let path = directory;
  for (const [at, [name, load]] of Object.entries(loads).entries()) {
    const [alone, beside]: [number[], number[]] = [[], []];
    await load(system);
    for (let round = 0; round < rounds; round++) {
      await untilAtRest(system);
      alone.push(await load(system));
      path = join(directory, `${at}-${round}`);
      beside.push(await besideBackup(system, path, () => load(system)));
    }
    const ratio = (median(beside) / median(alone)).toFixed(2);
    const texts = [beside, alone].map((rates) => rates.map(Math.round).join(" "));
    console.log(`${name}: ${ratio}x beside a continuous backup (${texts.join("; alone ")})`);
    await report(system, "verify of the last round", "backup", "verify", path);
  }
}

async function measureTrash(system: System, keys: number): Promise<void> {
  const flush = () => run("redis-cli", ["-p", String(portOf(system)), "FLUSHALL"]);
  await set(system, 64, keys, 1e9);
  for (const share of [0.001, 0.1]) {
    await flush();
    await set(system, 64, share * keys, 1e9);
    await untilAtRest(system);
    await report(system, `restore after ${share * keys} new keys`, "trash", "restore", "--latest");
  }
}

const { values } = readArguments(() =>
  parseArgs({
    options: {
      nodes: { type: "string", default: "3" },
      keys: { type: "string", default: "1000000" },
    },
  }),
);
const system = await System.start("quorate", Number(values.nodes));
await using directory = await mkdtempDisposable(join(tmpdir(), "bench-undo-"));
try {
  await measureShipping(system, directory.path);
  await measureTrash(system, Number(values.keys));
} finally {
  await system.stop();
}
