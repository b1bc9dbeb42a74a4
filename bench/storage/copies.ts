// Copies of a member's data: a backup, its restore, and a new member that catches up.

import { execFile } from "node:child_process";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { KvClient } from "../../test/support/kv-client.ts";
import { MemberProcess } from "../../test/support/processes.ts";
import { freePort, type System, ticksPerSecond } from "../harness/systems.ts";

const timeoutMs = 1_800_000;
const client = new URL("../../dist/cli/quoratectl.js", import.meta.url).pathname;

function quoratectl(...words: string[]) {
  return promisify(execFile)(process.execPath, [client, ...words], { timeout: timeoutMs });
}

/** The CPU time and the peak resident memory of a process until `work` ends, as a note for the report. */
async function costOf(pid: number | undefined, work: Promise<unknown>): Promise<string> {
  let [peakKibibytes, cpuSeconds] = [0, 0];
  const sampler = setInterval(() => {
    // A process that has ended, and is not reaped yet, has no such line.
    const found = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"));
    peakKibibytes = Number(found?.[1] ?? peakKibibytes);
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ");
    cpuSeconds = (Number(fields?.[11]) + Number(fields?.[12])) / ticksPerSecond;
  }, 50);
  await work.finally(() => clearInterval(sampler));
  return `its own process ${cpuSeconds} s of CPU and ${Math.round(peakKibibytes / 1024)} MiB`;
}

/** Resolves with a note of its size. */
export async function saveBackup({ endpoints }: System, directory: string): Promise<string> {
  const file = join(directory, "backup.db");
  await quoratectl(`--endpoints=${endpoints[0]}`, "snapshot", "save", file);
  return `a file of ${Math.round(statSync(file).size / 2 ** 20)} MiB`;
}

/** Of the file that `saveBackup` has left. */
export function restoreBackup(directory: string): Promise<string> {
  const target = `--data-dir=${join(directory, "restored")}`;
  const restored = quoratectl("snapshot", "restore", join(directory, "backup.db"), target);
  return costOf(restored.child.pid, restored);
}

/** Adds a learner, and ends it once it has all that the cluster had. */
export async function catchUp(
  { endpoints }: System,
  directory: string,
  flags: readonly string[],
): Promise<string> {
  const [clientPort, peerPort] = [await freePort(), await freePort()];
  const { stdout } = await quoratectl(
    `--endpoints=${endpoints[0]}`,
    ...["member", "add", "new", "--learner", `--peer-urls=http://127.0.0.1:${peerPort}`],
  );
  const cluster = /INITIAL_CLUSTER="(.*)"/.exec(stdout)?.[1];
  const learner = new MemberProcess({
    name: "new",
    clientPort,
    peerPort,
    dataDirectory: join(directory, "new"),
    flags: [`--initial-cluster=${cluster}`, "--initial-cluster-state=existing", ...flags],
  });
  const appliedIndexAt = async (endpoint: string): Promise<number> => {
    const member = new KvClient(endpoint);
    return (await member.status().finally(() => member.close())).raftAppliedIndex;
  };
  const follow = async (index: number): Promise<void> => {
    await learner.start({ waitMs: timeoutMs });
    while ((await appliedIndexAt(learner.endpoint)) < index) {
      await sleep(200);
    }
  };
  try {
    const followed = follow(await appliedIndexAt(endpoints[0] as string));
    return await costOf(learner.pid, followed);
  } finally {
    await learner.stop("SIGKILL");
  }
}
