// Tests of what is left when the power goes: scripts beside this file write to a disk that takes
// back what no sync has made durable.

import { execFile } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { test } from "vitest";
import type { Rng } from "../../src/base/index.ts";
import { Shim, buildShim } from "../chaos/shim.ts";
import { temporaryDirectory } from "./wal/wal-fixtures.ts";

const runMsMax = 60_000;

export class PowerCutDisk {
  readonly path: string;
  readonly shim: Shim;

  constructor(library: string, path: string) {
    this.path = path;
    this.shim = new Shim(library, path, `${path}.shim`);
  }

  /** Runs a script, whose first argument is `path`, to its end; what it has printed. */
  run(script: string, ...args: readonly string[]): Promise<string> {
    const env = { ...process.env, ...this.shim.environment };
    const file = fileURLToPath(new URL(script, import.meta.url));
    const command = [file, this.path, ...args];
    return new Promise((resolve) => {
      execFile(process.execPath, command, { env, timeout: runMsMax }, (_error, stdout) =>
        resolve(stdout),
      );
    });
  }

  async losePower(rng: Rng): Promise<void> {
    await this.shim.losePower(rng);
  }
}

/** A test that gets a new disk. It needs a compiler: without one CI fails, others skip it. */
export const testPowerCut = test.extend<{ disk: PowerCutDisk }>({
  disk: async ({ skip }, use) => {
    const directory = await temporaryDirectory();
    const library = await buildShim(directory);
    skip(library === undefined && process.env["CI"] !== "true", "no compiler");
    await use(new PowerCutDisk(library as string, join(directory, "data")));
  },
});
