// The files of deploy/twemproxy, and the split of docs/operations/sharding.md: Redis and Memcached
// clients write all the while, leaders are killed before and after, and no key is lost.

import { mkdtempDisposable, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { RunningControl } from "../../support/control.ts";
import { askMemcached } from "../../support/memcached.ts";
import { freePorts } from "../../support/ports.ts";
import { ClusterProcesses, type MemberProcess } from "../../support/processes.ts";
import { available, run } from "../../support/programs.ts";
import { askRedis } from "../ask-member.ts";
import { blocksOf, Program, python, root } from "./pages.ts";
import { killLeader } from "../leader.ts";

const page = "docs/operations/sharding.md";
const timeout = 60_000;
const hasPrograms =
  available("haproxy", "-v") &&
  available("nutcracker", "-V") &&
  available(python, "-c", "import pymemcache");

const keyOf = (at: number): string =>
  [`key:${at}`, `{user${at % 9}}:${at}`, `{}é${at}`][at % 3] ?? "";

/** Writes a new key in each protocol, again until that is acknowledged. */
function startWriting(redis: Redis, memcachedPort: number) {
  const state = { count: 0, isStopped: false };
  const ended = (async () => {
    while (!state.isStopped) {
      const key = keyOf(state.count);
      const replies = await Promise.all([
        redis.set(key, key).catch(String),
        askMemcached(memcachedPort, `set ${key} 0 0 1\r\nx`, /\n$/).catch(String),
      ]);
      await (replies.join() === "OK,STORED\r\n" ? state.count++ : sleep(50));
    }
  })();
  return {
    async goesOn(): Promise<void> {
      const goal = state.count + 100;
      await expect.poll(() => state.count, { timeout }).toBeGreaterThan(goal);
    },
    async stop(): Promise<string[]> {
      state.isStopped = true;
      await ended;
      return Array.from({ length: state.count }, (_, at) => keyOf(at));
    },
  };
}

test.skipIf(!hasPrograms)(
  "one cluster becomes two behind twemproxy",
  async () => {
    await using first = await ClusterProcesses.start(3);
    await using second = await ClusterProcesses.start(3);
    await using folder = await mkdtempDisposable(join(tmpdir(), "quorate-sharding-"));
    const [redisPort = 0, memcachedPort = 0, statisticsPort, ...shardPorts] = await freePorts(5);
    const ports = {
      6379: redisPort,
      11211: memcachedPort,
      7000: shardPorts[0],
      7001: shardPorts[1],
    };
    const placed = (text: string): string =>
      text
        .replaceAll(/(?<=127\.0\.0\.1:)\d+/g, (port) => String(ports[Number(port) as 6379]))
        .replaceAll(/10\.0\.(\d)\.(\d):2379/g, (_, shard: string, member: string) =>
          String((shard === "0" ? first : second).endpoints[Number(member) - 1]),
        );
    const install = async (name: string, edit = (text: string) => text): Promise<string> => {
      const text = await readFile(join(root, "deploy/twemproxy", name), "utf8");
      await writeFile(join(folder.path, name), placed(edit(text)));
      return name;
    };
    const startProxy = async (edit?: (text: string) => string): Promise<Program> => {
      const flags = `-a 127.0.0.1 -s ${statisticsPort} -c ${await install("nutcracker.yml", edit)}`;
      return new Program("nutcracker", flags.split(" "), folder.path);
    };
    const balancer = new Program(
      "haproxy",
      ["-db", "-f", await install("haproxy.cfg")],
      folder.path,
    );
    const alone = await startProxy((text) => text.replaceAll(/.*shard1\n/g, ""));
    const plain = { protocol: 2, enableReadyCheck: false, disableClientInfo: true } as const;
    const redis = new Redis(redisPort, "127.0.0.1", plain).on("error", () => undefined);
    onTestFinished(() => redis.disconnect());
    const writer = startWriting(redis, memcachedPort);
    await writer.goesOn();

    const [, ...mirroring] = placed(blocksOf(page, "Mirroring").join("").trim()).split(" ");
    using mirror = new RunningControl(mirroring);
    await expect.poll(() => mirror.err, { timeout }).toContain("copied\n");
    await killLeader(second, () => writer.goesOn());
    alone.kill();
    mirror.kill("SIGINT");
    expect((await mirror.end()).err).toContain("has their data up to the stop");
    await startProxy();
    await killLeader(first, () => writer.goesOn());
    await killLeader(second, () => writer.goesOn());
    const keys = await writer.stop();
    for (const line of placed(blocksOf(page, "Splitting a cluster").join("").trim()).split("\n")) {
      const [script = "", ...args] = line.split(" ");
      expect(await run(python, join(root, script), ...args)).toMatch(
        /^[1-9]\d* keys of Redis deleted\n[1-9]\d* keys of Memcached deleted\n$/,
      );
    }

    expect(await redis.mget(keys)).toEqual(keys);
    const values = await askMemcached(memcachedPort, `get ${keys.join(" ")}`, /END\r\n$/);
    expect(values.match(/^VALUE /gm)).toHaveLength(keys.length);
    const sizes = await Promise.all(
      [first, second].map(({ members }) => askRedis(members[0] as MemberProcess, "DBSIZE")),
    );
    // The last write may have been made without an answer.
    expect(Number(sizes[0]) + Number(sizes[1]) - keys.length).toBeOneOf([0, 1]);
    expect(balancer.isRunning).toBe(true);
  },
  400_000,
);
