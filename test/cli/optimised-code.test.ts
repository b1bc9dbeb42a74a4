// The settings by which a member keeps its optimised code (docs/decisions/memory.md).

import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../storage/wal/wal-fixtures.ts";
import { Resp3Client } from "../protocols/redis/support/resp3-client.ts";
import { ClusterProcesses, MemberProcess, serverCommand } from "../support/processes.ts";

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

test("a member detaches and shrinks no buffer, after which V8 would check each access", async () => {
  const file = join(await temporaryDirectory(), "trace.cjs");
  // The last words show that V8 still tells of it in this way.
  writeFileSync(
    file,
    `require("node:v8").setFlagsFromString("--trace-protector-invalidation");
    process.on("exit", () => {
      require("node:fs").writeSync(1, "the member has ended\\n");
      const buffer = new ArrayBuffer(8);
      structuredClone(buffer, { transfer: [buffer] });
    });`,
  );
  await using cluster = await ClusterProcesses.create(1);
  const { options } = cluster.members[0] as MemberProcess;
  const environment = { NODE_OPTIONS: `--require ${JSON.stringify(file)}` };
  const member = new MemberProcess({ ...options, environment });
  onTestFinished(() => member.stop("SIGKILL"));
  await member.start();
  const client = await Resp3Client.connect(options.clientPort);
  // More than the first segment of the log takes.
  for (let count = 0; count < 600; count++) {
    expect(await client.send(["SET", "key", "x".repeat(10_000)])).toBe("OK");
  }
  expect(await client.send("EVAL return(#string.rep('x',1e7)) 0")).toBe(1e7);
  client.close();
  await member.stop();
  expect(member.log).toMatch(/the member has ended.*ArrayBufferDetaching/s);
  expect(member.log.match(/ArrayBufferDetaching/g)).toHaveLength(1);
});
