// npm run bench:recovery: backups, restores, a new member's catching up and starts after a kill, of
// one member whose keys were overwritten at random just before.
//
//   npm run bench:recovery -- --keys=3000000 --stores=quorate,etcd,redis-keys

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { KvClient } from "../../test/support/kv-client.ts";
import { readArguments } from "../../test/support/read-arguments.ts";
import { closedLoop } from "../load/closed-loop.ts";
import { median, systemNames } from "../harness/measure.ts";
import { redisBenchmark } from "../redis/redis-benchmark.ts";
import { System, type SystemName } from "../harness/systems.ts";
import { compact, fill, put } from "../etcd/workloads.ts";
import { catchUp, restoreBackup, saveBackup } from "./copies.ts";

const valueBytes = 100;
const overwrites = 400_000;
/** Of one round of the load that runs beside a backup. */
const roundWrites = 10_000;
const flags = ["--memory-budget=1GiB"];

interface Store {
  readonly system: SystemName;
  fill(system: System, keys: number): Promise<unknown>;
  /** Resolves with writes a second. */
  overwrite(system: System, keys: number, count: number): Promise<number>;
}

const etcdKeys: Omit<Store, "system"> = {
  fill: ({ endpoints }, keys) => fill(endpoints, keys, valueBytes).then(() => compact(endpoints)),
  overwrite: async ({ endpoints }, keys, requestsMax) => {
    const load = { endpoints, inFlight: 500, connections: 10, seconds: 600, requestsMax };
    return (await closedLoop({ ...load, next: () => put(keys, valueBytes) })).perSecond;
  },
};

function setAtRandom({ endpoints }: System, keys: number, count: number): Promise<number> {
  const what = ["-t", "set", "-r", String(keys), "-d", String(valueBytes)];
  const port = Number(endpoints[0]?.split(":")[1]);
  return redisBenchmark(port, { clients: 10, pipeline: 50 }, count, what);
}

const stores = new Map<string, Store>([
  ...systemNames.map((system): [string, Store] => [system, { system, ...etcdKeys }]),
  [
    "redis-keys",
    {
      system: "quorate",
      fill: (system, keys) => setAtRandom(system, keys, keys),
      overwrite: setAtRandom,
    },
  ],
]);

/** Adds to the note of `work` how long it has held up another client's write at most. */
async function probed({ endpoints }: System, work: Promise<string>): Promise<string> {
  const client = new KvClient(endpoints[0] as string);
  let isDone = false;
  let longestMs = 0;
  const probe = async (): Promise<void> => {
    for (; !isDone; await sleep(20)) {
      const sinceMs = performance.now();
      await client.put("probe", "", 60_000);
      longestMs = Math.max(longestMs, performance.now() - sinceMs);
    }
    client.close();
  };
  const [note] = await Promise.all([work.finally(() => (isDone = true)), probe()]);
  return `${note}, longest put ${longestMs.toFixed(0)} ms`;
}

/** Prints how long `work` takes, what it costs the member, and its note. */
async function report(system: System, name: string, work: () => Promise<unknown>): Promise<void> {
  const residentMiB = (): number => Math.round(system.usage().residentBytes / 2 ** 20);
  const samples = [residentMiB()];
  const sampler = setInterval(() => samples.push(residentMiB()), 50);
  const [sinceMs, cpuBefore] = [performance.now(), system.usage().cpuSeconds];
  const note = await work().finally(() => clearInterval(sampler));
  const seconds = ((performance.now() - sinceMs) / 1_000).toFixed(1);
  const cpuSeconds = (system.usage().cpuSeconds - cpuBefore).toFixed(1);
  const cost = `${cpuSeconds} s of CPU, from ${samples[0]} to ${Math.max(...samples)} MiB`;
  console.log(`  ${name}: ${seconds} s, ${cost}${typeof note === "string" ? `, ${note}` : ""}`);
}

async function measure(
  store: Store,
  system: System,
  keys: number,
  directory: string,
): Promise<void> {
  await store.fill(system, keys);
  const alone = await store.overwrite(system, keys, overwrites);
  await report(system, "backup", () => probed(system, saveBackup(system, directory)));
  const rates: number[] = [];
  let isSaved = false;
  const write = async (): Promise<void> => {
    while (!isSaved) {
      rates.push(await store.overwrite(system, keys, roundWrites));
    }
  };
  const saved = report(system, "backup beside writes", () => saveBackup(system, directory));
  await Promise.all([saved.finally(() => (isSaved = true)), write()]);
  console.log(
    `  writes a second: ${median(rates).toFixed(0)} beside it, ${alone.toFixed(0)} alone`,
  );
  await system.halt("SIGKILL");
  await report(system, "start after a kill", () => system.launch());
  if (store.system === "quorate") {
    await system.halt("SIGKILL");
    await report(system, "the same with 128 MiB", () => system.launch(["--memory-budget=128MiB"]));
    await system.halt("SIGTERM");
    await system.launch();
    await report(system, "restore", () => restoreBackup(directory));
    await report(system, "new member", () => probed(system, catchUp(system, directory, flags)));
  }
}

const { values } = readArguments(() =>
  parseArgs({
    options: {
      keys: { type: "string", default: "3000000" },
      stores: { type: "string", default: [...stores.keys()].join() },
    },
  }),
);
for (const name of values.stores.split(",")) {
  const store = stores.get(name);
  if (store === undefined) {
    throw new Error(`no such store; there are: ${[...stores.keys()].join(", ")}`);
  }
  console.log(name);
  const system = await System.start(store.system, 1, { flags });
  await using directory = await mkdtempDisposable(join(tmpdir(), "bench-copies-"));
  try {
    await measure(store, system, Number(values.keys), directory.path);
  } finally {
    await system.stop();
  }
}
