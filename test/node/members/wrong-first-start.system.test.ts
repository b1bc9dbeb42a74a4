// Members that are meant to join a running cluster, but are started as founders. Two of them would
// begin an empty cluster beside it.

import { existsSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { printed } from "../../support/control.ts";
import { ClusterProcesses, MemberProcess } from "../../support/processes.ts";

function withFlags({ options }: MemberProcess, flags: readonly string[]): MemberProcess {
  const member = new MemberProcess({ ...options, flags });
  onTestFinished(() => member.stop("SIGKILL"));
  return member;
}

test("is told each step that is missing, and keeps no directory", async () => {
  await using cluster = await ClusterProcesses.create(3);
  const [first, second] = cluster.members as [MemberProcess, MemberProcess];
  const { flags, peerPort, dataDirectory } = second.options;
  const at = `--endpoints=${first.endpoint}`;
  const running = withFlags(first, []);
  await running.start();
  await printed([at, "put", "k", "v"]);
  await expect(second.start()).rejects.toThrow(/node1 already runs in cluster \w+.*member add/);
  await printed([at, "member", "add", "node2", `--peer-urls=http://127.0.0.1:${peerPort}`]);
  await expect(second.start()).rejects.toThrow(/was added to.*--initial-cluster-state=existing/);
  expect(existsSync(dataDirectory)).toBe(false);
  const joined = withFlags(second, [...flags, "--initial-cluster-state=existing"]);
  await joined.start();
  expect(await printed([`--endpoints=${second.endpoint}`, "get", "k"])).toBe("k\nv\n");
  await Promise.all([running.stop("SIGKILL"), joined.stop("SIGKILL")]);
}, 90_000);

test("with another token they found a cluster, though an old member still runs", async () => {
  await using cluster = await ClusterProcesses.create(3, ["--initial-cluster-token=other"]);
  const [first, second, third] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  const old = withFlags(first, []);
  await old.start();
  await Promise.all([second.start(), third.start()]);
  expect(await printed([`--endpoints=${second.endpoint}`, "put", "k", "v"])).toBe("OK\n");
  await old.stop("SIGKILL");
}, 90_000);
