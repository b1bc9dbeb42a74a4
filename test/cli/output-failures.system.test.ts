// Both programs with a standard output that nobody reads, or that takes nothing.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { commandOf } from "../ctl/running.ts";
import { serverCommand } from "../support/processes.ts";

const programs = { quorate: [serverCommand], quoratectl: commandOf("quoratectl") };

async function run(line: string, output: "closed" | "full" | "both closed") {
  const [name, ...words] = line.split(" ") as [keyof typeof programs, ...string[]];
  const [file = "", ...args] = [...programs[name], ...words];
  const full = openSync("/dev/full", "w");
  const child = spawn(file, args, { stdio: ["ignore", output === "full" ? full : "pipe", "pipe"] });
  closeSync(full);
  child.stdout?.destroy();
  let err = "";
  child.stderr?.on("data", (chunk: Buffer) => (err += chunk.toString()));
  if (output === "both closed") {
    child.stderr?.destroy();
  }
  const [exit] = (await once(child, "close")) as [number];
  return { exit, err };
}

describe("a reader that has left", () => {
  it.each([
    ["quorate --help", 0],
    ["quorate gateway --help", 0],
    ["quorate check-data --help", 0],
    ["quorate check-data /nonexistent", 2],
    ["quoratectl --help", 0],
  ])("does not disturb %s", async (line, exit) => {
    expect(await run(line, "closed")).toEqual({ exit, err: "" });
  });

  it.each([
    ["quorate --nonsense", 2],
    ["quoratectl completion", 128],
  ])("does not change the exit code of %s", async (line, exit) => {
    expect(await run(line, "both closed")).toMatchObject({ exit });
  });
});

// The exit code 1 of check-data would say that the data is damaged.
it.each([
  ["quorate --version", 1],
  ["quorate gateway --help", 1],
  ["quorate check-data --help", 2],
  ["quoratectl --help", 6],
])("%s says that its output is lost", async (line, exit) => {
  const err = expect.stringMatching(/^\w+: standard output: .*no space left on device.*\n$/);
  expect(await run(line, "full")).toEqual({ exit, err });
});
