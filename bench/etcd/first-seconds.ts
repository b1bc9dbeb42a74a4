// Measures the first seconds of a new cluster, during JIT warm-up.

import type { LoadResult } from "../load/closed-loop.ts";
import { median, type RowFigures, systemNames } from "../harness/measure.ts";
import { rowNamed } from "./rows.ts";
import { System } from "../harness/systems.ts";
import { watchFanOut } from "./workloads.ts";

interface FirstRow {
  readonly name: string;
  run(endpoints: readonly string[]): Promise<LoadResult>;
}

/** One put after another. */
export const firstPuts: FirstRow = {
  name: "put, 1 after a start",
  run: (endpoints) => rowNamed("put, 1").run(endpoints, 1, 2),
};

/** Six puts at a time of a key that thirty clients watch; deliveries are counted. */
export const firstWatches: FirstRow = {
  name: "6 writers and 30 watchers after a start",
  run: (endpoints) => watchFanOut(endpoints, 30, 10, 6),
};

/** Starts a cluster for each round and system, and sends requests at once. */
export async function measureFirstSeconds(
  { name: row, run }: FirstRow,
  nodes: number,
  rounds: number,
): Promise<readonly RowFigures[]> {
  process.stderr.write(`${nodes} nodes: ${row}\n`);
  const figures = new Map<string, RowFigures[]>();
  for (let round = 0; round < rounds; round++) {
    for (const name of systemNames) {
      const system = await System.start(name, nodes);
      try {
        const before = system.usage().cpuSeconds;
        const result = await run(system.endpoints);
        const spent = system.usage().cpuSeconds - before;
        const cpuSecondsPerMillion = (spent / Math.max(1, result.requests)) * 1e6;
        const one = { row, nodes, keys: 0, system: name };
        figures.set(name, [
          ...(figures.get(name) ?? []),
          { ...one, ...result, cpuSecondsPerMillion },
        ]);
      } finally {
        await system.stop();
      }
    }
  }
  return systemNames.map((system) => {
    const all = figures.get(system) ?? [];
    const middle = (of: (each: RowFigures) => number): number => median(all.map(of));
    return {
      ...{ row, nodes, keys: 0, system },
      perSecond: middle(({ perSecond }) => perSecond),
      p50Ms: middle(({ p50Ms }) => p50Ms),
      p99Ms: middle(({ p99Ms }) => p99Ms),
      cpuSecondsPerMillion: middle((each) => each.cpuSecondsPerMillion),
      errors: all.reduce((sum, { errors }) => sum + errors, 0),
    };
  });
}
