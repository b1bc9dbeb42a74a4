// A worker process that executes simulation runs one at a time and reports each result.

import { chooseOptions } from "../options.ts";
import type { SimOptions } from "../options.ts";
import { simulate } from "../run.ts";
import type { Report } from "../run.ts";
import { watched } from "../watchdog.ts";

/** Of the processor's time. The longest runs take a tenth of it on a slow machine. */
const lifeSecondsMax = 240;

export interface PlayOrder {
  readonly seed: number;
  readonly wanted: Partial<SimOptions>;
}

export interface Played {
  readonly report: Report;
  readonly cpuSeconds: number;
}

// Stacks are costly, and the store says what it misses by throwing.
Error.stackTraceLimit = 3;

async function play({ seed, wanted }: PlayOrder): Promise<void> {
  const started = process.cpuUsage();
  const report = await watched(() => simulate(chooseOptions(seed, wanted)), lifeSecondsMax);
  const { user, system } = process.cpuUsage(started);
  const played: Played = { report, cpuSeconds: (user + system) / 1e6 };
  process.send?.(played);
}

process.on("message", (order: PlayOrder) => {
  void play(order);
});
