// Executes simulation runs in a pool of worker processes. One that dies or does not come to its end
// is a run that failed, and does not take the others with it.

import { fork } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { chooseOptions } from "../options.ts";
import type { SimOptions } from "../options.ts";
import type { PlayOrder, Played } from "./player.ts";
import type { Report } from "../run.ts";
import { causeOfEnd } from "../watchdog.ts";

/** Most of what a run allocates is garbage soon, and costs nothing if it dies young. */
const youngGeneration = ["--min-semi-space-size=64", "--max-semi-space-size=64"];

/** Fewer full collections, and bytecode that only some runs run is not compiled again. */
const rareCollections = [
  "--initial-old-space-size=512",
  "--heap-growing-percent=300",
  "--no-memory-reducer",
  "--no-flush-bytecode",
];

/**
 * V8's helper threads take CPU from the run beside this one, and half as much again as the same
 * work takes in place.
 */
const usualThreads = {
  execArgv: [...process.execArgv, ...youngGeneration, ...rareCollections, "--single-threaded"],
};

/** V8's helpers, and a pool of another size than Node's own. */
const otherThreads = { env: { ...process.env, UV_THREADPOOL_SIZE: "13" } };

const here = fileURLToPath(import.meta.url);
const playerPath = join(dirname(here), here.endsWith(".ts") ? "player.ts" : "player.js");

export interface PlayersConfig {
  readonly jobs: number;
  /** Played in this order. */
  readonly orders: readonly PlayOrder[];
  /** In processes with other threads beside the event loop, which must not change a run. */
  readonly withOtherThreads?: boolean;
  /** Another run with as many jobs follows at once, and takes over the processes. */
  readonly isFollowed?: boolean;
  /** Hears of every run that was played, in any order; false ends the run. */
  onPlayed(played: Played): boolean;
}

/** Players between two runs. A new one takes half a minute until its code is optimised. */
const resting: ChildProcess[] = [];

/** One run with just these options. */
export async function playAlone(options: SimOptions): Promise<Report> {
  const { seed } = options;
  let report = lost({ seed, wanted: options }, "it was not played");
  await playAll({
    jobs: 1,
    orders: [{ seed, wanted: options }],
    onPlayed: (played) => {
      ({ report } = played);
      return false;
    },
  });
  return report;
}

/** Resolves when all runs were played, or `onPlayed` has had enough. */
export async function playAll(config: PlayersConfig): Promise<void> {
  const orders = config.orders.values();
  const threads = config.withOtherThreads === true ? otherThreads : usualThreads;
  let isOver = false;
  const player = async (): Promise<void> => {
    let child = config.withOtherThreads === true ? undefined : resting.pop();
    while (!isOver) {
      const next = orders.next();
      if (next.done === true) {
        break;
      }
      const order = next.value;
      child ??= fork(playerPath, { serialization: "advanced", ...threads });
      const played = await playIn(child, order);
      if (typeof played === "string") {
        child.kill("SIGKILL");
        child = undefined;
        isOver ||= !config.onPlayed({ report: lost(order, played), cpuSeconds: 0 });
      } else {
        isOver ||= !config.onPlayed(played);
      }
    }
    if (child !== undefined && config.isFollowed === true) {
      resting.push(child);
    } else {
      child?.disconnect();
    }
  };
  await Promise.all(Array.from({ length: config.jobs }, player));
}

/** How the run went; what became of the player, when it did not tell. */
function playIn(child: ChildProcess, order: PlayOrder): Promise<Played | string> {
  return new Promise((resolve) => {
    const settle = (outcome: Played | string): void => {
      child.off("message", onMessage);
      child.off("exit", onExit);
      resolve(outcome);
    };
    const onMessage = (message: unknown): void => settle(message as Played);
    const onExit = (code: number | null, signal: string | null): void =>
      settle(causeOfEnd(code, signal));
    child.on("message", onMessage);
    child.on("exit", onExit);
    child.send(order);
  });
}

function lost({ seed, wanted }: PlayOrder, failure: string): Report {
  return {
    options: chooseOptions(seed, wanted),
    failure,
    simulatedMs: 0,
    events: 0,
    operations: 0,
    answered: 0,
    faults: new Map(),
    marks: new Map(),
    hash: 0,
  };
}
