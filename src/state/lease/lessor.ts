// Lessor: the replicated leases and, while this member leads, their deadlines.

import { compareIds, leaseTtlSecondsMax, noLease } from "../../base/index.ts";
import type { ErrorCode, LeaseId, Steps } from "../../base/index.ts";
import type { BatchOperation, Row } from "../../storage/engine/engine.ts";
import { IdTable } from "./id-table.ts";
import { LeaseClock } from "./lease-clock.ts";
import type { Checkpoint, RenewOutcome } from "./lease-clock.ts";
import { sortByTime } from "./lease-order.ts";
import { decodeLease, LeaseDeletion, LeasePut } from "./lease-records.ts";
import { LeaseTable } from "./lease-table.ts";
import type { Lease } from "./lease-table.ts";

export interface LessorOptions {
  /** A lease of whatever TTL is checkpointed when it goes unrenewed for this long, seconds. */
  readonly checkpointIntervalSeconds: number;
}

/** As in etcd's leaseCheckpointInterval. */
export const lessorDefaults: LessorOptions = { checkpointIntervalSeconds: 300 };

/** What the objects of a record take in memory on their way to the engine. */
const pendingRecordBytes = 300;

export type GrantOutcome =
  | { readonly kind: "granted"; readonly ttlSeconds: number }
  | { readonly kind: "refused"; readonly code: ErrorCode };

export class Lessor {
  readonly #options: LessorOptions;
  readonly #leases = new LeaseTable();
  /** Leases that changed since they were last written. */
  readonly #dirty = new IdTable();
  #clock: LeaseClock | undefined;

  constructor(options: LessorOptions = lessorDefaults) {
    this.#options = options;
  }

  // Replicated: the same calls in the same order on every member.

  /**
   * `ttlSeconds` is what the client asked for, raised by its front end to the least that the
   * cluster can keep; that least depends on a setting, which members might not agree on, so it must
   * not be looked at here.
   */
  grant(id: LeaseId, ttlSeconds: number): GrantOutcome {
    if (id === noLease) {
      return { kind: "refused", code: "leaseNotFound" };
    }
    if (ttlSeconds > leaseTtlSecondsMax) {
      return { kind: "refused", code: "leaseTtlTooLarge" };
    }
    if (this.has(id)) {
      return { kind: "refused", code: "leaseExists" };
    }
    const grantedTtlSeconds = Math.max(1, ttlSeconds);
    this.#leases.add({ id, grantedTtlSeconds, remainingTtlSeconds: 0 });
    this.#changed(id);
    this.#clock?.granted();
    return { kind: "granted", ttlSeconds: grantedTtlSeconds };
  }

  /** Forgets the lease; its keys are the caller's to delete. False when there is none. */
  revoke(id: LeaseId): boolean {
    const row = this.#leases.find(id);
    if (row === -1) {
      return false;
    }
    this.#leases.remove(row);
    this.#changed(id);
    this.#clock?.revoked(id, row);
    return true;
  }

  /** Sets what a new leader counts for the lease; 0 = its whole TTL. Skips an unknown lease. */
  checkpoint(id: LeaseId, remainingTtlSeconds: number): void {
    const row = this.#leases.find(id);
    if (row === -1) {
      return;
    }
    const kept = Math.max(0, Math.min(remainingTtlSeconds, this.#leases.grantedTtlSeconds(row)));
    if (kept !== this.#leases.remainingTtlSeconds(row)) {
      this.#leases.setRemaining(row, kept);
      this.#changed(id);
    }
    this.#clock?.checkpointed(row, kept);
  }

  has(id: LeaseId): boolean {
    return this.#leases.find(id) !== -1;
  }

  get(id: LeaseId): Lease | undefined {
    const row = this.#leases.find(id);
    return row === -1
      ? undefined
      : {
          id,
          grantedTtlSeconds: this.#leases.grantedTtlSeconds(row),
          remainingTtlSeconds: this.#leases.remainingTtlSeconds(row),
        };
  }

  get size(): number {
    return this.#leases.size;
  }

  /** Ascending. */
  ids(): LeaseId[] {
    return [...this.#leases.sortedIds()] as LeaseId[];
  }

  /**
   * All leases by the time that is left of them, then by id, as they are at this call; the steps
   * only sort. Where this member does not lead, by what a new leader would count.
   */
  byTimeLeft(nowMs: number): Steps<BigUint64Array> {
    const ids = new BigUint64Array(this.size);
    const times = new Float64Array(this.size);
    for (let row = 0; row < ids.length; row++) {
      ids[row] = this.#leases.idAt(row);
      times[row] = this.#timeLeftMs(row, nowMs);
    }
    return sortByTime(ids, times);
  }

  /** The first `max` of them. */
  firstByTimeLeft(nowMs: number, max: number): LeaseId[] {
    const first: { readonly id: LeaseId; readonly leftMs: number }[] = [];
    const sort = (): void => {
      first.sort((a, b) => a.leftMs - b.leftMs || compareIds(a.id, b.id));
      first.length = Math.min(first.length, max);
    };
    let leftMsMax = Number.POSITIVE_INFINITY;
    for (let row = 0; row < this.size; row++) {
      const leftMs = this.#timeLeftMs(row, nowMs);
      if (leftMs <= leftMsMax) {
        first.push({ id: this.#leases.idAt(row), leftMs });
      }
      if (first.length > 2 * max) {
        sort();
        leftMsMax = first.at(-1)?.leftMs ?? 0;
      }
    }
    sort();
    return first.map(({ id }) => id);
  }

  /** Whole milliseconds, not below 0. */
  #timeLeftMs(row: number, nowMs: number): number {
    const leftMs = this.#clock?.peekMs(row, nowMs) ?? this.#leases.countedTtlSeconds(row) * 1000;
    return Math.max(0, Math.floor(leftMs));
  }

  #changed(id: LeaseId): void {
    if (this.#dirty.find(id) === -1) {
      this.#dirty.add(id);
    }
  }

  // The leader's: volatile. Times are monotonic milliseconds of this member.

  /**
   * This member leads from now on, and everything of earlier terms is applied here: only then is it
   * known which renewals were acknowledged. Every lease gets its whole TTL again, or what a
   * checkpoint left of it, and `extensionMs` on top for the time without a leader. Its deadlines
   * are looked at bit by bit, in the calls of `expired`.
   */
  promote(nowMs: number, extensionMs: number): void {
    this.#clock = new LeaseClock(
      this.#leases,
      this.#options.checkpointIntervalSeconds,
      nowMs,
      extensionMs,
    );
  }

  demote(): void {
    this.#clock = undefined;
  }

  /** A renewal has come: the lease does not run out while it is confirmed. Nothing is promised. */
  hold(id: LeaseId, nowMs: number): void {
    const row = this.#leases.find(id);
    if (row !== -1) {
      this.#clock?.hold(row, nowMs);
    }
  }

  /** The caller has made sure, after the request came in, that this member still leads. */
  renew(id: LeaseId, nowMs: number): RenewOutcome {
    if (this.#clock === undefined) {
      return { kind: "notLeader" };
    }
    const row = this.#leases.find(id);
    return row === -1 ? { kind: "notFound" } : this.#clock.renew(row, nowMs);
  }

  /** Milliseconds left; 0 for an unknown lease or when not leading. */
  remainingMs(id: LeaseId, nowMs: number): number {
    const row = this.#leases.find(id);
    return row === -1 ? 0 : (this.#clock?.remainingMs(row, nowMs) ?? 0);
  }

  /**
   * At most `max` leases that ran out, for a leaseExpiry command. Once named here a lease cannot
   * be renewed any more; it is named at each call until it is revoked.
   */
  expired(nowMs: number, max: number): LeaseId[] {
    return this.#clock?.expired(nowMs, max) ?? [];
  }

  /** A bounded batch of checkpoints that ought to be put into the log; each is named once. */
  checkpointsDue(nowMs: number): Checkpoint[] {
    return this.#clock?.checkpointsDue(nowMs) ?? [];
  }

  /** Checkpoints that are worth their while before another member leads; each is named once. */
  checkpointsAhead(nowMs: number): Checkpoint[] {
    return this.#clock?.checkpointsAhead(nowMs) ?? [];
  }

  // Records.

  /** Installs rows of `leaseRange`, read at start. Throws CorruptionError. */
  load(rows: readonly Row[]): void {
    for (const [key, value] of rows) {
      this.#leases.add(decodeLease(key, value));
    }
  }

  /** The memory that `collectDirty` would take now. */
  get pendingBytes(): number {
    return this.#dirty.size * pendingRecordBytes;
  }

  /** What changed since the last call, for the next batch to the engine. */
  collectDirty(): BatchOperation[] {
    const operations: BatchOperation[] = [];
    for (const id of this.#dirty.sorted() as Iterable<LeaseId>) {
      const lease = this.get(id);
      operations.push(lease === undefined ? new LeaseDeletion(id) : new LeasePut(lease));
    }
    this.#dirty.clear();
    return operations;
  }
}
