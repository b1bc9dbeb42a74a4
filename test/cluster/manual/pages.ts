// Takes configurations from the manual and from deploy/, and runs the programs that use them.

import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";

export const root: string = join(import.meta.dirname, "..", "..", "..");
/** Has requirements.txt; `.ci/run --all` makes it. */
export const python: string = join(root, "build", "python", "bin", "python");

/** The blocks of code below a heading. */
export function blocksOf(page: string, heading: string): string[] {
  const sections = readFileSync(join(root, page), "utf8").split(/^#+ /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? "";
  return Array.from(section.matchAll(/^```\w+\n([\s\S]*?)^```$/gm), ([, code = ""]) => code);
}

/** It is killed when the test ends. */
export class Program {
  out = "";
  err = "";
  readonly #child: ChildProcess;

  constructor(command: string, args: readonly string[], cwd: string, env: object = {}) {
    this.#child = spawn(command, args, { cwd, env: { ...process.env, ...env } });
    this.#child.stdout?.on("data", (bytes: Buffer) => (this.out += bytes.toString()));
    this.#child.stderr?.on("data", (bytes: Buffer) => (this.err += bytes.toString()));
    onTestFinished(() => this.kill());
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null;
  }
}
