// The server in a hostile environment: stray signals, deleted files, and unread log output.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  constants,
  cpSync,
  openSync,
  readSync,
  rmSync,
  symlinkSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { must } from "../../src/base/index.ts";
import { LogOutput } from "../../src/cli/log/log-output.ts";
import { connect, keyBytes } from "../../src/client/transport/index.ts";
import { Resp3Client } from "../protocols/redis/support/resp3-client.ts";
import { temporaryDirectory } from "../storage/wal/wal-fixtures.ts";
import { freePorts } from "../support/ports.ts";
import { ClusterProcesses, serverCommand } from "../support/processes.ts";

const patience = { timeout: 20_000 };

function open(path: string, flags: number): number {
  const file = openSync(path, flags);
  onTestFinished(() => closeSync(file));
  return file;
}

function untilBlocked(step: () => unknown): void {
  expect(() => {
    for (;;) {
      step();
    }
  }).toThrow("EAGAIN");
}

/** It is full of empty lines; `read` returns all others so far. */
async function fullPipe(): Promise<{ path: string; file: number; read: () => string }> {
  const path = join(await temporaryDirectory(), "pipe");
  execFileSync("mkfifo", [path]);
  const file = open(path, constants.O_RDWR | constants.O_NONBLOCK);
  untilBlocked(() => writeSync(file, "\n"));
  const chunks: Buffer[] = [];
  const read = (): string => {
    untilBlocked(() => {
      const chunk = Buffer.alloc(65_536);
      chunks.push(chunk.subarray(0, readSync(file, chunk)));
    });
    return Buffer.concat(chunks).toString().trimStart();
  };
  return { path, file, read };
}

async function put(endpoint: string): Promise<void> {
  const { timeout } = patience;
  await using client = connect({
    endpoints: [endpoint],
    dialTimeoutMs: timeout,
    callTimeoutMs: timeout,
  });
  await client.put({ key: keyBytes("a") });
}

/** Resolves once a write is acknowledged, with what stops the server and gives its exit code. */
async function serveLoggingTo(file: number, output: string): Promise<() => Promise<unknown>> {
  const [clientPort, peerPort] = await freePorts(2);
  const flags = [
    `--data-dir=${await temporaryDirectory()}`,
    `--listen-client-urls=http://127.0.0.1:${clientPort}`,
    `--advertise-client-urls=http://127.0.0.1:${clientPort}`,
    `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
    `--log-outputs=${output}`,
  ];
  const child = spawn(serverCommand, flags, {
    stdio: ["ignore", output === "stdout" ? file : "ignore", output === "stderr" ? file : "ignore"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  await put(`127.0.0.1:${clientPort}`);
  return async () => {
    child.kill();
    return (await once(child, "exit"))[0];
  };
}

it.each(["stderr", "stdout"])(
  "serves while nobody reads its %s, and logs later",
  async (output) => {
    const pipe = await fullPipe();
    const stop = await serveLoggingTo(open(pipe.path, constants.O_WRONLY), output);
    await expect.poll(pipe.read, patience).toContain("ready to serve");
    untilBlocked(() => writeSync(pipe.file, "\n"));
    expect(await stop()).toBe(0);
  },
);

it("serves while writes to its log fail", async () => {
  const stop = await serveLoggingTo(open("/dev/null", constants.O_RDONLY), "stderr");
  expect(await stop()).toBe(0);
});

it("keeps a mebibyte of lines whole and in order, and counts the others", async () => {
  const pipe = await fullPipe();
  const output = new LogOutput(pipe.file, (count) => output.write(`lost ${count}\n`));
  const lines = Array.from({ length: 150 }, (_, at) => `${100 + at}${"é".repeat(4_998)}\n`);
  lines.forEach((line) => output.write(line));
  await expect.poll(pipe.read, patience).toContain("lost");
  expect(pipe.read()).toBe(`${lines.slice(0, 105).join("")}lost 45\n`);
});

it.each(["SIGHUP", "SIGUSR1", "SIGUSR2"] as const)("ignores %s", async (signal) => {
  await using cluster = await ClusterProcesses.start(1);
  const member = must(cluster.members[0]);
  member.signal(signal);
  await expect.poll(() => member.log, patience).toContain("ignored a signal");
  await put(member.endpoint);
  expect(member.log).not.toContain("Debugger");
});

it("stops when a file is removed that its next start needs", async () => {
  await using cluster = await ClusterProcesses.start(1);
  const member = must(cluster.members[0]);
  rmSync(join(member.options.dataDirectory, "state-1/CURRENT"));
  await expect.poll(() => member.running, patience).toBe(false);
  expect(member.log).toContain("CURRENT was removed while in use");
});

it("serves its first script, password and WebSocket while its package is replaced", async () => {
  const root = join(import.meta.dirname, "../..");
  const parent = await temporaryDirectory();
  const installed = join(parent, "quorate");
  const late = ["node_modules/bcryptjs", "node_modules/wasmoon-lua5.1"];
  for (const path of ["bin", "dist/cli", "dist/base", "package.json", ...late]) {
    cpSync(join(root, path), join(installed, path), { recursive: true });
  }
  symlinkSync(join(root, "node_modules"), join(parent, "node_modules"));
  await using cluster = await ClusterProcesses.create(1);
  const member = must(cluster.members[0]);
  await member.start({ command: join(installed, "bin/quorate") });
  rmSync(parent, { recursive: true });

  const redis = await Resp3Client.connect(member.options.clientPort);
  onTestFinished(() => redis.close());
  expect(await redis.send(["EVAL", "return redis.call('incr', 'n')", "0"])).toBe(1);
  const body = JSON.stringify({ name: "reader", password: "secret" });
  const added = await fetch(`http://${member.endpoint}/v3/auth/user/add`, { method: "POST", body });
  expect(added.status).toBe(200);
  const socket = new WebSocket(`ws://${member.endpoint}/v3/watch`);
  onTestFinished(() => socket.close());
  await Promise.race([once(socket, "open"), once(socket, "close")]);
  expect(socket.readyState).toBe(WebSocket.OPEN);
});
