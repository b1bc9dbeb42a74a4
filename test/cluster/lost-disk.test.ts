// A member that lost its disk restarts with its old flags: its vote must not lose acknowledged
// writes, in any start order. It comes in again as a new member.

import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  MemberAddRequest,
  MemberAddResponse,
  MemberListRequest,
  MemberListResponse,
  MemberRemoveRequest,
  MemberRemoveResponse,
} from "../../src/wire/index.ts";
import { KvClient } from "../support/kv-client.ts";
import { ClusterProcesses, MemberProcess } from "../support/processes.ts";
import { cluster as service, deadlineMs, eventually, GrowingCluster } from "./growing-cluster.ts";

const refusal = /already been bootstrapped.*member remove.*member add/;

async function has(member: MemberProcess, key: string): Promise<boolean> {
  const client = new KvClient(member.endpoint);
  const { kvs } = await client.range({ key: Buffer.from(key) });
  client.close();
  return kvs.length === 1;
}

/** Resolves when the state of `member` itself has the names of all three. */
async function untilAllAreKnown(member: MemberProcess): Promise<void> {
  const client = new KvClient(member.endpoint);
  const namesKnown = async (): Promise<number> => {
    const { members } = await client.call(
      `${service}MemberList`,
      MemberListRequest,
      MemberListResponse,
      { linearizable: false },
      deadlineMs,
    );
    return members.filter(({ name }) => name !== "").length;
  };
  await expect.poll(namesKnown, { timeout: 15_000 }).toBe(3);
  client.close();
}

/** Removes the member called like `lost`, and adds one at its address; it is to be started. */
async function replace(lost: MemberProcess, through: MemberProcess): Promise<MemberProcess> {
  const { name, peerPort, flags } = lost.options;
  const client = new KvClient(through.endpoint);
  const list = { linearizable: true };
  const { members } = await client.call(
    `${service}MemberList`,
    MemberListRequest,
    MemberListResponse,
    list,
    deadlineMs,
  );
  const id = members.find((member) => member.name === name)?.id ?? 0n;
  const peerUrls = [`http://127.0.0.1:${peerPort}`];
  await eventually(() =>
    client.call(
      `${service}MemberRemove`,
      MemberRemoveRequest,
      MemberRemoveResponse,
      { id },
      deadlineMs,
    ),
  );
  await eventually(() =>
    client.call(
      `${service}MemberAdd`,
      MemberAddRequest,
      MemberAddResponse,
      { peerUrls, isLearner: false },
      deadlineMs,
    ),
  );
  client.close();
  return new MemberProcess({
    ...lost.options,
    flags: [...flags, "--initial-cluster-state=existing"],
  });
}

test("a member without its disk is refused, and what it had acknowledged is kept", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const [a, b, c] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  const { dataDirectory } = c.options;
  await untilAllAreKnown(b);
  // So that it still has them when it starts without the others.
  await b.stop("SIGTERM");
  const client = new KvClient(a.endpoint);
  await client.put("k", "acknowledged");
  client.close();
  await Promise.all([a.stop("SIGKILL"), c.stop("SIGKILL")]);
  await rm(dataDirectory, { recursive: true });

  // Nobody is there to ask, so it begins as on a first start; b must not count it.
  const emptied = c.start();
  emptied.catch(() => undefined);
  const names = (): Promise<string[]> => readdir(dataDirectory).catch(() => []);
  await expect.poll(names, { timeout: 15_000 }).toContain("incarnations");
  const behind = b.start();
  behind.catch(() => undefined);
  await expect(emptied).rejects.toThrow(refusal);
  await rm(dataDirectory, { recursive: true });
  // Now b can be asked, and nothing is made that would have to be deleted again.
  await expect(c.start()).rejects.toThrow(refusal);
  await expect(readdir(dataDirectory)).rejects.toThrow("ENOENT");

  await Promise.all([a.start(), behind]);
  expect(await has(b, "k")).toBe(true);
  const anew = await replace(c, a);
  try {
    await anew.start();
    expect(await has(anew, "k")).toBe(true);
  } finally {
    await anew.stop("SIGKILL");
  }
}, 120_000);

test("the founder of a cluster that has grown does not go on as an empty one", async () => {
  const cluster = new GrowingCluster(await mkdtemp(join(tmpdir(), "quorate-test-")));
  onTestFinished(() => cluster.stop());
  const founder = await cluster.prepare("founder");
  await founder.start();
  await cluster.join("second");
  await founder.stop("SIGKILL");
  await rm(founder.options.dataDirectory, { recursive: true });
  // It may be ready before the other member calls.
  await founder.start().catch(() => undefined);
  await expect.poll(() => founder.running).toBe(false);
  expect(founder.log).toMatch(refusal);
}, 60_000);
