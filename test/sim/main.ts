// npm run sim -- [--seed N | --seeds A..B | --runs N] [--faults a,b,...] [--secs S] [--trace]
//                [--jobs N] [--twice N] [--shrink] [--until-failure] [--no-corpus]
//                [--auth] [--redis] [--cache] [--dynamodb] [--lease-reads] [--least-speed H]
//
// Plays runs of simulated clusters and fails when a promise was broken, or when the batch was too
// small to prove anything, or slower than so many simulated hours a CPU-minute. Without a seed it
// plays fresh ones, one or as many as --runs says, and prints which. With --auth all runs have
// users, with --redis Redis clients, with --cache those of a cache, with --dynamodb those of
// tables, and with --lease-reads leaders that read by a lease, not only those whose seed says so.
// With --twice so many, from the first on, are played again in other processes, and must go the
// same way.

import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { keep, regressions } from "./corpus.ts";
import { readArguments } from "../support/read-arguments.ts";
import { chooseOptions, faultKinds } from "./options.ts";
import type { FaultKind, SimOptions } from "./options.ts";
import type { Played } from "./workload/player.ts";
import { playAll } from "./workload/players.ts";
import { ProgressBar } from "./progress-bar.ts";
import { playAgain } from "./repeat.ts";
import { simulate } from "./run.ts";
import type { Report } from "./run.ts";
import { shrink } from "./shrink.ts";
import { Summary } from "./summary.ts";

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

const { values } = readArguments(() =>
  parseArgs({
    options: {
      seed: { type: "string" },
      seeds: { type: "string" },
      runs: { type: "string" },
      jobs: { type: "string", default: "1" },
      twice: { type: "string", default: "0" },
      faults: { type: "string" },
      secs: { type: "string" },
      trace: { type: "boolean", default: false },
      shrink: { type: "boolean", default: false },
      "until-failure": { type: "boolean", default: false },
      "no-corpus": { type: "boolean", default: false },
      auth: { type: "boolean", default: false },
      redis: { type: "boolean", default: false },
      cache: { type: "boolean", default: false },
      dynamodb: { type: "boolean", default: false },
      "lease-reads": { type: "boolean", default: false },
      "least-speed": { type: "string", default: "0" },
    },
  }),
);

// Stacks are costly, and the store says what it misses by throwing.
Error.stackTraceLimit = values.trace ? 30 : 3;

/** Fresh seeds begin below it: far more than were ever played, and short enough to type. */
const freshSeedMax = 1e12;

/** The seeds to play, in this order. */
function chosenSeeds(): readonly number[] {
  const text = values.seeds ?? values.seed;
  if (text === undefined) {
    const fresh = randomInt(freshSeedMax);
    const runs = Number(values.runs ?? 1);
    if (!(runs >= 1)) {
      throw new Error(`not a number of runs: ${values.runs}`);
    }
    say(`seeds ${fresh}..${fresh + runs - 1}`);
    return seedsFrom(fresh, runs);
  }
  const [from, to = from] = text.split("..").map(Number);
  if (from === undefined || to === undefined || !Number.isSafeInteger(from) || !(to >= from)) {
    throw new Error(`not a seed or a range A..B: ${text}`);
  }
  return seedsFrom(from, to - from + 1);
}

function seedsFrom(first: number, runs: number): readonly number[] {
  return Array.from({ length: runs }, (_, i) => first + i);
}

/** How many runs are played at once. */
function chosenJobs(): number {
  const jobs = Number(values.jobs);
  if (!(jobs >= 1)) {
    throw new Error(`not a number of jobs: ${values.jobs}`);
  }
  return jobs;
}

/** The seeds whose runs are to be played again. */
function seedsToRepeat(seeds: readonly number[]): readonly number[] {
  const runs = Number(values.twice);
  if (!(runs >= 0 && runs <= seeds.length)) {
    throw new Error(`not a number of these ${seeds.length} runs: ${values.twice}`);
  }
  return seeds.slice(0, runs);
}

/** What a run can be told to have, whatever its seed says. */
const wantedParts = {
  ...(values.auth && { auth: true }),
  ...(values.redis && { redis: true, cache: false }),
  ...(values.cache && { redis: true, cache: true }),
  ...(values.dynamodb && { dynamodb: true }),
  ...(values["lease-reads"] && { leaseReads: true }),
};

function overrides(): Partial<SimOptions> {
  const wanted: { faults?: FaultKind[]; faultSecs?: number } & Partial<SimOptions> = {
    ...wantedParts,
  };
  if (values.faults !== undefined) {
    const names = values.faults.split(",").filter((name) => name !== "");
    const unknown = names.find((name) => !faultKinds.includes(name as FaultKind));
    if (unknown !== undefined) {
      throw new Error(`no such fault: ${unknown}; there are ${faultKinds.join(", ")}`);
    }
    wanted.faults = names as FaultKind[];
  }
  if (values.secs !== undefined) {
    wanted.faultSecs = Number(values.secs);
  }
  return wanted;
}

/** The runs of the corpus; returns how many failed. */
async function replayCorpus(): Promise<number> {
  let failed = 0;
  const corpus = regressions();
  if (corpus.length === 0) {
    throw new Error("there are no regressions to play");
  }
  await playAll({
    jobs: readArguments(chosenJobs),
    orders: corpus.map(({ options }) => ({ seed: options.seed, wanted: options })),
    isFollowed: !values.trace,
    onPlayed: ({ report: { options, failure } }) => {
      if (failure !== undefined) {
        failed++;
        const name = corpus.find((run) => run.options.seed === options.seed)?.name;
        say(`regression ${name} FAILED: ${failure}`);
      }
      return true;
    },
  });
  say(`${corpus.length} runs that failed once, ${failed} failed`);
  return failed;
}

/** Plays runs in processes of their own, as they may never end; here when they are traced. */
async function play(
  seeds: readonly number[],
  wanted: Partial<SimOptions>,
  onPlayed: (played: Played) => boolean,
): Promise<void> {
  if (!values.trace) {
    const orders = seeds.map((seed) => ({ seed, wanted }));
    await playAll({ jobs: readArguments(chosenJobs), orders, onPlayed });
    return;
  }
  for (const seed of seeds) {
    const started = process.cpuUsage();
    const report = await simulate(chooseOptions(seed, wanted), say);
    const { user, system } = process.cpuUsage(started);
    if (!onPlayed({ report, cpuSeconds: (user + system) / 1e6 })) {
      return;
    }
  }
}

async function main(): Promise<boolean> {
  const seeds = readArguments(chosenSeeds);
  const wanted = readArguments(overrides);
  const repeated = readArguments(() => seedsToRepeat(seeds));
  const hashes = new Map<number, number>();
  const summary = new Summary();
  const bar = new ProgressBar(seeds.length);
  const failedRegressions = values["no-corpus"] ? 0 : await replayCorpus();
  const failed: Report[] = [];
  await play(seeds, wanted, (played) => {
    const { report } = played;
    summary.add(played);
    hashes.set(report.options.seed, report.hash);
    bar.show(summary.runs, `${summary.failures.length} failed`);
    if (report.failure !== undefined) {
      bar.clear();
      say(`seed ${report.options.seed} FAILED: ${report.failure}`);
      say(`options ${JSON.stringify(report.options)}`);
      failed.push(report);
    }
    return report.failure === undefined || !values["until-failure"];
  });
  bar.clear();
  if (values.shrink) {
    for (const report of failed) {
      say(`kept as ${keep(report)}`);
      keep(await shrink(report, say));
    }
  }
  say(summary.render());
  const otherRuns = await playAgain(repeated, hashes, wanted);
  for (const line of [...otherRuns, `${repeated.length} runs were played again`]) {
    say(line);
  }
  const shortfalls = summary.shortfalls(
    seeds.length,
    values.faults === undefined &&
      values.secs === undefined &&
      Object.keys(wantedParts).length === 0,
  );
  if (!(summary.hoursPerMinute >= Number(values["least-speed"]))) {
    shortfalls.push(`${summary.hoursPerMinute.toFixed(2)} simulated hours a CPU-minute`);
  }
  for (const shortfall of shortfalls) {
    say(`TOO LITTLE: ${shortfall}`);
  }
  const failures = summary.failures.length + failedRegressions + otherRuns.length;
  return failures === 0 && shortfalls.length === 0;
}

process.exitCode = (await main()) ? 0 : 1;
