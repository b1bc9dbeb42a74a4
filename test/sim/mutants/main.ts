// npm run sim:mutants -- [--only a,b] [--seeds N] [--jobs N]: plants each mutant into a copy of the
// sources and plays runs until one fails. A mutant that survives fails the batch, and so does a run
// that fails without it too.

import { spawn } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { readArguments } from "../../support/read-arguments.ts";
import { mutants } from "./list.ts";
import type { Change, Mutant } from "./mutant.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");

/** Of what is shown of a failure, characters. */
const widthMax = 110;

interface Outcome {
  /** Runs until it was found; undefined when it was not. */
  readonly runs: number | undefined;
  readonly failure: string;
}

function change(copy: string, { file, find, replace }: Change): void {
  const path = join(copy, file);
  const source = readFileSync(path, "utf8");
  if (source.split(find).length !== 2) {
    throw new Error(`its place is not once in ${file}: ${find}`);
  }
  writeFileSync(
    path,
    source.replace(find, () => replace),
  );
}

function copySources(): string {
  const copy = mkdtempSync(join(tmpdir(), "quorate-mutant-"));
  for (const folder of ["src", "test"]) {
    cpSync(join(root, folder), join(copy, folder), { recursive: true });
  }
  for (const name of ["package.json", "tsconfig.json"]) {
    cpSync(join(root, name), join(copy, name));
  }
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  return copy;
}

function plant(copy: string, mutant: Mutant): void {
  change(copy, mutant);
  if (mutant.also !== undefined) {
    change(copy, mutant.also);
  }
}

/** What a program of Node said, on both of its streams. */
function run(copy: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    const stdio = ["ignore", "pipe", "pipe"] as const;
    const child = spawn(process.execPath, args, { cwd: copy, stdio: [...stdio] });
    let output = "";
    child.stdout.on("data", (chunk: Buffer) => {
      output += chunk.toString();
    });
    child.stderr.on("data", (chunk: Buffer) => {
      output += chunk.toString();
    });
    child.on("close", () => resolve(output));
  });
}

async function compile(copy: string): Promise<void> {
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  await run(copy, [compiler, "-p", join(copy, "test/sim/tsconfig.json")]);
}

function play(copy: string, args: readonly string[]): Promise<string> {
  return run(copy, [join(copy, "build/sim/test/sim/main.js"), "--no-corpus", ...args]);
}

/** Plays runs until one fails. */
async function hunt(
  copy: string,
  flags: readonly string[],
  seeds: number,
  jobs: string,
): Promise<Outcome> {
  const range = ["--seeds", `1..${seeds}`, ...flags];
  const output = await play(copy, ["--until-failure", "--jobs", jobs, ...range]);
  const found = /^seed (\d+) FAILED: (.*)$/m.exec(output);
  const runs = found === null ? undefined : Number(found[1]);
  const shortfall = /^TOO LITTLE: .*$/m.exec(output)?.[0] ?? "";
  return { runs, failure: (found?.[2] ?? shortfall).slice(0, widthMax) };
}

/** Plants it and hunts it. */
async function outcomeOf(mutant: Mutant, seeds: number, jobs: string): Promise<Outcome> {
  const copy = copySources();
  try {
    plant(copy, mutant);
    await compile(copy);
    const { flags = [] } = mutant;
    const outcome = await hunt(copy, flags, seeds, jobs);
    if (outcome.runs === undefined) {
      return outcome;
    }
    const unchanged = await play(root, ["--seed", String(outcome.runs), ...flags]);
    return /^1 runs, 0 failed$/m.test(unchanged)
      ? outcome
      : { runs: undefined, failure: `seed ${outcome.runs} does not pass without it either` };
  } finally {
    rmSync(copy, { recursive: true });
  }
}

async function main(): Promise<boolean> {
  const { values } = readArguments(() =>
    parseArgs({
      options: {
        only: { type: "string" },
        seeds: { type: "string", default: "2000" },
        jobs: { type: "string", default: "1" },
      },
    }),
  );
  const only = values.only?.split(",");
  let survivors = 0;
  await compile(root);
  process.stdout.write("mutant                        runs  how it was found\n");
  for (const mutant of mutants) {
    if (only === undefined || only.includes(mutant.name)) {
      const { runs, failure } = await outcomeOf(mutant, Number(values.seeds), values.jobs);
      survivors += runs === undefined ? 1 : 0;
      const count = String(runs ?? "none").padStart(6);
      process.stdout.write(`${mutant.name.padEnd(28)}${count}  ${failure}\n`);
    }
  }
  return survivors === 0;
}

process.exitCode = (await main()) ? 0 : 1;
