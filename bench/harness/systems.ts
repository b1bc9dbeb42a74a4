// The systems under test, each a cluster of real processes on loopback, with what they cost.

import { execFileSync, spawn, spawnSync } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RangeRequest, StatusRequest, StatusResponse } from "../../src/wire/index.ts";
import { serverCommand } from "../../test/support/processes.ts";
import { LoadConnection } from "../load/connection.ts";

export type SystemName = "quorate" | "etcd";

const serverScript = new URL("../../dist/cli/quorate.cjs", import.meta.url).pathname;
export const ticksPerSecond = 100;
const pageBytes = 4096;

export function hasEtcd(): boolean {
  return spawnSync("etcd", ["--version"]).status === 0;
}

export function etcdVersion(): string {
  return execFileSync("etcd", ["--version"]).toString().split("\n")[0] ?? "";
}

export interface Usage {
  /** Of all members since their start, seconds. */
  readonly cpuSeconds: number;
  /** Of the largest member, bytes. */
  readonly residentBytes: number;
}

interface Node {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /** For clients too, where there is TLS. */
  readonly tlsPort: number;
}

export interface TlsFiles {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

export interface SystemOptions {
  /** For Quorate alone. */
  readonly flags?: readonly string[];
  /** For Node itself, such as --cpu-prof, beside those of the launcher. */
  readonly nodeFlags?: readonly string[];
  /** Between members, and on a further port for clients. Both ends show certificates. */
  readonly tls?: TlsFiles;
}

function tlsFlags({ caFile, certFile, keyFile }: TlsFiles): string[] {
  return ["--", "--peer-"].flatMap((side) => [
    `${side}trusted-ca-file=${caFile}`,
    `${side}cert-file=${certFile}`,
    `${side}key-file=${keyFile}`,
    `${side}client-cert-auth`,
  ]);
}

export class System {
  readonly name: SystemName;
  /** The leader's first, so that a row with one request in flight meets the leader of both. */
  endpoints: readonly string[];
  readonly size: number;
  readonly #nodes: readonly Node[];
  readonly #directory: string;
  readonly #flags: readonly string[];
  readonly #nodeFlags: readonly string[];
  readonly #tls: TlsFiles | undefined;
  #children: ChildProcess[] = [];
  #peakResidentBytes = 0;

  private constructor(
    name: SystemName,
    nodes: readonly Node[],
    directory: string,
    { flags = [], nodeFlags = [], tls }: SystemOptions,
  ) {
    this.name = name;
    this.size = nodes.length;
    this.#nodes = nodes;
    this.#directory = directory;
    this.#flags = flags;
    this.#nodeFlags = nodeFlags;
    this.#tls = tls;
    this.endpoints = nodes.map((node) => `127.0.0.1:${node.clientPort}`);
  }

  /** Tries again when one does not start: a port that was free a moment ago may be taken. */
  static async start(
    name: SystemName,
    size: number,
    options: SystemOptions = {},
    triesLeft = 3,
  ): Promise<System> {
    const directory = await mkdtemp(join(tmpdir(), `bench-${name}-`));
    const nodes: Node[] = [];
    for (let i = 1; i <= size; i++) {
      nodes.push({
        name: `n${i}`,
        clientPort: await freePort(),
        peerPort: await freePort(),
        tlsPort: await freePort(),
      });
    }
    const system = new System(name, nodes, directory, options);
    try {
      await system.launch();
    } catch (error) {
      await system.stop();
      if (triesLeft === 0) {
        throw error;
      }
      return System.start(name, size, options, triesLeft - 1);
    }
    return system;
  }

  /** Starts every member and waits for an answer. */
  async launch(quorateFlags: readonly string[] = this.#flags): Promise<void> {
    const tls = this.#tls;
    const peerUrlOf = (node: Node): string =>
      `${tls ? "https" : "http"}://127.0.0.1:${node.peerPort}`;
    const cluster = this.#nodes.map((node) => `${node.name}=${peerUrlOf(node)}`).join(",");
    this.#children = this.#nodes.map((node) => {
      const client = `http://127.0.0.1:${node.clientPort}`;
      const peer = peerUrlOf(node);
      const flags = [
        `--name=${node.name}`,
        `--data-dir=${join(this.#directory, node.name)}`,
        `--listen-client-urls=${client}${tls ? `,https://127.0.0.1:${node.tlsPort}` : ""}`,
        `--advertise-client-urls=${client}`,
        `--listen-peer-urls=${peer}`,
        `--initial-advertise-peer-urls=${peer}`,
        `--initial-cluster=${cluster}`,
        "--log-level=error",
        // etcd's largest; storage/large.ts goes beyond.
        `--quota-backend-bytes=${this.name === "etcd" ? 8 * 1024 ** 3 : -1}`,
        ...(this.name === "etcd" ? ["--logger=zap"] : quorateFlags),
        ...(tls ? tlsFlags(tls) : []),
      ];
      const said = openSync(join(this.#directory, `${node.name}.log`), "a");
      const [command, ...before] = this.#command();
      const child = spawn(command, [...before, ...flags], { stdio: ["ignore", said, said] });
      closeSync(said);
      return child;
    });
    await this.firstAnswer();
    this.endpoints = await leaderFirst(this.endpoints);
  }

  /** In the order of `endpoints`. */
  get tlsEndpoints(): readonly string[] {
    return this.endpoints.map((endpoint) => {
      const node = this.#nodes.find(({ clientPort }) => endpoint.endsWith(`:${clientPort}`));
      return `127.0.0.1:${node?.tlsPort}`;
    });
  }

  /** A program, and what stands before the flags of the server. */
  #command(): readonly [string, ...string[]] {
    if (this.name === "etcd") {
      return ["etcd"];
    }
    if (this.#nodeFlags.length === 0) {
      return [serverCommand];
    }
    // The launcher takes no flags for Node.js.
    const usual = readFileSync(serverCommand, "utf8").match(/(?<=^exec node .*)--\S+/gm) ?? [];
    return [process.execPath, ...usual, ...this.#nodeFlags, serverScript];
  }

  /** Resolves when every member has answered a linearizable read. */
  async firstAnswer(): Promise<void> {
    const message = RangeRequest.encode(RangeRequest.create({ key: Uint8Array.of(1) }));
    for (const endpoint of this.endpoints) {
      const untilMs = performance.now() + 60_000;
      while (!(await answers(endpoint, message))) {
        if (performance.now() > untilMs) {
          throw new Error(`${this.name} at ${endpoint} does not answer`);
        }
        // Throws for a member that has ended.
        this.usage();
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }
  }

  usage(): Usage {
    let cpuSeconds = 0;
    let residentBytes = 0;
    for (const [i, child] of this.#children.entries()) {
      if (child.exitCode !== null || child.signalCode !== null) {
        throw new Error(`member ${i + 1} of ${this.name} has ended: ${this.#lastWords(i)}`);
      }
      const fields = readFileSync(`/proc/${child.pid}/stat`, "utf8").split(") ")[1]?.split(" ");
      cpuSeconds += (Number(fields?.[11]) + Number(fields?.[12])) / ticksPerSecond;
      residentBytes = Math.max(residentBytes, Number(fields?.[21]) * pageBytes);
    }
    this.#peakResidentBytes = Math.max(this.#peakResidentBytes, residentBytes);
    return { cpuSeconds, residentBytes };
  }

  #lastWords(member: number): string {
    const name = this.#nodes[member]?.name ?? "";
    return readFileSync(join(this.#directory, `${name}.log`), "utf8").slice(-2_000);
  }

  /** The most that any member ever took, as far as the kernel remembers and `usage` has seen. */
  get peakResidentBytes(): number {
    let peak = this.#peakResidentBytes;
    for (const child of this.#children) {
      const status = readFileSync(`/proc/${child.pid}/status`, "utf8");
      peak = Math.max(peak, Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0) * 1024);
    }
    return peak;
  }

  /** Of all files of the first member, those of its log included. */
  async diskBytes(): Promise<number> {
    const directory = join(this.#directory, this.#nodes[0]?.name ?? "");
    const names = await readdir(directory, { recursive: true });
    // A file may have gone meanwhile.
    const found = await Promise.all(
      names.map((name) => stat(join(directory, name)).catch(() => {})),
    );
    return found.reduce((sum, file) => sum + (file?.size ?? 0), 0);
  }

  /** For clients, of the member that led when the members were started. */
  get leaderPort(): number {
    return Number(this.endpoints[0]?.split(":")[1]);
  }

  /** The process of that member. */
  leaderPid(): number {
    const port = this.leaderPort;
    return this.#children[this.#nodes.findIndex((node) => node.clientPort === port)]?.pid ?? 0;
  }

  /** Ends every process with `signal`; the data stays. */
  async halt(signal: NodeJS.Signals): Promise<void> {
    await Promise.all(
      this.#children.map(
        (child) =>
          new Promise<void>((resolve) => {
            if (child.exitCode !== null || child.signalCode !== null) {
              resolve();
              return;
            }
            child.once("exit", () => resolve());
            child.kill(signal);
          }),
      ),
    );
    this.#children = [];
  }

  async stop(): Promise<void> {
    await this.halt("SIGKILL");
    await rm(this.#directory, { recursive: true, force: true });
  }
}

export async function leaderFirst(endpoints: readonly string[]): Promise<string[]> {
  const leads = await Promise.all(endpoints.map(isLeader));
  return [...endpoints].sort(
    (a, b) => Number(leads[endpoints.indexOf(b)]) - Number(leads[endpoints.indexOf(a)]),
  );
}

async function isLeader(endpoint: string): Promise<boolean> {
  const [host, port] = endpoint.split(":") as [string, string];
  const connection = await LoadConnection.open(host, Number(port), true);
  const reply = await new Promise<readonly Buffer[] | undefined>((resolve) => {
    const message = StatusRequest.encode({});
    connection.call("/etcdserverpb.Maintenance/Status", message, resolve);
  });
  connection.close();
  const status = StatusResponse.decode(Buffer.concat(reply ?? []).subarray(5));
  return status.leader === status.header?.memberId;
}

async function answers(endpoint: string, message: Uint8Array): Promise<boolean> {
  const [host, port] = endpoint.split(":") as [string, string];
  let connection: LoadConnection;
  try {
    connection = await LoadConnection.open(host, Number(port));
  } catch {
    return false;
  }
  const answered = new Promise<boolean>((resolve) => {
    const timer = setTimeout(() => resolve(false), 1_000);
    connection.call("/etcdserverpb.KV/Range", message, (reply) => {
      clearTimeout(timer);
      resolve(reply !== undefined);
    });
  });
  const result = await answered;
  connection.close();
  return result;
}

export function freePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", reject);
    server.listen(0, "127.0.0.1", () => {
      const { port } = server.address() as AddressInfo;
      server.close(() => resolve(port));
    });
  });
}
