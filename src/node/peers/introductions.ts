// Checks the introduction that each member sends before anything else, and refuses members that
// have lost data.
//
// Raft is safe only if no member forgets its votes and the entries that it has acknowledged. A
// member whose disk was emptied or replaced by an older copy has forgotten them, and its vote could
// elect a leader that lacks acknowledged writes. So each member remembers on which data directory
// another one ran, which start of it that was, and how far its log went. It stores this durably
// before it counts any message of that start. A member that comes with less is refused, is told so,
// and stops. It must be removed from the cluster and added again, under another id.
//
// A member is refused if one of these is true:
// - It did not begin with the same data; origins.ts decides which of the two stops.
// - It runs on another data directory than before.
// - It runs on an older start of the same directory, or on another copy of it than the one that was
//   started when it was last met.
// - Its log ends before an entry that it was known to have.
// - It lacks entries that it has acknowledged to this member, which leads.
// - The member list has its name, which a member publishes when its log has entries, but its log is
//   empty.
//
// A member that founded its cluster alone calls nobody when it starts again, so nobody can refuse
// it. It finds out by itself when a member calls that it would have had to add.
//
// A member that does not know the feature level in force is refused too.

import { idToHex } from "../../base/index.ts";
import type { Logger, LogIndex, MemberId } from "../../base/index.ts";
import { isPublished, type Membership } from "../../state/membership/index.ts";
import type { IntroductionValidator, RefusalReason } from "../../peer/contract.ts";
import type { RaftStatus } from "../../raft/index.ts";
import type { Incarnations, PeerIncarnation } from "../../storage/index.ts";
import { Introduction } from "../../wire/index.ts";
import type { DataClock } from "../expiry/data-clock.ts";
import type { FeatureAgreement } from "../members/feature-agreement.ts";
import type { ElectionPromise } from "../loop/election-promise.ts";
import { DataLostError, type DiskRefusal } from "../members/member-errors.ts";
import { Origins } from "./origins.ts";

/** What a new member's log may hold before it has heard from others: the founding configuration. */
export const foundingIndex = 1;

export interface IntroductionsNode {
  raft(): RaftStatus;
  membership(): Membership;
  /** Whether `id` was removed, and this member cannot forget that any more. */
  isRemoved(id: MemberId): boolean;
  /** As RaftCore.introduced. */
  introduced(from: MemberId, promiseMs: number, saysThatItFollows: boolean): void;
  /** This member cannot continue, as when what was seen of others cannot be written down. */
  onFatal(error: unknown): void;
}

export class Introductions {
  readonly features: FeatureAgreement;
  readonly origins: Origins;
  #toldIndex = 0;
  readonly #node: IntroductionsNode;
  readonly #incarnations: Incarnations;
  readonly #time: Pick<DataClock, "told" | "heard">;
  readonly #promise: ElectionPromise;
  readonly #logger: Logger;
  readonly #refused = new Set<MemberId>();

  constructor(
    node: IntroductionsNode,
    incarnations: Incarnations,
    features: FeatureAgreement,
    time: Pick<DataClock, "told" | "heard">,
    promise: ElectionPromise,
    logger: Logger,
  ) {
    this.features = features;
    this.origins = new Origins(
      { ...node, isNew: () => node.raft().lastIndex <= foundingIndex },
      logger,
    );
    this.#node = node;
    this.#incarnations = incarnations;
    this.#time = time;
    this.#promise = promise;
    this.#logger = logger;
  }

  /** What this member says of itself. */
  own(): Uint8Array {
    const { term, lastIndex, applied, role } = this.#node.raft();
    return Introduction.encode({
      ...this.#incarnations.own,
      term,
      lastIndex,
      appliedIndex: applied,
      featureLevel: this.features.own,
      ...this.#time.told,
      promiseMs: this.#promise.toldMs,
      follows: role !== "leader",
      origin: this.#node.membership().origin,
    });
  }

  /** Persists this member's election promise when due; `tell` is called when there is a new one. */
  keepPromise(nowMs: number, tell: () => void): void {
    this.#promise.tick(nowMs).then(
      (isNew) => {
        if (isNew) {
          tell();
        }
      },
      (error: unknown) => this.#node.onFatal(error),
    );
  }

  /** Whether this member's log has come further since this was last asked. */
  takeProgress(): boolean {
    const { applied } = this.#node.raft();
    const hasProgressed = applied > this.#toldIndex;
    this.#toldIndex = applied;
    return hasProgressed;
  }

  /** Whether `id` was refused when it last introduced itself. */
  isRefused(id: MemberId): boolean {
    return this.#refused.has(id);
  }

  /**
   * Must be called before `from` is asked to introduce itself. The judge resolves when what `from`
   * says is remembered durably, or with the reason why `from` is refused. It rejects with
   * DecodeError.
   */
  expect(from: MemberId): IntroductionValidator {
    const member = this.#node.membership().member(from);
    // Looked up now: a new member's name may arrive here, through the log, before what the member
    // said while its own log was still empty.
    const hadData = member !== undefined && isPublished(member);
    return async (introduction) => this.#judge(from, Introduction.decode(introduction), hadData);
  }

  async #judge(
    from: MemberId,
    told: Introduction,
    hadData: boolean,
  ): Promise<RefusalReason | undefined> {
    if (!this.origins.accepts(from, told.origin)) {
      this.#refused.add(from);
      return "origin";
    }
    if (this.#hasForgotten(from)) {
      this.#node.onFatal(new DataLostError("diskLost"));
      return "stopping";
    }
    const known = this.#incarnations.peer(from);
    const refusal = this.#refusalOf(from, told, known, hadData);
    if (refusal !== undefined) {
      this.#refused.add(from);
      this.#logger.warn({ peer: idToHex(from), reason: refusal }, refusalTexts[refusal]);
      return refusal;
    }
    this.#refused.delete(from);
    // The level may rise as soon as a member is removed. Upgrading would not help that one.
    const isRemoved = this.#node.membership().isRemoved(from);
    if (!isRemoved && !this.features.heard(from, told.featureLevel)) {
      return "featureLevel";
    }
    this.#time.heard(from, told);
    this.#node.introduced(from, told.promiseMs, told.follows);
    const { directoryId, start, nonce, appliedIndex } = told;
    const logIndex = Math.max(appliedIndex, known?.logIndex ?? 0) as LogIndex;
    this.#incarnations.forget((id) => this.#node.isRemoved(id));
    try {
      await this.#incarnations.remember(from, { directoryId, start, nonce, logIndex });
      return undefined;
    } catch (error) {
      this.#node.onFatal(error);
      return "stopping";
    }
  }

  /**
   * No member is added without the only voter, so that one knows all once its log is applied. But
   * one that has removed others may be a survivor (--force-new-cluster) that has missed additions.
   */
  #hasForgotten(id: MemberId): boolean {
    const { role, applied, lastIndex } = this.#node.raft();
    const membership = this.#node.membership();
    return (
      role === "leader" &&
      applied === lastIndex &&
      membership.confState.voters.length === 1 &&
      membership.member(id) === undefined &&
      !membership.hasRemovedAny
    );
  }

  #refusalOf(
    from: MemberId,
    told: Introduction,
    known: PeerIncarnation | undefined,
    hadData: boolean,
  ): DiskRefusal | undefined {
    if (known !== undefined && told.directoryId !== known.directoryId) {
      return "diskLost";
    }
    if (known !== undefined && !hasStarted(told, known)) {
      return "diskSetBack";
    }
    if (told.start === known?.start) {
      return undefined;
    }
    // A start that is new to this member: what it acknowledged before, it must still have.
    if (told.lastIndex < (known?.logIndex ?? 0) || this.#lacksAcknowledged(from, told)) {
      return "diskSetBack";
    }
    return hadData && told.lastIndex <= foundingIndex ? "diskLost" : undefined;
  }

  /** Term and entries that a member acknowledges to its leader are on its disk before. */
  #lacksAcknowledged(from: MemberId, { term, lastIndex }: Introduction): boolean {
    const raft = this.#node.raft();
    const match = raft.progress.get(from)?.match ?? 0;
    return match > 0 && (term < raft.term || (term === raft.term && lastIndex < match));
  }
}

/**
 * Whether the copy of the directory that a member runs on was started as `known`, or may have been:
 * it knows only so many of its earlier starts.
 */
function hasStarted(told: Introduction, known: PeerIncarnation): boolean {
  const startsSince = told.start - known.start;
  const nonces = [...told.earlierNonces, told.nonce];
  const nonce = nonces[nonces.length - 1 - startsSince];
  return startsSince >= 0 && (nonce === undefined || nonce === known.nonce);
}

const refusalTexts: Readonly<Record<DiskRefusal, string>> = {
  diskLost: "refused a member that has lost its data directory: it must be removed and added anew",
  diskSetBack:
    "refused a member that runs on an older copy of its data directory: it must be removed and " +
    "added anew",
};
