// Kills a worker process whose run hangs. Time on the clock cannot tell: beside other work, a
// process of low priority gets a second of the processor in a minute.

import { Worker } from "node:worker_threads";

/** What the system sends to a process that has used up its time on the processor. */
const overtimeSignal = "SIGVTALRM";
/** Node's own, for a module that waits for a promise which nothing can settle. */
const unsettledExitCode = 13;

/** In a thread of its own, since a run that hangs does not let go of the main one. */
const watcher = `
  let limitMicroseconds = Infinity;
  const used = () => process.cpuUsage().user + process.cpuUsage().system;
  require("node:worker_threads").parentPort.on("message", (seconds) => {
    limitMicroseconds = used() + seconds * 1e6;
  });
  setInterval(() => {
    if (used() > limitMicroseconds) process.kill(process.pid, "${overtimeSignal}");
  }, 250);
`;

let thread: Worker | undefined;

/** Ends this process if `work` computes for more than `secondsMax`, or waits for nothing. */
export async function watched<T>(work: () => Promise<T>, secondsMax: number): Promise<T> {
  thread ??= new Worker(watcher, { eval: true, execArgv: [] });
  thread.unref();
  thread.postMessage(secondsMax, []);
  process.channel?.unref();
  process.exitCode = unsettledExitCode;
  try {
    return await work();
  } finally {
    process.exitCode = 0;
    process.channel?.ref();
    thread.postMessage(Infinity, []);
  }
}

/** Why a process has ended during `watched`. */
export function causeOfEnd(code: number | null, signal: string | null): string {
  if (signal === overtimeSignal) {
    return "it computes without end";
  }
  return code === unsettledExitCode
    ? "it waits for something that never comes"
    : `the process that played it ended: ${signal ?? code}`;
}
