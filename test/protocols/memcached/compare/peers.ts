// A memcached of our own (Debian's), and clients that wait for whole answers.

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "../../../support/ports.ts";

export function isMemcachedInstalled(): boolean {
  const isInstalled = spawnSync("memcached", ["-V"]).status === 0;
  if (!isInstalled && process.env["CI"] === "true") {
    throw new Error("memcached must be installed under CI");
  }
  return isInstalled;
}

export class MemcachedServer implements AsyncDisposable {
  readonly port: number;
  readonly #child: ChildProcess;

  private constructor(port: number, child: ChildProcess) {
    this.port = port;
    this.#child = child;
  }

  static async start(): Promise<MemcachedServer> {
    const [port] = (await freePorts(1)) as [number];
    // Memcached wants to be told who it is when root starts it.
    const flags = ["-p", String(port), "-U", "0", "-l", "127.0.0.1", "-u", "nobody"];
    const child = spawn("memcached", flags, { stdio: "ignore" });
    while (child.exitCode === null) {
      const socket = connect(port, "127.0.0.1");
      try {
        await once(socket, "connect");
        socket.destroy();
        return new MemcachedServer(port, child);
      } catch {
        await sleep(20);
      }
    }
    throw new Error(`memcached ended with exit code ${child.exitCode}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode === null) {
      const ended = once(this.#child, "exit");
      this.#child.kill("SIGKILL");
      await ended;
    }
  }
}

/** One character for each byte, in requests and answers. */
export class Peer {
  readonly #socket: Socket;
  #answer = "";
  #changed: () => void = () => undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding("latin1");
    socket.on("data", (piece: string) => {
      this.#answer += piece;
      this.#changed();
    });
  }

  static async connect(port: number): Promise<Peer> {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    return new Peer(socket);
  }

  /** All that comes up to `end`, which the last request is answered with. */
  async ask(request: string, end: string): Promise<string> {
    this.#answer = "";
    this.#socket.write(request, "latin1");
    while (!this.#answer.endsWith(end)) {
      await new Promise<void>((resolve) => {
        this.#changed = resolve;
      });
    }
    return this.#answer.slice(0, -end.length);
  }

  close(): void {
    this.#socket.destroy();
  }
}
