// The IPC messages between quoratectl and the supervisor of a locked command.

import type { Environment } from "../command-line/settings.ts";
import type { ChildEnd } from "../terminal/child-process.ts";

/** When the command must end unless the lock is renewed, by `sharedClockMs`. */
export interface Deadlines {
  readonly terminateAtMs: number;
  readonly killAtMs: number;
}

export type Order =
  | {
      readonly kind: "start";
      readonly command: readonly string[];
      readonly environment: Environment;
    }
  | { readonly kind: "deadlines"; readonly deadlines: Deadlines }
  | { readonly kind: "signal"; readonly signal: NodeJS.Signals };

export interface SupervisedEnd extends ChildEnd {
  /** It was ended, or never started, because of a deadline. */
  readonly wasStopped: boolean;
}

export type Report =
  | { readonly kind: "started"; readonly pid: number }
  | { readonly kind: "ended"; readonly end: SupervisedEnd };

/** The termination signals of terminals and service managers. */
export const endingSignals = ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"] as const;

/** The system's monotonic clock, which is the same in all processes. */
export function sharedClockMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}
