// Detects when the state of a restarted member is as current as the leader's.
//
// Until then the log is replayed, and simple tokens that were issued before the restart appear
// again, although some may have expired since. So no token is accepted before that moment, and all
// replayed tokens are then dropped. As in etcd, clients log in again after a restart.

import { idToHex, type Logger, noMember } from "../../base/index.ts";
import type { MemberCore } from "./member-core.ts";

export class CatchUp {
  readonly #core: MemberCore;
  readonly #logger: Logger;
  readonly #isOver: () => boolean;
  #isCurrent = false;
  #done: Promise<void> = Promise.resolve();

  /** `isOver`: the node stops, so that it will not be current any more. */
  constructor(core: MemberCore, logger: Logger, isOver: () => boolean) {
    this.#core = core;
    this.#logger = logger;
    this.#isOver = isOver;
  }

  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /** `raiseLevel` resolves when the cluster has the feature level that serving needs. */
  begin(raiseLevel: () => Promise<void> | undefined): void {
    void this.#core.proposer.pauseUntilCurrent();
    this.#done = this.#run(raiseLevel);
  }

  /** Resolves when the state is current, or the node stops. */
  done(): Promise<void> {
    return this.#done;
  }

  async #run(raiseLevel: () => Promise<void> | undefined): Promise<void> {
    while (!this.#isOver()) {
      try {
        await this.#core.linearize();
        await raiseLevel();
        this.#core.machine.state.auth.tokens.clear();
        this.#isCurrent = true;
        return;
      } catch (error) {
        if (!this.#isOver()) {
          this.#tellWaiting(error);
        }
      }
    }
  }

  #tellWaiting(error: unknown): void {
    const { leader, applied } = this.#core.status;
    const reason = error instanceof Error ? error.message : String(error);
    if (leader === noMember) {
      this.#logger.warn({ reason }, "still waiting for a quorum of members");
    } else {
      this.#logger.info({ leader: idToHex(leader), applied }, "still catching up with the leader");
    }
  }
}
