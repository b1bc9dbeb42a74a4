// Finds and kills the leader of member processes.

import { expect } from "vitest";
import type { ClusterProcesses, MemberProcess } from "../support/processes.ts";

async function leads({ endpoint }: MemberProcess): Promise<boolean> {
  const metrics = await fetch(`http://${endpoint}/metrics`, { headers: { connection: "close" } });
  return /^etcd_server_is_leader 1$/m.test(await metrics.text());
}

export async function leaderOf(cluster: Pick<ClusterProcesses, "members">): Promise<MemberProcess> {
  const members = cluster.members.filter(({ running }) => running);
  const find = async (): Promise<MemberProcess | undefined> =>
    members[(await Promise.all(members.map(leads))).indexOf(true)];
  let leader = await find();
  await expect.poll(async () => (leader ??= await find()), { timeout: 60_000 }).toBeDefined();
  return leader as MemberProcess;
}

/** It is started again once `meanwhile` has resolved under the next leader. */
export async function killLeader(
  cluster: ClusterProcesses,
  meanwhile: () => Promise<unknown>,
): Promise<void> {
  const leader = await leaderOf(cluster);
  await leader.stop("SIGKILL");
  await leaderOf(cluster);
  await meanwhile();
  await leader.start();
}
