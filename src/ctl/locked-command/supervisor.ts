// The process between quoratectl and the command of `lock NAME -- COMMAND`. It ends the command and
// its children before the lock can pass on, also if quoratectl is killed or stopped and so cannot.

import { setTimeout as sleep } from "node:timers/promises";
import { type ChildEnd, runChild } from "../terminal/child-process.ts";
import {
  type Deadlines,
  endingSignals,
  type Order,
  type Report,
  sharedClockMs,
  type SupervisedEnd,
} from "./messages.ts";
import { ProcessTree } from "./process-tree.ts";

const checkIntervalMs = 20;

let deadlines: Deadlines = { terminateAtMs: 0, killAtMs: 0 };
let tree: ProcessTree | undefined;
let wasSignalled = false;

function report(message: Report): Promise<unknown> {
  // It fails if quoratectl is gone.
  return new Promise((resolve) => process.send?.(message, resolve));
}

/** SIGTERM, and SIGKILL for what is left at the deadline, which later renewals do not move. */
async function stopAll(): Promise<void> {
  const { killAtMs } = deadlines;
  let isRunning = tree?.signal("SIGTERM") === true;
  while (isRunning && sharedClockMs() < Math.min(killAtMs, deadlines.killAtMs)) {
    await sleep(checkIntervalMs);
    isRunning = tree?.signal(0) === true;
  }
  tree?.signal("SIGKILL");
}

async function supervise({
  command,
  environment,
}: Order & { kind: "start" }): Promise<SupervisedEnd> {
  const mayRun = (): boolean => process.connected && sharedClockMs() < deadlines.terminateAtMs;
  if (mayRun()) {
    const onSession = (pid: number): void => {
      tree = new ProcessTree(pid);
      void report({ kind: "started", pid });
    };
    let end: ChildEnd | undefined;
    void runChild(command, environment, { onSession }).then((result) => (end = result));
    do {
      await sleep(checkIntervalMs);
      if (end !== undefined) {
        // A command may leave a daemon behind, unless it was told to end.
        if (wasSignalled) {
          await stopAll();
        }
        return { ...end, wasStopped: false };
      }
    } while (mayRun());
    await stopAll();
  }
  return { exitCode: 1, text: "", wasStopped: true };
}

process.on("message", (order: Order) => {
  if (order.kind === "deadlines") {
    ({ deadlines } = order);
  } else if (order.kind === "signal") {
    wasSignalled = true;
    tree?.signal(order.signal);
  } else {
    void supervise(order)
      .then((end) => report({ kind: "ended", end }))
      .then(() => process.exit(0));
  }
});

for (const signal of endingSignals) {
  // A service manager signals all processes; the command must not outlive this one.
  process.on(signal, () => {});
}
