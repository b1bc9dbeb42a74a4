// A redis-server of our own (Debian's), and what it answers.

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../../../support/ports.ts";
import type { Answers } from "./answers.ts";
import { type CommandLine, Connection } from "./connection.ts";

export function isRedisInstalled(): boolean {
  const isInstalled = spawnSync("redis-server", ["--version"]).status === 0;
  if (!isInstalled && process.env["CI"] === "true") {
    throw new Error("redis-server must be installed under CI");
  }
  return isInstalled;
}

/** Debian's is 7.0. With 7.4 first on the PATH, comparisons allow for fewer differences. */
export const isRedis70: boolean = / v=7\.0\./.test(
  String(spawnSync("redis-server", ["--version"]).stdout),
);

export class RedisServer {
  readonly port: number;
  readonly #child: ChildProcess;
  readonly #directory: string;
  readonly #connection: Connection;

  private constructor(
    port: number,
    child: ChildProcess,
    directory: string,
    connection: Connection,
  ) {
    this.port = port;
    this.#child = child;
    this.#directory = directory;
    this.#connection = connection;
  }

  /** `more` are further arguments. */
  static async start(...more: readonly string[]): Promise<RedisServer> {
    const directory = await mkdtemp(join(tmpdir(), "quorate-redis-"));
    const [port] = (await freePorts(1)) as [number];
    // Where entries differ in size, `MAXLEN ~` trims other numbers of them (docs/redis.md).
    const flags =
      `--port ${port} --bind 127.0.0.1 --dir ${directory} --appendonly no ` +
      "--notify-keyspace-events EA --stream-node-max-bytes 0";
    const args = [...flags.split(" "), "--save", "", ...more];
    const child = spawn("redis-server", args, { stdio: "ignore" });
    while (child.exitCode === null) {
      try {
        return new RedisServer(port, child, directory, await Connection.open(port));
      } catch {
        await sleep(20);
      }
    }
    throw new Error(`redis-server ended with exit code ${child.exitCode}`);
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  run(lines: readonly CommandLine[], count?: number): Promise<Answers> {
    return this.#connection.run(lines, count);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#connection[Symbol.dispose]();
    if (this.#child.exitCode === null) {
      const ended = once(this.#child, "exit");
      this.#child.kill("SIGKILL");
      await ended;
    }
    await rm(this.#directory, { recursive: true, force: true });
  }
}
