// Node.js' compile cache, as the built server uses it.

import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../storage/wal/wal-fixtures.ts";
import { serverCommand } from "../support/processes.ts";

/** Node.js' own account of the cache. */
function start(home: string | undefined): string {
  const env = { PATH: process.env["PATH"], HOME: home, NODE_DEBUG_NATIVE: "COMPILE_CACHE" };
  const { status, stderr } = spawnSync(serverCommand, ["--version"], { env, encoding: "utf8" });
  expect(status).toBe(0);
  return stderr;
}

test("a start uses what the one before has cached in the user's home", async () => {
  const home = await temporaryDirectory();
  const accepted = /server\.cjs was accepted/;
  expect(start(home)).not.toMatch(accepted);
  expect(readdirSync(`${home}/.cache/quorate`)).toHaveLength(1);
  expect(start(home)).toMatch(accepted);
});

test("a server starts without a home, or with one that cannot be written", () => {
  expect(start(undefined)).not.toContain("server.cjs");
  expect(start("/dev/null")).not.toContain("accepted");
});
