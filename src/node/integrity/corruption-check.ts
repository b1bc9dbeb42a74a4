// Compares a store of the members by hash, so that a member whose data differs is found before the
// difference spreads.
//
// The leader asks every member for its hash at the leader's current revision
// (hash-exchange.ts). Members that cannot be compared at the moment are left to the next
// check.
//
// A member whose hash differs from that of a majority of all members gets a CORRUPT alarm. If no
// hash has a majority, nobody can tell which member is wrong, and the alarm names member 0, as in
// etcd. From then on all members refuse writes with "corrupt cluster", until an operator has
// replaced the member and disarmed the alarm.
//
// A check reads the whole store. So that of etcd's keys is made after a compaction, which does so
// too (--compact-hash-check-time), and otherwise only on request (--corrupt-check-time). The data
// store is checked when it has changed, with pauses that grow with the duration of the check.

import { idToHex, noMember, QuorateError, toMemberId } from "../../base/index.ts";
import type { Logger, MemberId } from "../../base/index.ts";
import { AlarmRequest, AlarmRequestAlarmAction, AlarmType } from "../../wire/index.ts";
import type { CorruptionCheckConfig } from "../devices.ts";
import type { CommandKind, CommandResult } from "../handle.ts";
import type { ComparedStore } from "./compared-stores.ts";

/** How often a check is made again for a member that did not answer. */
const attemptsMax = 5;
/** A check that took longer than this is followed by a pause of this many times its duration. */
const quickMs = 1_000;
const pauseFactor = 20;

export interface CorruptionCheckNode {
  isLeader(): boolean;
  members(): readonly MemberId[];
  propose(kind: CommandKind, encoded: Uint8Array): Promise<CommandResult>;
}

export class CorruptionCheck {
  readonly #node: CorruptionCheckNode;
  readonly #store: ComparedStore;
  readonly #config: CorruptionCheckConfig;
  readonly #logger: Logger;
  #running = false;
  /** Undefined until the first tick. */
  #checkedAtMs: number | undefined;
  #comparedAtMs = 0;
  #startedAtMs = 0;
  #elapsedMs = 0;
  /** How far the store was at the last check; -1 when it is to be made again. */
  #checkedProgress = 0;
  /** Checks since then. */
  #attempts = 0;
  #attemptedAt = 0;

  constructor(
    node: CorruptionCheckNode,
    store: ComparedStore,
    config: CorruptionCheckConfig,
    logger: Logger,
  ) {
    this.#node = node;
    this.#config = config;
    this.#store = store;
    this.#logger = logger;
  }

  /** Called several times a second. */
  tick(nowMs: number): void {
    if (this.#running) {
      this.#elapsedMs = nowMs - this.#startedAtMs;
      return;
    }
    const isAlone = this.#node.members().length < 2;
    if (isAlone || !this.#node.isLeader() || !this.#store.isUsed() || !this.#isDue(nowMs)) {
      return;
    }
    this.#startedAtMs = nowMs;
    this.#running = true;
    const progress = this.#store.progress();
    this.#attempts = progress === this.#attemptedAt ? this.#attempts : 0;
    this.#attemptedAt = progress;
    this.#checkedProgress = progress;
    this.#check().then(
      () => this.#ended(),
      (error: unknown) => {
        this.#logger.warn({ err: error }, "the members' stores could not be compared");
        this.#ended();
      },
    );
  }

  #isDue(nowMs: number): boolean {
    const { everyMs, afterCompactionMs } = this.#config;
    if (this.#checkedAtMs === undefined) {
      this.#checkedAtMs = nowMs;
      this.#comparedAtMs = nowMs;
    }
    if (everyMs > 0 && nowMs - this.#checkedAtMs >= everyMs) {
      this.#checkedAtMs = nowMs;
      return true;
    }
    const pauseMs = Math.max(afterCompactionMs, pauseFactor * (this.#elapsedMs - quickMs));
    if (afterCompactionMs > 0 && nowMs - this.#comparedAtMs >= pauseMs) {
      this.#comparedAtMs = nowMs;
      return this.#store.progress() !== this.#checkedProgress;
    }
    return false;
  }

  #ended(): void {
    this.#running = false;
  }

  async #check(): Promise<void> {
    const { title, hashes } = this.#store;
    const revision = this.#store.nextRevision();
    const members = this.#node.members();
    const comparable = await hashes.compare(members, revision, () => this.#node.isLeader());
    if (comparable.length < members.length && this.#attempts < attemptsMax) {
      // Somebody was away, or compacting just then.
      this.#attempts++;
      this.#checkedProgress = -1;
    }
    const suspects = suspectsOf(
      comparable.map(({ id, hash }) => [id, { hash }] as const),
      members.length,
    );
    if (suspects.length === 0) {
      const fields = { store: title, revision, members: comparable.length };
      this.#logger.info(
        fields,
        comparable.length < 2
          ? "too few members had a hash of that revision: no stores were compared"
          : "compared the members' stores: they agree",
      );
      return;
    }
    const byMember = comparable.map(({ id, hash }) => `${idToHex(id)}: ${hash}`);
    this.#logger.error(
      { store: title, revision, hashes: byMember, suspects: suspects.map(idToHex) },
      `the ${title} differ between the members: remove each suspect, add it anew with an empty ` +
        "data directory, then disarm the alarm",
    );
    await Promise.all(suspects.map((id) => this.#raise(id)));
  }

  async #raise(memberId: MemberId): Promise<void> {
    const alarm = AlarmType.CORRUPT;
    const action = AlarmRequestAlarmAction.ACTIVATE;
    try {
      await this.#node.propose("alarm", AlarmRequest.encode({ action, memberId, alarm }));
    } catch (error) {
      // The next check finds the same.
      this.#checkedProgress = -1;
      if (!(error instanceof QuorateError)) {
        throw error;
      }
    }
  }
}

/**
 * Whose hash differs from that of a majority of all members; member 0 where they differ and no hash
 * has a majority.
 */
export function suspectsOf(
  answers: readonly (readonly [MemberId, { readonly hash: number }])[],
  memberCount: number,
): MemberId[] {
  const votes = new Map<number, number>();
  for (const [, { hash }] of answers) {
    votes.set(hash, (votes.get(hash) ?? 0) + 1);
  }
  if (votes.size < 2) {
    return [];
  }
  const quorum = Math.floor(memberCount / 2) + 1;
  const right = [...votes].find(([, count]) => count >= quorum)?.[0];
  return right === undefined
    ? [toMemberId(noMember)]
    : answers.filter(([, { hash }]) => hash !== right).map(([id]) => id);
}
