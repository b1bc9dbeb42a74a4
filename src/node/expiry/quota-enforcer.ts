// Decides whether a write of Redis or Memcached fits into their quota, and lets it wait while space
// is being freed.

import {
  type CommandResult,
  type DataStoreSettings,
  encodeSettings,
} from "../../state/apply/index.ts";
import { type Caller, greatestOf } from "../../base/index.ts";
import { hasLeftovers } from "../../state/keyspace/index.ts";
import { MissingRecords } from "../../state/paging/index.ts";
import type { DataQuota, DataResult } from "../handle.ts";
import type { Parts } from "../parts.ts";
import type { ProposalGate } from "../proposals/proposal-gate.ts";
import { DeletedBytes } from "../trash/deleted-bytes.ts";
import type { TrashService } from "../trash/trash-service.ts";
import type { DataLimits } from "./data-limits.ts";
import type { DataSizes } from "./data-sizes.ts";
import { reserveBytesOf } from "./eviction.ts";
import { FallingLimit } from "./falling-limit.ts";
import type { RemovalDebt } from "./removal-debt.ts";
import { SpaceQueue } from "./space-queue.ts";

export class QuotaEnforcer implements DataQuota {
  readonly limits: DataLimits;
  readonly #machine: Parts<"machine">["machine"];
  readonly #sizes: DataSizes;
  readonly #debt: Pick<RemovalDebt, "isRemovalDue">;
  readonly #gate: ProposalGate;
  readonly #trash: Pick<TrashService, "has" | "giveWay">;
  readonly #deleted = new DeletedBytes();
  readonly #fallingLimit = new FallingLimit();
  /** Writes that wait for keys to be evicted. */
  readonly #awaitingEviction: SpaceQueue;
  /** Writes that wait for expired and deleted keys to be removed. */
  readonly #awaitingRemoval: SpaceQueue;

  constructor(
    { clock, machine }: Parts<"clock" | "machine">,
    limits: DataLimits,
    sizes: DataSizes,
    debt: Pick<RemovalDebt, "isRemovalDue">,
    gate: ProposalGate,
    trash: Pick<TrashService, "has" | "giveWay">,
  ) {
    this.#trash = trash;
    this.limits = limits;
    this.#machine = machine;
    this.#sizes = sizes;
    this.#debt = debt;
    this.#gate = gate;
    this.#awaitingEviction = new SpaceQueue(clock, gate.probeLog);
    this.#awaitingRemoval = new SpaceQueue(clock, gate.probeLog);
  }

  get sizeInUseBytes(): number {
    this.followDeletions();
    return Math.max(0, Math.round(this.#sizes.keyspaceBytes - this.#deleted.bytes));
  }

  /** To be called several times a second. */
  followDeletions(): void {
    const followed = this.#machine.read(({ data }) => this.#deleted.follow(data));
    // A failure to read stops the member by itself.
    Promise.resolve(followed).catch(() => undefined);
  }

  hasSpaceFor(sizeBytes: number): boolean {
    const { bytesMax } = this.limits;
    const afterBytes = this.#sizes.keyspaceBytes + sizeBytes;
    return (
      bytesMax === 0 ||
      afterBytes < bytesMax ||
      (afterBytes < this.#fallingLimit.bytesMax && this.#isEvicting)
    );
  }

  get isFreeingSpace(): boolean {
    return this.#isEvicting || this.#isRemoving || this.#trash.has("keys");
  }

  waitForSpace(sizesBytes: readonly number[]): Promise<void> | undefined {
    const { bytesMax } = this.limits;
    const fitting = sizesBytes.filter((sizeBytes) => sizeBytes < bytesMax);
    if (fitting.length > 0 && !this.#hasLeftovers && this.#trash.has("keys")) {
      const isOver = (): boolean => fitting.every(this.#fits);
      return this.#trash
        .giveWay("keys")
        .then(() => (isOver() ? undefined : this.waitForSpace(fitting)));
    }
    const wait = (queue: SpaceQueue, freeBytes: number): Promise<void> | undefined => {
      const helped = fitting.filter((sizeBytes) => sizeBytes < freeBytes);
      return helped.length > 0 ? queue.wait(greatestOf(helped)) : undefined;
    };
    // Eviction frees the reserve as soon as nobody writes, and no more.
    return (
      (this.#isEvicting ? wait(this.#awaitingEviction, reserveBytesOf(bytesMax)) : undefined) ??
      (this.#isRemoving ? wait(this.#awaitingRemoval, bytesMax) : undefined)
    );
  }

  changeSettings(caller: Caller, settings: Partial<DataStoreSettings>): Promise<CommandResult> {
    return this.#gate.propose("dataSettings", encodeSettings(settings), caller);
  }

  /** The leader has found no key that it may evict. */
  cannotEvict(): void {
    this.#awaitingEviction.giveUp();
  }

  /** Takes each result in log order, and releases the waiting writes that fit now. */
  applied(result: DataResult): void {
    const isMaintenance = result.kind === "dataMaintenance";
    // The elements of an evicted collection are swept.
    const hasEvicted = isMaintenance && result.evicted.length + result.swept > 0;
    this.#fallingLimit.follow(this.#sizes.keyspaceBytes, this.limits.bytesMax, hasEvicted);
    this.#awaitingEviction.changed(hasEvicted, this.#fits);
    // Nobody knows how much removal will free, so that alone is no reason to wait longer.
    this.#awaitingRemoval.changed(false, this.#fits);
    if (isMaintenance && !result.isComplete) {
      this.#awaitingRemoval.giveUp();
    } else if (isMaintenance && !result.isRemovalDue) {
      this.#awaitingRemoval.releaseAll();
    }
  }

  readonly #fits = (sizeBytes: number): boolean => this.hasSpaceFor(sizeBytes);

  get #isEvicting(): boolean {
    const { bytesMax, evictionPolicy } = this.limits;
    // Under a tiny limit nothing fits, whatever is evicted.
    const canFit = reserveBytesOf(bytesMax) >= 1;
    return canFit && evictionPolicy !== "noeviction" && !this.#awaitingEviction.failsFast;
  }

  get #isRemoving(): boolean {
    return !this.#awaitingRemoval.failsFast && (this.#debt.isRemovalDue || this.#hasLeftovers);
  }

  get #hasLeftovers(): boolean {
    try {
      return hasLeftovers(this.#machine.state.data);
    } catch (error) {
      // What was deleted since the last maintenance would be in memory.
      if (error instanceof MissingRecords) {
        return false;
      }
      throw error;
    }
  }
}
