// quoratectl import and export with --redis, while they write nothing for a long time.

import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { runControl } from "../../../src/ctl/main.ts";
import { RedisConnection } from "../../../src/ctl/transfer/redis/redis-connection.ts";
import { isRedisInstalled, RedisServer } from "../../protocols/redis/compare/redis-server.ts";
import { MemoryIo } from "../../support/memory-io.ts";
import { ClusterProcesses } from "../../support/processes.ts";

/** Of 100,000 small keys, without a checksum. */
function savedFile(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-import-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "dump.rdb");
  const keys = "\0\u0001k\u0001v".repeat(100_000);
  writeFileSync(file, `REDIS0011${keys}\u00ff${"\0".repeat(8)}`, "latin1");
  return file;
}

it.each(["checking", "importing"])("shows its progress and hears Ctrl-C while %s", async (what) => {
  await using cluster = await ClusterProcesses.start(1);
  const { terminal } = new MemoryIo();
  const errors = { ...terminal.errors, isTerminal: true, columns: 80 };
  const io = new MemoryIo("", { ...terminal, errors });
  // Progress is shown only for what takes long.
  let nowMs = performance.now();
  // No spies, which would record each of very many calls.
  performance.now = () => (nowMs += 1_000);
  onTestFinished(() => void Reflect.deleteProperty(performance, "now"));
  io.errorWrite = (text) => {
    if (text.includes(what)) {
      // Like a signal, it needs a turn of the event loop.
      setImmediate(() => io.interrupt());
    }
  };
  const args = [
    `--endpoints=${cluster.endpoints[0]}`,
    "import",
    "--redis",
    "--prefix=other",
    savedFile(),
  ];
  expect([await runControl(args, { XDG_CONFIG_HOME: "/nonexistent" }, io), io.out]).toEqual([
    5,
    "",
  ]);
});

it("ends an export that waits for an answer", async () => {
  const io = new MemoryIo();
  const silent = createServer((socket) => socket.once("data", () => io.interrupt()));
  onTestFinished(() => void silent.close());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const { port } = silent.address() as AddressInfo;
  const args = [`--endpoints=127.0.0.1:${port}`, "export", "--redis"];
  expect(await runControl(args, { XDG_CONFIG_HOME: "/nonexistent" }, io), io.err).toBe(5);
});

function open({ port }: RedisServer, answerMs: number): Promise<RedisConnection> {
  const address = { name: "server", host: "127.0.0.1", port };
  return RedisConnection.open(address, { dialMs: 10_000, answerMs });
}

it.skipIf(!isRedisInstalled())("keeps its connection where idle ones are closed", async () => {
  await using server = await RedisServer.start("--timeout", "3");
  using connection = await open(server, 3_000);
  const idle = new Redis(server.port, "127.0.0.1", { retryStrategy: () => null });
  await expect.poll(() => idle.status).toBe("end");
  expect(await connection.run(["EXISTS", "k"])).toBe(0);
});

it.skipIf(!isRedisInstalled())("blames a silent server, but none for its own pauses", async () => {
  await using server = await RedisServer.start();
  using connection = await open(server, 1_000);
  const reply = connection.run(["EXISTS", "k"]);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_100);
  expect(await reply).toBe(0);
  await expect(connection.run(["BLPOP", "k", "0"])).rejects.toThrow("no answer in time");
});
