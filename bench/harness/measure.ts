// Rows measured on systems that run side by side and alternate, so that a noisy machine is noisy
// for all; the figures are medians of the rounds.

import { setTimeout } from "node:timers/promises";
import type { LoadResult } from "../load/closed-loop.ts";
import type { Row } from "../etcd/rows.ts";
import { hasEtcd, System, type SystemName, type SystemOptions } from "./systems.ts";
import { fill } from "../etcd/workloads.ts";

export interface RowFigures {
  readonly row: string;
  readonly nodes: number;
  readonly keys: number;
  readonly system: SystemName;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Of all members together. */
  readonly cpuSecondsPerMillion: number;
  readonly errors: number;
}

/**
 * After so many requests the code that serves them is compiled, but for a few functions: V8's
 * compiler threads are busy for the first 25,000 puts that come one by one.
 */
const warmUpRequests = 30_000;
const warmUpSecondsMax = 25;

/** A system is at rest when it takes less than this share of a core for a while. */
const restingCoreShare = 0.1;
const restingMs = 500;
const restingWaitMsMax = 30_000;

export interface Effort {
  readonly keys: number;
  readonly rounds: number;
  readonly seconds: number;
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

/** The median rate on each port. All are warmed up first, and then take turns round by round. */
export async function alternate(
  ports: readonly number[],
  rounds: number,
  measureRate: (port: number) => Promise<number>,
  warmUpPort: (port: number) => Promise<unknown> = measureRate,
): Promise<number[]> {
  for (const port of ports) {
    await warmUpPort(port);
  }
  const rates = ports.map((): number[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [at, port] of ports.entries()) {
      rates[at]?.push(await measureRate(port));
    }
  }
  return rates.map(median);
}

export const systemNames: readonly SystemName[] = hasEtcd() ? ["quorate", "etcd"] : ["quorate"];

/** Starts a cluster of each system, filled, and stops them when `use` has ended. */
export async function withSystems<T>(
  nodes: number,
  keys: number,
  use: (systems: readonly System[]) => Promise<T>,
  options: SystemOptions = {},
): Promise<T> {
  const systems: System[] = [];
  try {
    for (const name of systemNames) {
      const system = await System.start(name, nodes, options);
      systems.push(system);
      await fill(system.endpoints, keys);
    }
    return await use(systems);
  } finally {
    await Promise.all(systems.map((system) => system.stop()));
  }
}

/** One system serves from compiled code at once, the other once it has been used. */
async function warmUp(run: () => Promise<number>): Promise<void> {
  const endMs = performance.now() + warmUpSecondsMax * 1_000;
  let requests = 0;
  while (requests < warmUpRequests && performance.now() < endMs) {
    requests += await run();
  }
}

/** What goes on in the background would slow down the next round, which is the other system's. */
export async function untilAtRest(system: System): Promise<void> {
  const endMs = performance.now() + restingWaitMsMax;
  for (let share = 1; share >= restingCoreShare && performance.now() < endMs;) {
    const before = system.usage().cpuSeconds;
    await setTimeout(restingMs);
    share = ((system.usage().cpuSeconds - before) * 1_000) / restingMs;
  }
}

export async function measure(
  row: Row,
  systems: readonly System[],
  effort: Effort,
  run = (system: System): Promise<LoadResult> =>
    row.run(system.endpoints, effort.keys, effort.seconds),
): Promise<RowFigures[]> {
  const { keys, rounds } = effort;
  process.stderr.write(`${systems[0]?.size ?? 0} nodes, ${keys} keys: ${row.name}\n`);
  const results = new Map<System, { result: LoadResult; cpuSecondsPerMillion: number }[]>();
  const settle = (system: System) => (row.leavesWork === true ? untilAtRest(system) : undefined);
  for (const system of systems) {
    await warmUp(async () => (await run(system)).requests);
    await settle(system);
  }
  for (let round = 0; round < rounds; round++) {
    // The order rotates round by round, so that neither always runs on the other's heels.
    for (const system of round % 2 === 0 ? systems : [...systems].reverse()) {
      const before = system.usage().cpuSeconds;
      const result = await run(system);
      const spent = system.usage().cpuSeconds - before;
      const cpuSecondsPerMillion = (spent / Math.max(1, result.requests)) * 1e6;
      results.set(system, [...(results.get(system) ?? []), { result, cpuSecondsPerMillion }]);
      await settle(system);
    }
  }
  return systems.map((system) => {
    const all = results.get(system) ?? [];
    return {
      row: row.name,
      nodes: system.size,
      keys,
      system: system.name,
      perSecond: median(all.map(({ result }) => result.perSecond)),
      p50Ms: median(all.map(({ result }) => result.p50Ms)),
      p99Ms: median(all.map(({ result }) => result.p99Ms)),
      cpuSecondsPerMillion: median(all.map((each) => each.cpuSecondsPerMillion)),
      errors: all.reduce((sum, { result }) => sum + result.errors, 0),
    };
  });
}
