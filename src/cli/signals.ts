// The signals that stop a server.
//
// Tools that rotate logs or reload services send SIGHUP, SIGUSR1 and SIGUSR2. Left to itself,
// Node.js ends on the first and the last, even under nohup. On SIGUSR1 it opens a debugger, through
// which every user of the host could read all keys.

import { isatty } from "node:tty";
import type { Logger } from "../base/index.ts";

export function onStopSignals(stop: (signal: NodeJS.Signals) => void, logger: Logger): void {
  const ignore = (signal: NodeJS.Signals): void => logger.info({ signal }, "ignored a signal");
  const hasTerminal = [0, 1, 2].some(isatty);
  process.on("SIGINT", stop);
  process.on("SIGTERM", stop);
  process.on("SIGHUP", hasTerminal ? stop : ignore);
  process.on("SIGUSR1", ignore);
  process.on("SIGUSR2", ignore);
}
