// Runs a command for as long as a session lasts, below a supervisor (supervisor.ts).

import { fork } from "node:child_process";
import { onAbort } from "../../client/transport/index.ts";
import type { Environment } from "../command-line/settings.ts";
import type { Session } from "../session.ts";
import {
  type Deadlines,
  endingSignals,
  type Order,
  type Report,
  sharedClockMs,
  type SupervisedEnd,
} from "./messages.ts";
import { ProcessTree } from "./process-tree.ts";

/** The fractions of the time to live that remain at SIGTERM and at SIGKILL. */
const terminatePart = 1 / 5;
const killPart = 1 / 20;
const updateIntervalMs = 100;

/** In the past if the session has ended: another client may hold the lock already. */
function deadlinesOf({ remainingMs, ttlMs }: Session): Deadlines {
  const endsAtMs = sharedClockMs() + remainingMs;
  return { terminateAtMs: endsAtMs - ttlMs * terminatePart, killAtMs: endsAtMs - ttlMs * killPart };
}

/** Signals that would end this process go to the command, and the session lasts until that ends. */
export async function runSupervised(
  command: readonly string[],
  environment: Environment,
  session: Session,
): Promise<SupervisedEnd> {
  const root = import.meta.resolve("quorate/package.json");
  // Detached, so that what stops or kills this process group spares it.
  const supervisor = fork(new URL("dist/ctl/locked-command/supervisor.js", root), {
    detached: true,
    execArgv: [],
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  // It fails if the supervisor has ended, which is handled below.
  const send = (order: Order): void => void supervisor.send(order, () => {});
  const update = (): void => send({ kind: "deadlines", deadlines: deadlinesOf(session) });
  const forward = (signal: NodeJS.Signals): void => send({ kind: "signal", signal });

  using cleanup = new DisposableStack();
  cleanup.use(setInterval(update, updateIntervalMs));
  cleanup.defer(onAbort(session.over, update));
  for (const signal of endingSignals) {
    process.on(signal, forward);
    cleanup.defer(() => process.off(signal, forward));
  }
  update();
  send({ kind: "start", command, environment });

  return await new Promise((resolve) => {
    let tree: ProcessTree | undefined;
    const fail = (reason: string): void => {
      tree?.signal("SIGKILL");
      resolve({ exitCode: 1, text: `the command's supervisor ${reason}`, wasStopped: false });
    };
    supervisor.on("message", (report: Report) => {
      if (report.kind === "started") {
        tree = new ProcessTree(report.pid);
      } else {
        tree = undefined;
        resolve(report.end);
      }
    });
    supervisor.once("error", ({ message }) => fail(`cannot be started: ${message}`));
    supervisor.once("disconnect", () => fail("has ended before it"));
  });
}
