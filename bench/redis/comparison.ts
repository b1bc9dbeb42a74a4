// The Redis and Memcached front ends beside redis-server and memcached, where those are installed.
//
// redis-server runs with appendfsync always: that is the promise which comes closest to Quorate's.
// memcached keeps its data in memory alone. Its clients are connections of this process, which may
// be slower than the servers: so compare rates of memcached's rows with each other only. The jobs
// are BullMQ's, each step of which is a script. All systems run at the same time and alternate,
// round by round; the figures are medians. Before a row, each system serves it for some seconds:
// one runs compiled code at once, the others once they have been used.

import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";
import {
  isMemcachedInstalled,
  MemcachedServer,
} from "../../test/protocols/memcached/compare/peers.ts";
import {
  isRedis70,
  isRedisInstalled,
  RedisServer,
} from "../../test/protocols/redis/compare/redis-server.ts";
import { ClusterProcesses } from "../../test/support/processes.ts";
import { measureConnecting, reconnectingClients } from "./connecting.ts";
import { type JobStep, jobSteps, measureJobs } from "./job-queues.ts";
import { alternate } from "../harness/measure.ts";
import { measureMemcached, type MemcachedLoad } from "./memcached-clients.ts";
import { queueClients, queueLoads } from "./queues.ts";
import { redisBenchmark, type RedisClients } from "./redis-benchmark.ts";
import { measureReplicatedSets, startReplicated } from "./replicated.ts";
import { sharedLoads } from "./shared-connections.ts";
import { leaderFirst } from "../harness/systems.ts";
import { workerLoads } from "./workers.ts";

const run = promisify(execFile);

/** Requests and runs of a row before it is measured. */
const warmUpRequests = 10_000;
const warmUpRuns = 3;

/** It syncs each write, and has its defaults where the tests change them. */
export const redisFlags: readonly string[] = [
  ...["--appendonly", "yes", "--appendfsync", "always"],
  ...["--notify-keyspace-events", "", "--stream-node-max-bytes", "4096"],
];

/** Requests or jobs a second in one row. */
export interface ProtocolFigures {
  readonly row: string;
  readonly peer:
    | "redis-server"
    | "replicated redis-server"
    | "kvrocks"
    | "memcached"
    | "dynalite"
    | "dynoxide";
  readonly peerPerSecond: number;
  /** Of one member, and of the leader of three where that was measured. */
  readonly perSecond: readonly [number] | readonly [number, number];
}

const random = "__rand_int__";
const countWithExpiry = "redis.call('incr', KEYS[1]) return redis.call('expire', KEYS[1], 600)";

/** How redis-benchmark is told to send them. */
const commands = {
  set: ["-t", "set", "-d", "256"],
  get: ["-t", "get", "-d", "256"],
  zadd: ["zadd", "bench:scores", random, `member:${random}`],
  "script of two calls": ["eval", countWithExpiry, "1", `count:${random}`],
};

interface Load extends RedisClients {
  readonly command: keyof typeof commands;
  /** A second on redis-server, roughly: how many requests make a round. */
  readonly perSecond: number;
}

export function redisRow(command: string, clients: number, pipeline: number): string {
  return `Redis ${command}, ${countOf(clients)}${pipeline === 1 ? "" : `, pipelines of ${pipeline}`}`;
}

export function memcachedRow(command: string, clients: number): string {
  return `Memcached ${command}, ${countOf(clients)}`;
}

function countOf(clients: number): string {
  return `${clients} client${clients === 1 ? "" : "s"}`;
}

const loads: readonly Load[] = [
  { command: "set", clients: 1, pipeline: 1, perSecond: 4_000 },
  { command: "set", clients: 50, pipeline: 1, perSecond: 33_000 },
  { command: "set", clients: 50, pipeline: 16, perSecond: 120_000 },
  { command: "get", clients: 1, pipeline: 1, perSecond: 19_000 },
  { command: "get", clients: 50, pipeline: 1, perSecond: 39_000 },
  { command: "get", clients: 50, pipeline: 16, perSecond: 378_000 },
  { command: "zadd", clients: 50, pipeline: 16, perSecond: 60_000 },
  { command: "script of two calls", clients: 50, pipeline: 16, perSecond: 60_000 },
];

const replicatedLoads: readonly RedisClients[] = [
  { clients: 50, pipeline: 1 },
  { clients: 50, pipeline: 16 },
];

const memcachedLoads: readonly MemcachedLoad[] = [
  { command: "set", clients: 1 },
  { command: "set", clients: 50 },
  { command: "get", clients: 1 },
  { command: "get", clients: 50 },
];

function measureRedis(port: number, load: Load, seconds: number, requestsMin = 1): Promise<number> {
  const requests = Math.max(requestsMin, Math.ceil(load.perSecond * seconds));
  return redisBenchmark(port, load, requests, ["-r", "100000", ...commands[load.command]]);
}

async function warmUpJobs(port: number, step: JobStep): Promise<void> {
  for (let run = 0; run < warmUpRuns; run++) {
    await measureJobs(port, step);
  }
}

async function leaderPortOf({ members }: ClusterProcesses): Promise<number> {
  const [leader = ""] = await leaderFirst(members.map(({ endpoint }) => endpoint));
  return Number(leader.split(":")[1]);
}

/** Measures one row on the peer and on the clusters. */
type Compare = (
  row: string,
  peer: { readonly name: ProtocolFigures["peer"]; readonly port: number },
  measureRate: (port: number) => Promise<number>,
  warmUp?: (port: number) => Promise<unknown>,
) => Promise<void>;

async function compareRedis(compare: Compare, seconds: number): Promise<void> {
  await using redis = await RedisServer.start(...redisFlags);
  const peer = { name: "redis-server", port: redis.port } as const;
  for (const load of loads) {
    const row = redisRow(load.command, load.clients, load.pipeline);
    await compare(
      row,
      peer,
      (port) => measureRedis(port, load, seconds),
      (port) => measureRedis(port, load, seconds, warmUpRequests),
    );
  }
  for (const [row, measureRate] of Object.entries({ ...sharedLoads, ...workerLoads })) {
    await compare(row, peer, (port) => measureRate(port, seconds));
  }
  for (const step of jobSteps) {
    await compare(
      `jobs of BullMQ, ${step}`,
      peer,
      (port) => measureJobs(port, step),
      (port) => warmUpJobs(port, step),
    );
  }
  for (const [command, measureRate] of Object.entries(queueLoads)) {
    const row = redisRow(command, queueClients.clients, queueClients.pipeline);
    await compare(row, peer, measureRate);
  }
  await compare(
    `Redis, ${reconnectingClients} clients connect under load`,
    peer,
    measureConnecting,
  );
}

async function compareReplicated(compare: Compare, seconds: number): Promise<void> {
  await using running = new AsyncDisposableStack();
  const primaryPort = await startReplicated(running, redisFlags);
  const peer = { name: "replicated redis-server", port: primaryPort } as const;
  for (const load of replicatedLoads) {
    const row = redisRow("set on a majority", load.clients, load.pipeline);
    await compare(row, peer, (port) =>
      measureReplicatedSets(port, load, seconds, port === primaryPort),
    );
  }
}

export async function measureProtocols({
  rounds,
  seconds,
}: {
  readonly rounds: number;
  readonly seconds: number;
}): Promise<readonly ProtocolFigures[]> {
  const all: ProtocolFigures[] = [];
  // What other rows have written would still be on its way to the disk, and slow down each write.
  await run("sync", []);
  await using one = await ClusterProcesses.start(1);
  await using three = await ClusterProcesses.start(3);
  const clusterPorts = await Promise.all([one, three].map(leaderPortOf));

  const compare: Compare = async (row, { name, port }, measureRate, warmUp) => {
    process.stderr.write(`${row}\n`);
    const rates = await alternate([port, ...clusterPorts], rounds, measureRate, warmUp);
    const [peerPerSecond, ofOne, ofThree] = rates as [number, number, number];
    all.push({ row, peer: name, peerPerSecond, perSecond: [ofOne, ofThree] });
  };

  if (isRedisInstalled()) {
    await compareRedis(compare, seconds);
    // WAITAOF came with 7.2.
    if (!isRedis70) {
      await compareReplicated(compare, seconds);
    }
  }
  if (isMemcachedInstalled()) {
    await using memcached = await MemcachedServer.start();
    const peer = { name: "memcached", port: memcached.port } as const;
    for (const load of memcachedLoads) {
      const row = memcachedRow(load.command, load.clients);
      await compare(row, peer, (port) => measureMemcached(port, load, seconds));
    }
  }
  return all;
}

/** Undefined if it is not on the PATH. */
export function redisVersion(): string | undefined {
  return / v=(\S+)/.exec(String(spawnSync("redis-server", ["--version"]).stdout))?.[1];
}

/** One row as a line of text. */
export function describeProtocolRow({
  row,
  peer,
  peerPerSecond,
  perSecond,
}: ProtocolFigures): string {
  const cells = perSecond.map((rate, at) => {
    const name = at === 0 ? "1 member" : "3 members";
    return `${name} ${Math.round(rate)}/s (${(rate / peerPerSecond).toFixed(2)}x)`;
  });
  return `${row}: ${peer} ${Math.round(peerPerSecond)}/s, ${cells.join(", ")}`;
}
