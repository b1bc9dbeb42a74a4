// A load of BullMQ's clients, in this process: jobs are added, and done by a worker.

import { Queue, Worker } from "bullmq";

/** In each measurement: more than are kept, so that most jobs also remove an old one. */
const jobs = 3_000;
/** In one call. */
const bulkCount = 100;
/** Callers that add jobs, and jobs that are done at a time. */
const concurrency = 50;
const job = {
  name: "job",
  data: { user: 42, text: "x".repeat(100) },
  opts: { removeOnComplete: 1_000 },
};

async function addOneByOne(queue: Queue): Promise<void> {
  let left = jobs;
  const add = async (): Promise<void> => {
    while (left-- > 0) {
      await queue.add(job.name, job.data, job.opts);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, add));
}

async function addInBulk(queue: Queue): Promise<void> {
  for (let added = 0; added < jobs; added += bulkCount) {
    await queue.addBulk(Array.from({ length: bulkCount }, () => job));
  }
}

async function processAll({ name, opts: { connection } }: Queue): Promise<void> {
  let done = 0;
  const worker = new Worker(name, async () => undefined, { connection, concurrency });
  await new Promise<void>((resolve, reject) => {
    worker.on("error", reject).on("completed", () => {
      if (++done === jobs) {
        resolve();
      }
    });
  });
  await worker.close();
}

const steps = { "added one by one": addOneByOne, "added in bulk": addInBulk, done: processAll };
export type JobStep = keyof typeof steps;
export const jobSteps = Object.keys(steps) as JobStep[];

/** Jobs a second. */
export async function measureJobs(port: number, step: JobStep): Promise<number> {
  const queue = new Queue("bench", { connection: { port, host: "127.0.0.1" } });
  await queue.waitUntilReady();
  if (step === "done") {
    await addInBulk(queue);
  }
  const sinceMs = performance.now();
  await steps[step](queue);
  const elapsedSeconds = (performance.now() - sinceMs) / 1_000;
  await queue.obliterate({ force: true });
  await queue.close();
  return jobs / elapsedSeconds;
}
