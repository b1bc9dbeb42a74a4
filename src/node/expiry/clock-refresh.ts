// Brings the clock of the data store up to date, for reads that have met a deadline which may have
// passed (expiry/expiry-horizon.ts). Before the leader takes a command, it puts the time into the
// log if a key is due. So any command will do that is proposed after the read has begun.

import { QuorateError } from "../../base/index.ts";
import type { CommandResult } from "../handle.ts";

export class ClockRefresh {
  readonly #probeLog: () => Promise<CommandResult>;
  #last: Promise<unknown> = Promise.resolve();
  /** Not proposed yet, so further reads may share it. */
  #next: Promise<void> | undefined;

  /** `probeLog` proposes a no-op. */
  constructor(probeLog: () => Promise<CommandResult>) {
    this.#probeLog = probeLog;
  }

  /** Resolves when all is hidden here that had expired before this call. */
  wait(): Promise<void> {
    if (this.#next === undefined) {
      this.#next = this.#last.then(() => this.#probe());
      this.#last = this.#next.catch(() => undefined);
    }
    return this.#next;
  }

  async #probe(): Promise<void> {
    this.#next = undefined;
    const result = await this.#probeLog();
    if (result.kind === "error") {
      throw new QuorateError(result.code);
    }
  }
}
