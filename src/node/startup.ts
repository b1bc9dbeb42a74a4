// Brings a member up to date after its start, then publishes its name and client URLs.
//
// While the log is replayed, simple tokens that were issued before the restart appear again,
// although some may have expired since. So no token is accepted until the member has caught up, and
// all replayed tokens are then dropped. As in etcd, clients log in again after a restart.

import { idToHex, noMember, system } from "../base/index.ts";
import { MemberAttributes } from "../wire/index.ts";
import type { Member } from "./handle.ts";
import type { FeatureAgreement } from "./members/feature-agreement.ts";
import type { Parts } from "./parts.ts";

const publishRetryMs = 500;

type StartupParts = Parts<
  | "config"
  | "clock"
  | "logger"
  | "lifecycle"
  | "driver"
  | "machine"
  | "proposer"
  | "readIndex"
  | "stateReads"
>;

export class Startup {
  /** Resolves when the state is as current as the leader's, or the node stops. */
  caughtUp: Promise<void> = Promise.resolve();
  /** Resolves when the member list shows this member as configured, or the node stops. */
  published: Promise<void> = Promise.resolve();
  readonly #parts: StartupParts;
  readonly #features: Pick<FeatureAgreement, "beforeServing">;
  #isCurrent = false;

  constructor(parts: StartupParts, features: Pick<FeatureAgreement, "beforeServing">) {
    this.#parts = parts;
    this.#features = features;
  }

  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /** As `NodeHandle.hasJoined`. A member publishes its client URLs only once it has caught up. */
  get hasJoined(): boolean {
    if (this.#isCurrent) {
      return true;
    }
    const { machine, config } = this.#parts;
    const self = machine.state.membership.member(config.memberId);
    return self !== undefined && self.clientUrls.length > 0;
  }

  begin(): void {
    void this.#parts.proposer.queue.pauseUntilCurrent();
    this.caughtUp = this.#catchUp();
    this.published = this.caughtUp.then(() => this.#publish());
  }

  async #catchUp(): Promise<void> {
    const { lifecycle, readIndex, machine } = this.#parts;
    while (!lifecycle.isOver) {
      try {
        await readIndex.linearize();
        await this.#features.beforeServing();
        machine.state.auth.tokens.clear();
        this.#isCurrent = true;
        return;
      } catch (error) {
        if (!lifecycle.isOver) {
          this.#logWaiting(error);
        }
      }
    }
  }

  #logWaiting(error: unknown): void {
    const { driver, logger } = this.#parts;
    const { leader, applied } = driver.status;
    const reason = error instanceof Error ? error.message : String(error);
    if (leader === noMember) {
      logger.warn({ reason }, "still waiting for a quorum of members");
    } else {
      logger.info({ leader: idToHex(leader), applied }, "still catching up with the leader");
    }
  }

  async #publish(): Promise<void> {
    const { config, clock, lifecycle, proposer, stateReads } = this.#parts;
    const { memberId, name, clientUrls } = config;
    const encoded = MemberAttributes.encode({ memberId, name, clientUrls });
    while (!lifecycle.isOver) {
      try {
        if (this.#isListed(await stateReads.read(system, true, (state) => state.members()))) {
          return;
        }
        await proposer.propose("memberAttributes", encoded, system);
      } catch {
        // There is no leader yet, or it has changed.
        await new Promise<void>((resolve) => {
          clock.after(publishRetryMs, resolve);
        });
      }
    }
  }

  /** A removed member has nothing to publish. */
  #isListed(members: readonly Member[]): boolean {
    const { memberId, name, clientUrls } = this.#parts.config;
    const self = members.find(({ id }) => id === memberId);
    return (
      self === undefined ||
      (self.name === name &&
        self.clientUrls.length === clientUrls.length &&
        self.clientUrls.every((url, i) => url === clientUrls[i]))
    );
  }
}
