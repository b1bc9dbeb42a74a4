// Lets the members agree on a feature level before they use what earlier versions do not know
// (base/feature-levels.ts).
//
// Members tell each other the highest level that they know when they introduce themselves. Members
// of the first release do not, and know level 0. The level is raised when a request first needs it,
// not as soon as all members are upgraded. Until then every member can return to its old version. A
// leader that is told to use what no request asks for (--lease-reads) raises it by itself.
//
// A new or restored cluster has no old version. It rises to the level of its members before any of
// them serves a client or publishes its name, and does not wait for those that have not started.
// That is an entry of the log, not a part of the first state: a member that starts much later, with
// a later version, must begin with the same state as the others did.

import { idToHex, QuorateError } from "../../base/index.ts";
import type { Logger, MemberId } from "../../base/index.ts";
import type { CommandResult } from "../handle.ts";

export interface FeatureAgreementNode {
  /** The level in force, as far as this member has applied the log. */
  level(): number;
  /** All other members. */
  others(): readonly MemberId[];
  /** Whether the cluster is new or restored, and no member has published its name yet. */
  isFounding(): boolean;
  /** Resolves when everything is applied here that was committed before. */
  linearize(): Promise<void>;
  raise(level: number): Promise<CommandResult>;
}

export class FeatureAgreement {
  /** The highest level that this member knows. */
  readonly own: number;
  readonly #raisesUnasked: boolean;
  readonly #node: FeatureAgreementNode;
  readonly #logger: Logger;
  /** What the other members said when they were last heard. */
  readonly #known = new Map<MemberId, number>();
  #raising: Promise<void> | undefined;
  #hasCaughtUp = false;

  constructor(own: number, raisesUnasked: boolean, node: FeatureAgreementNode, logger: Logger) {
    this.own = own;
    this.#raisesUnasked = raisesUnasked;
    this.#node = node;
    this.#logger = logger;
  }

  get inForce(): number {
    return this.#node.level();
  }

  /** `from` knows levels up to `level`. False when that is less than what is in use. */
  heard(from: MemberId, level: number): boolean {
    if (level < this.inForce && this.#known.get(from) !== level) {
      this.#logger.warn(
        { peer: idToHex(from), "level-known": level, "level-in-use": this.inForce },
        "refused a member whose version does not know what the cluster uses: upgrade it",
      );
    }
    this.#known.set(from, level);
    return level >= this.inForce;
  }

  /** Whether `id` was heard to know less than what is in use. */
  isOutdated(id: MemberId): boolean {
    const known = this.#known.get(id);
    return known !== undefined && known < this.inForce;
  }

  /**
   * Does what needs a level, after the members have agreed on that. Rejects with QuorateError while
   * one of them does not know the level, or was not heard yet. They go on towards `wanted` as far
   * as all of them know.
   */
  use<T>(needed: number, work: () => Promise<T>, wanted: number = needed): Promise<T> {
    const level = Math.max(needed, this.inForce < wanted ? Math.min(wanted, this.#common) : 0);
    return this.inForce >= level ? work() : this.#agree(level).then(work);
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
    return this.inForce < this.#common ? this.#agree(this.#common) : undefined;
  }

  /** For a member that has caught up, before it serves: a new cluster gets its level. */
  found(): Promise<void> | undefined {
    return this.#node.isFounding() ? this.#raiseToCommon() : undefined;
  }

  /** Some times a second. */
  tick(isLeader: boolean): void {
    const isDue = this.#raisesUnasked && isLeader && this.inForce < this.own;
    if (isDue && this.#raising === undefined) {
      // It is tried again.
      this.#raiseToCommon()?.catch(() => undefined);
    }
  }

  /** The highest level that all members know. */
  get #common(): number {
    const unheard = this.#node.isFounding() ? this.own : 0;
    return Math.min(this.own, ...this.#node.others().map((id) => this.#known.get(id) ?? unheard));
  }

  async #agree(level: number): Promise<void> {
    // What is under way may be a lower level.
    while (this.inForce < level) {
      this.#raising ??= this.#raise(level).finally(() => {
        this.#raising = undefined;
      });
      await this.#raising;
    }
  }

  async #raise(level: number): Promise<void> {
    // A member that has just started may find the level further on in its log.
    await this.#node.linearize();
    if (this.inForce >= level) {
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
