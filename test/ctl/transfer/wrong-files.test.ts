// A sound file that is given to the wrong command is named as what it is, and not as damaged.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it } from "vitest";
import { control } from "../../support/control.ts";
import { ClusterProcesses } from "../../support/processes.ts";

const directory = mkdtempSync(join(tmpdir(), "quorate-wrong-files-"));
const restore = ["snapshot", "restore", `--data-dir=${join(directory, "data")}`];
const importJson = ["import", "--dry-run"];
const importRedis = [...importJson, "--redis"];

beforeAll(async () => {
  await using cluster = await ClusterProcesses.start(1);
  const endpoints = `--endpoints=${cluster.endpoints[0]}`;
  for (const command of [
    ["snapshot", "save", join(directory, "backup")],
    ["export", "--redis", `--output=${join(directory, "rdb")}`],
  ]) {
    const { exit, err } = await control([endpoints, ...command]);
    expect(exit, err).toBe(0);
  }
  writeFileSync(join(directory, "gzip"), gzipSync("anything"));
  writeFileSync(join(directory, "zip"), "PK\u0003\u0004 and a compressed backup");
});

afterAll(() => rmSync(directory, { recursive: true }));

it.each([
  ["gzip", [restore, [...restore, "--skip-hash-check"], importJson, importRedis], "with gunzip"],
  ["zip", [["snapshot", "status"], importJson, importRedis], "with unzip"],
  ["rdb", [restore, importJson], "quoratectl import --redis"],
  ["backup", [importJson, importRedis], "quoratectl snapshot restore"],
])("tells what to do with the file %s", async (name, commands, advice) => {
  for (const command of commands) {
    const { exit, err } = await control([...command, join(directory, name)]);
    expect(exit).not.toBe(0);
    expect(err, command.join(" ")).toContain(advice);
  }
});

it("asks for --redis with the address of a server, and does not show its password", async () => {
  expect(await control([...importJson, "redis://user:secret@127.0.0.1"])).toEqual({
    exit: 128,
    out: "",
    err: "Error: import takes an address only with --redis\n",
  });
});
