// A cluster that 0.2.0 has restored stays at feature level 1 until all its members have
// started, or at 17 if the backup had ACL users and no keys.
// Its maintenance from that time is replayed; its clients' writes are not.

import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { cp, readdir, readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";
import { newestFeatureLevel } from "../../src/base/index.ts";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";
import { buildRelease } from "../support/released.ts";
import { askRedis, levelOf } from "./ask-member.ts";

type Three = [MemberProcess, MemberProcess, MemberProcess];

let release: string;
let old: { readonly command: string };

beforeAll(async () => {
  release = await buildRelease();
  old = { command: join(release, "bin/quorate") };
}, 300_000);

/** Restores all members with 0.2.0, from a backup taken after this command, and starts two. */
async function restore(
  cluster: ClusterProcesses,
  [name = "", ...args]: readonly string[],
): Promise<Three> {
  const ctl = (...args: string[]) =>
    promisify(execFile)(process.execPath, [join(release, "dist/cli/quoratectl.js"), ...args]);
  await using origin = await ClusterProcesses.create(1);
  const [source] = origin.members as [MemberProcess];
  await source.start(old);
  await askRedis(source, name, ...args);
  const backup = join(dirname(source.options.dataDirectory), "backup.db");
  await ctl(`--endpoints=${source.endpoint}`, "snapshot", "save", backup);
  for (const { options } of cluster.members) {
    await ctl(
      ...["snapshot", "restore", backup, `--name=${options.name}`, ...options.flags],
      `--data-dir=${options.dataDirectory}`,
      `--initial-advertise-peer-urls=http://127.0.0.1:${options.peerPort}`,
    );
  }
  await Promise.all(cluster.members.map(keepState));
  await Promise.all(cluster.members.slice(0, 2).map((member) => member.start(old)));
  return cluster.members as Three;
}

/** Of a member that is stopped. */
async function keepState({ options: { dataDirectory } }: MemberProcess): Promise<void> {
  await rm(`${dataDirectory}.kept`, { recursive: true, force: true });
  await cp(join(dataDirectory, "state-1"), `${dataDirectory}.kept`, { recursive: true });
}

/** Loses the checkpoints since `keepState`, which were not synced. */
async function cutPower(member: MemberProcess): Promise<void> {
  const { dataDirectory } = member.options;
  await expect.poll(() => readFile(join(dataDirectory, "CURRENT"), "utf8")).toContain('"format":2');
  await member.stop("SIGKILL");
  await rm(join(dataDirectory, "state-1"), { recursive: true });
  await cp(`${dataDirectory}.kept`, join(dataDirectory, "state-1"), { recursive: true });
}

async function filesOf({ options }: MemberProcess): Promise<string[]> {
  const entries = await readdir(options.dataDirectory, { recursive: true, withFileTypes: true });
  const paths = entries
    .filter((each) => each.isFile())
    .map((each) => join(each.parentPath, each.name));
  return Promise.all(
    paths.toSorted().map(async (path) => `${path} ${hash("sha1", await readFile(path))}`),
  );
}

async function askMemcached({ options }: MemberProcess, request: string): Promise<string> {
  const socket = connect(options.clientPort, "127.0.0.1");
  socket.write(`${request}\r\n`);
  const [reply] = (await once(socket, "data")) as [Buffer];
  socket.destroy();
  return String(reply);
}

const levels = [
  { level: 1, content: ["SET", "other", "1"] },
  { level: 17, content: ["ACL", "SETUSER", "ann"] },
];

it.each(levels)(
  "refuses writes of level $level until 0.2.0 has migrated them",
  async ({ level, content }) => {
    await using cluster = await ClusterProcesses.create(3);
    const members = await restore(cluster, content);
    const [first, second, late] = members;
    expect(await askRedis(first, "INCRBY", "n", "2")).toBe(2);
    expect(await levelOf(first)).toBe(level);
    const refusal = new RegExp(
      `took at feature level ${level}, .* Start 0.2.0 once with all members`,
    );

    await Promise.all([cutPower(first), cutPower(second)]);
    const files = await filesOf(first);
    await expect(first.start()).rejects.toThrow(refusal);
    expect(await filesOf(first)).toEqual(files);

    // Nor does it apply them when a leader sends them.
    await Promise.all([first.start(old), second.start(old)]);
    await expect(late.start()).rejects.toThrow(refusal);

    await late.start(old);
    await askRedis(late, "SET", "any", "key");
    await expect.poll(() => Promise.all(members.map(levelOf))).toEqual([31, 31, 31]);
    await Promise.all(members.map((member) => member.stop()));
    await Promise.all(members.map((member) => member.start()));
    for (const [at, member] of members.entries()) {
      expect(await askRedis(member, "INCR", "n")).toBe(3 + at);
    }
    await expect.poll(() => levelOf(first)).toBe(newestFeatureLevel);
  },
  180_000,
);

it.each(levels)(
  "replays the maintenance of level $level to the same state",
  async ({ level, content }) => {
    await using cluster = await ClusterProcesses.create(3);
    const filling =
      "for i = 1, 40 do redis.call('HSET', i, 'f', ('x'):rep(20000)) redis.call('EXPIRE', i, 8) end";
    const [first, second] = await restore(cluster, content);
    await askRedis(second, "EVAL", filling, "0");
    await second.stop();
    await keepState(second);
    await second.start(old);
    const sizeInUse = async (): Promise<number> => {
      const metrics = await (await fetch(`http://${first.endpoint}/metrics`)).text();
      return Number(/^quorate_data_size_in_use_bytes (\d+)$/m.exec(metrics)?.[1]);
    };
    await expect.poll(sizeInUse, { timeout: 60_000 }).toBeLessThan(20_000);
    expect(await levelOf(first)).toBe(level);

    await cutPower(second);
    await second.start();
    // A cas token tells how many transactions the data store has had.
    expect(await askMemcached(second, "set k 0 0 1\r\nv")).toBe("STORED\r\n");
    const item = await askMemcached(first, "gets k");
    expect(item).toMatch(/^VALUE k 0 1 \d+/);
    expect(await askMemcached(second, "gets k")).toBe(item);
  },
  180_000,
);
