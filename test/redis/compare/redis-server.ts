// A redis-server of our own (Debian's), and what it answers.

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../../support/ports.ts";
import { type Answers, parseAnswers } from "./answers.ts";

export type CommandLine = readonly string[];

export function isRedisInstalled(): boolean {
  const isInstalled = spawnSync("redis-server", ["--version"]).status === 0;
  if (!isInstalled && process.env["CI"] === "true") {
    throw new Error("redis-server must be installed under CI");
  }
  return isInstalled;
}

/** One character for each byte, in commands and answers. */
export class RedisServer {
  readonly port: number;
  readonly #child: ChildProcess;
  readonly #directory: string;
  readonly #socket: Socket;

  private constructor(port: number, child: ChildProcess, directory: string, socket: Socket) {
    this.port = port;
    this.#child = child;
    this.#directory = directory;
    this.#socket = socket;
  }

  /** `more` are further arguments. */
  static async start(...more: readonly string[]): Promise<RedisServer> {
    const directory = await mkdtemp(join(tmpdir(), "quorate-redis-"));
    const [port] = (await freePorts(1)) as [number];
    // Here `MAXLEN ~` goes by the number of entries alone (docs/redis.md).
    const flags =
      `--port ${port} --bind 127.0.0.1 --dir ${directory} --appendonly no ` +
      "--notify-keyspace-events EA --stream-node-max-bytes 0";
    const args = [...flags.split(" "), "--save", "", ...more];
    const child = spawn("redis-server", args, { stdio: "ignore" });
    while (child.exitCode === null) {
      const socket = connect(port, "127.0.0.1");
      try {
        await once(socket, "connect");
        return new RedisServer(port, child, directory, socket);
      } catch {
        await sleep(20);
      }
    }
    throw new Error(`redis-server ended with exit code ${child.exitCode}`);
  }

  /** Sends all commands at once, and waits for that many answers. */
  async run(lines: readonly CommandLine[], count: number): Promise<Answers> {
    const request = lines.map((line) =>
      [`*${line.length}`, ...line.flatMap((arg) => [`$${arg.length}`, arg]), ""].join("\r\n"),
    );
    this.#socket.write(request.join(""), "latin1");
    const chunks: Buffer[] = [];
    for (;;) {
      const [chunk] = (await once(this.#socket, "data")) as [Buffer];
      chunks.push(chunk);
      const answers = parseAnswers(Buffer.concat(chunks).toString("latin1"), count);
      if (answers !== undefined) {
        return answers;
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.destroy();
    if (this.#child.exitCode === null) {
      const ended = once(this.#child, "exit");
      this.#child.kill("SIGKILL");
      await ended;
    }
    await rm(this.#directory, { recursive: true, force: true });
  }
}
