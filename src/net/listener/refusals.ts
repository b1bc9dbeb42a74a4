// Counts the connections that were refused because of a limit, and logs which setting helps.

import type { Logger } from "../../base/index.ts";
import { ClientWarnings } from "./client-warnings.ts";

const advice = {
  connections: "raise --max-connections",
  connectionsOfAddress: "raise --max-connections-per-address",
  openFiles: "raise the process's limit of open files (ulimit -n, or LimitNOFILE of systemd)",
} as const;

/** The bound that a connection met. */
export type Bound = keyof typeof advice;

export class Refusals {
  readonly #warnings: ClientWarnings;
  #count = 0;

  constructor(logger: Logger) {
    this.#warnings = new ClientWarnings(logger, "refused");
  }

  /** Since the start. */
  get count(): number {
    return this.#count;
  }

  refused(bound: Bound, remoteAddress: string): void {
    this.#count++;
    this.#warnings.warn(
      `refused a connection, since too many are open: ${advice[bound]}`,
      remoteAddress,
    );
  }
}
