// BullMQ on three members while the leader is killed: no job is lost, and none runs twice but those
// that BullMQ itself hands out again, because their worker could not renew its lock in time.

import { Queue, Worker } from "bullmq";
import { expect, test } from "vitest";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";
import { leaderOf } from "./leader.ts";

const jobsCount = 1_000;
const kills = 3;
/** For each wait, on a slow machine. */
const timeout = 60_000;

function addressOf({ options }: MemberProcess): { host: string; port: number } {
  return { host: "127.0.0.1", port: options.clientPort };
}

/** Again while the outcome is unknown, as applications do: the same id adds nothing twice. */
async function addJobs(queue: Queue): Promise<void> {
  const jobs = Array.from({ length: jobsCount }, (_, i) => ({
    name: "job",
    data: {},
    opts: { jobId: `job-${i}` },
  }));
  const add = (): Promise<boolean> =>
    queue.addBulk(jobs).then(
      () => true,
      () => false,
    );
  await expect.poll(add, { timeout }).toBe(true);
}

test("each job is done once while leaders are killed", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const [first] = cluster.members as [MemberProcess];
  const queue = new Queue("jobs", { connection: addressOf(first) });
  // Connections fail while their member is down, and come back by themselves.
  queue.on("error", () => undefined);
  await addJobs(queue);

  const runs = new Map<string, number>();
  const work = async ({ id = "" }: { id?: string | undefined }): Promise<void> => {
    runs.set(id, (runs.get(id) ?? 0) + 1);
    await new Promise((resolve) => setTimeout(resolve, 20));
  };
  const workers = cluster.members.map((member) =>
    new Worker("jobs", work, {
      connection: { ...addressOf(member), maxRetriesPerRequest: null },
      concurrency: 4,
      lockDuration: 5_000,
      stalledInterval: 2_000,
      maxStalledCount: 100,
    }).on("error", () => undefined),
  );
  for (let kill = 1; kill <= kills; kill++) {
    const begun = (jobsCount * kill) / (kills + 2);
    await expect.poll(() => runs.size, { timeout }).toBeGreaterThan(begun);
    const leader = await leaderOf(cluster);
    await leader.stop("SIGKILL");
    await leader.start();
  }
  const ended = (): Promise<number> => queue.getJobCountByTypes("completed", "failed");
  await expect.poll(ended, { timeout }).toBe(jobsCount);

  expect(runs.size).toBe(jobsCount);
  const jobs = await queue.getJobs(["completed", "failed"]);
  const tooOften = jobs.filter(({ id = "", stalledCounter }) => {
    return (runs.get(id) ?? 0) > 1 + stalledCounter;
  });
  expect(tooOften.map(({ id }) => id)).toEqual([]);
  await Promise.all([...workers, queue].map((each) => each.close()));
}, 240_000);
