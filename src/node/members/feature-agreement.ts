// Negotiates the cluster's feature level (base/feature-levels.ts).
//
// Members announce the highest level that they know when they introduce themselves. One that was
// not heard yet knows that of release 0.2, the oldest that can be a peer. An upgraded cluster rises
// when a write of Redis or Memcached first asks for it. Until then a member can be downgraded.
//
// A new cluster rises to the level of its members before any of them serves a client or publishes
// its name, and does not wait for those that have not started. That is an entry of the log, not a
// part of the first state: founders may run different versions, and must begin with the same state.

import {
  idToHex,
  newestFeatureLevel,
  QuorateError,
  release02Level,
  system,
} from "../../base/index.ts";
import type { Logger, MemberId } from "../../base/index.ts";
import { FeatureLevelRecord } from "../../wire/index.ts";
import type { CommandResult, FeatureLevels } from "../handle.ts";
import type { Parts } from "../parts.ts";
import { isPublished } from "../../state/membership/index.ts";

export interface FeatureAgreementNode {
  /** The level in force, as far as this member has applied the log. */
  level(): number;
  /** All other members. */
  others(): readonly MemberId[];
  /** Whether the cluster is new, and no member has published its name yet. */
  isFounding(): boolean;
  /** Resolves when everything is applied here that was committed before. */
  linearize(): Promise<void>;
  raise(level: number): Promise<CommandResult>;
}

export function makeFeatureAgreement(
  parts: Parts<"config" | "logger" | "machine" | "proposer" | "readIndex">,
): FeatureAgreement {
  const { config, logger, machine, proposer, readIndex } = parts;
  const members = () => machine.state.membership.members();
  const node: FeatureAgreementNode = {
    level: () => machine.state.features.value,
    others: () => members().flatMap(({ id }) => (id === config.memberId ? [] : [id])),
    isFounding: () => config.isNewCluster === true && !members().some(isPublished),
    linearize: () => readIndex.linearize(),
    raise: (level) =>
      proposer.propose("featureLevel", FeatureLevelRecord.encode({ level }), system),
  };
  const own = config.featureLevel ?? newestFeatureLevel;
  return new FeatureAgreement(own, node, logger);
}

export class FeatureAgreement implements FeatureLevels {
  /** The highest level that this member knows. */
  readonly own: number;
  readonly #node: FeatureAgreementNode;
  readonly #logger: Logger;
  /** What the other members said when they were last heard. */
  readonly #known = new Map<MemberId, number>();
  #raising: Promise<void> | undefined;
  #hasCaughtUp = false;

  constructor(own: number, node: FeatureAgreementNode, logger: Logger) {
    this.own = own;
    this.#node = node;
    this.#logger = logger;
  }

  get level(): number {
    return this.#node.level();
  }

  /** `from` knows levels up to `level`. False when that is too little to be a peer. */
  heard(from: MemberId, level: number): boolean {
    const isNew = this.#known.get(from) !== level;
    this.#known.set(from, level);
    if (isNew && this.isOutdated(from)) {
      this.#logger.warn(
        { peer: idToHex(from), "level-known": level, "level-in-use": this.level },
        level < release02Level
          ? "refused a member of Quorate 0.1.0: upgrade all members to 0.2.0 first"
          : "refused a member whose version does not know what the cluster uses: upgrade it",
      );
    }
    return !this.isOutdated(from);
  }

  /** Whether `id` was heard to know too little to be a peer. */
  isOutdated(id: MemberId): boolean {
    const known = this.#known.get(id);
    return known !== undefined && known < Math.max(this.level, release02Level);
  }

  /**
   * Does `work` at the highest level that all members know. Rejects with QuorateError if that is
   * less than `needed`.
   */
  use<T>(needed: number, work: () => Promise<T>): Promise<T> {
    const level = Math.max(needed, this.level < this.own ? this.#common : 0);
    return this.level >= level ? work() : this.#agree(level).then(work);
  }

  /**
   * For a request that needs a higher level: raises it as far as all members know. Undefined if
   * that is in force. A member that has just started first looks whether its log has a higher one.
   */
  advance(): Promise<void> | undefined {
    return this.#raiseToCommon() ?? (this.#hasCaughtUp ? undefined : this.#catchUp());
  }

  async #catchUp(): Promise<void> {
    await this.#node.linearize();
    this.#hasCaughtUp = true;
  }

  #raiseToCommon(): Promise<void> | undefined {
    return this.level < this.#common ? this.#agree(this.#common) : undefined;
  }

  /**
   * For a member that has caught up. A new cluster gets its level, and so does one that release 0.2
   * has left below its own, where its members would take writes that this version cannot apply.
   */
  beforeServing(): Promise<void> | undefined {
    if (this.#node.isFounding()) {
      return this.#raiseToCommon();
    }
    return this.level > 0 ? this.#agree(release02Level) : undefined;
  }

  /** The highest level that all members know. */
  get #common(): number {
    const unheard = this.#node.isFounding() ? this.own : release02Level;
    const levels = this.#node.others().map((id) => this.#known.get(id) ?? unheard);
    // A member of release 0.1 is refused, and holds nobody back.
    return Math.max(release02Level, Math.min(this.own, ...levels));
  }

  async #agree(level: number): Promise<void> {
    // What is in progress may be a lower level.
    while (this.level < level) {
      this.#raising ??= this.#raise(level).finally(() => {
        this.#raising = undefined;
      });
      await this.#raising;
    }
  }

  async #raise(level: number): Promise<void> {
    // A member that has just started may find the level further on in its log.
    await this.#node.linearize();
    if (this.level >= level) {
      return;
    }
    if (this.#common < level) {
      throw new QuorateError("clusterUpgrading");
    }
    const result = await this.#node.raise(level);
    if (result.kind === "error") {
      throw new QuorateError(result.code);
    }
    this.#logger.info({ "level-in-use": level }, "the members use a new feature level");
  }
}
