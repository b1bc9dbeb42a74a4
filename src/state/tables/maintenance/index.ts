// maintenance: the background work on tables, as jobs that take bounded steps (job.ts).

export { countJobs, nextJobMs } from "./job-queue.ts";
export type { Now, TableTransaction } from "./job.ts";
export { type JobsResult, runJobs } from "./run-jobs.ts";
