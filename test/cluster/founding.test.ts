// Cluster bootstrap, and the flags that apply only then.

import { execFile } from "node:child_process";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { askRedis, levelOf } from "./ask-member.ts";
import { newestFeatureLevel } from "../../src/base/index.ts";
import { connect, keyBytes } from "../../src/client/transport/index.ts";
import { freePorts } from "../support/ports.ts";
import { ClusterProcesses, MemberProcess } from "../support/processes.ts";

const quoratectl = new URL("../../dist/cli/quoratectl.js", import.meta.url).pathname;
const ctl = (...args: string[]): Promise<unknown> =>
  promisify(execFile)(process.execPath, [quoratectl, ...args]);

/** Starts two of three, and the third when they have stored something. */
async function expectNewestLevel({ members }: ClusterProcesses): Promise<void> {
  const [first, second, late] = members as [MemberProcess, MemberProcess, MemberProcess];
  await Promise.all([first.start(), second.start()]);
  expect(await levelOf(first)).toBe(newestFeatureLevel);
  expect(await levelOf(second)).toBe(newestFeatureLevel);
  const script = "redis.call('SET', KEYS[1], string.format('%d', 1799421651000))";
  await askRedis(second, "EVAL", script, "1", "time");
  await late.start();
  expect(await askRedis(late, "GET", "time")).toBe("1799421651000");
}

it("begins at the level of its version while a member is missing, new or restored", async () => {
  await using cluster = await ClusterProcesses.create(3);
  await expectNewestLevel(cluster);
  const [source] = cluster.members as [MemberProcess];
  await askRedis(source, "RENAME", "time", "kept");
  const backup = join(dirname(source.options.dataDirectory), "backup.db");
  await ctl(`--endpoints=${source.endpoint}`, "snapshot", "save", backup);
  await Promise.all(cluster.members.map((member) => member.stop("SIGKILL")));

  await using restored = await ClusterProcesses.create(3);
  for (const { options } of restored.members) {
    await ctl(
      ...["snapshot", "restore", backup, `--name=${options.name}`, ...options.flags],
      `--data-dir=${options.dataDirectory}`,
      `--initial-advertise-peer-urls=http://127.0.0.1:${options.peerPort}`,
    );
  }
  await expectNewestLevel(restored);
  expect(await askRedis(restored.members[0] as MemberProcess, "GET", "kept")).toBe("1799421651000");
}, 120_000);

it("starts a member at its new peer URL with the --initial-cluster of the founding", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const [first, , before] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  const [peerPort = 0] = await freePorts(1);
  const client = connect({ endpoints: [first.endpoint] });
  const moved = new MemberProcess({ ...before.options, peerPort });
  try {
    const { members } = await client.memberList({});
    const id = members.find(({ name }) => name === before.options.name)?.id ?? 0n;
    await ctl(
      `--endpoints=${first.endpoint}`,
      ...["member", "update", id.toString(16), `--peer-urls=http://127.0.0.1:${peerPort}`],
    );
    await before.stop();
    await client.put({ key: keyBytes("k"), value: keyBytes("v") });
    await moved.start();
    expect(await askRedis(moved, "INCR", "n")).toBe(1);
  } finally {
    client.close();
    await moved.stop("SIGKILL");
  }
}, 60_000);
