// The settings by which a member keeps its optimised code (docs/decisions/process-settings.md).

import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../storage/wal-fixtures.ts";
import { serverCommand } from "../support/processes.ts";

/** Optimises a function on objects of which none stays alive, and collects garbage. */
const probe = `process.on("exit", () => {
  require("node:v8").setFlagsFromString("--allow-natives-syntax --expose-gc");
  const collect = require("node:vm").runInNewContext("gc");
  const native = (name) => new Function("f", "return %" + name + "(f)");
  globalThis.ShortLived = class { size = 1; };
  const sizeOf = (object) => object.size;
  const use = () => sizeOf(new ShortLived());
  native("PrepareFunctionForOptimization")(sizeOf);
  for (let i = 0; i < 20; i++) use();
  native("OptimizeFunctionOnNextCall")(sizeOf);
  use();
  const before = native("GetOptimizationStatus")(sizeOf);
  for (let i = 0; i < 10; i++) collect();
  const isKept = native("GetOptimizationStatus")(sizeOf) === before;
  console.log(JSON.stringify({ isKept, flags: process.execArgv }));
});`;

async function probed(command: string, ...args: readonly string[]): Promise<unknown> {
  const file = join(await temporaryDirectory(), "probe.cjs");
  writeFileSync(file, probe);
  const env = { ...process.env, NODE_OPTIONS: `--require ${JSON.stringify(file)}` };
  const lines = execFileSync(command, args, { env, encoding: "utf8" }).trimEnd().split("\n");
  return JSON.parse(lines.at(-1) ?? "");
}

test("optimised code outlives full collections, as it does not in a bare Node.js", async () => {
  expect(await probed(process.execPath, "-e", "0")).toMatchObject({ isKept: false });
  expect(await probed(serverCommand, "--version")).toEqual({
    isKept: true,
    // The collections that V8 begins in an idle process would discard it all the same.
    flags: expect.arrayContaining(["--no-memory-reducer"]),
  });
});
