// The deadlines of all leases. Only the leader keeps them, in memory, and rebuilds them when it is
// elected. Leases are named here by their row in the table, and so is all that is kept of them.
//
// The replicated state has no clock. A new lease therefore gets its deadline at the next call that
// brings the time. It lives slightly longer that way, which is allowed; it must never live
// shorter.

import { compareIds } from "../../base/index.ts";
import type { LeaseId } from "../../base/index.ts";
import { Column } from "./column.ts";
import { DeadlineTree } from "./deadline-tree.ts";
import type { LeaseTable } from "./lease-table.ts";

export type RenewOutcome =
  | { readonly kind: "renewed"; readonly ttlSeconds: number }
  /** No such lease, or it ran out and is being revoked: answer TTL 0. */
  | { readonly kind: "notFound" }
  /**
   * A checkpoint says less than the renewal will promise. Propose a checkpoint of 0 for the lease
   * and renew again when it is applied; only then acknowledge.
   */
  | { readonly kind: "needsCheckpoint" }
  | { readonly kind: "notLeader" };

export interface Checkpoint {
  readonly id: LeaseId;
  readonly remainingTtlSeconds: number;
}

/** Its timer runs. Leases from before the promotion are started lazily. */
const isRunning = 1;
/** Handed out as expired: no renewal can save it any more. */
const isExpired = 2;
/** A checkpoint was handed out and is not known to be applied. */
const isCheckpointing = 4;

/**
 * A lease that is not renewed is checkpointed each tenth of its TTL. One that is renewed would pay
 * for a checkpoint with a command at its next renewal, so it is left alone until it has been quiet
 * for half as long again as between its last renewals; one found at a promotion, for half its TTL.
 */
const quietShareMin = 0.1;
const quietShareMax = 0.75;
const quietShareFound = 0.5;
const quietPerGap = 1.5;
const quietMsMin = 1_000;
/** Leases of one checkpoint command. */
const checkpointsPerBatch = 1000;
/** Leases taken up in one call of `expired` after a promotion: some milliseconds. */
const startedPerCall = 16_384;

export class LeaseClock {
  readonly #table: LeaseTable;
  readonly #checkpointIntervalMs: number;
  readonly #promotedMs: number;
  readonly #extensionMs: number;
  /** All rows from it on run. Those below are taken up from the end, as rows move to the front. */
  #unread: number;
  readonly #deadlines: DeadlineTree;
  readonly #checkpoints: DeadlineTree;
  readonly #flags: Column;
  /**
   * Resets asked for by `renew` and not known to be applied. While there are any, no checkpoint is
   * handed out, so that a reset that is applied stands behind every checkpoint handed out. One that
   * was lost on its way only leaves the lease without checkpoints under this leader.
   */
  readonly #resets: Column;
  /** When it was granted, renewed or found last, rounded up; 0 until the time was told. */
  readonly #touchedMs: Column;
  /** A quiet time that is unusual for the lease, milliseconds: then it is checkpointed. */
  readonly #quietMs: Column;
  /** The rows from it on were just granted, and wait for the time to be told. */
  #firstUndated: number;
  /** Others that wait for it: renewed through the log, or moved to a row below. */
  #undated: LeaseId[] = [];
  /** Ran out and not revoked yet, in the order they ran out. */
  readonly #expired = new Set<LeaseId>();
  /** By renewals that are not confirmed. Not told as time left: a successor would not count it. */
  readonly #heldUntilMs = new Map<LeaseId, number>();

  /**
   * Takes up the leases of `table` in chunks: there may be so many that one pass would delay
   * heartbeats. A lease not taken up yet has its deadline all the same, counted from the promotion;
   * it only is not looked at, which is late, never early.
   */
  constructor(
    table: LeaseTable,
    checkpointIntervalSeconds: number,
    nowMs: number,
    extensionMs: number,
  ) {
    const rows = table.size;
    this.#table = table;
    this.#unread = rows;
    this.#firstUndated = rows;
    this.#checkpointIntervalMs = checkpointIntervalSeconds * 1000;
    this.#promotedMs = nowMs;
    this.#extensionMs = extensionMs;
    this.#deadlines = new DeadlineTree(rows);
    this.#checkpoints = new DeadlineTree(rows);
    this.#flags = new Column(rows);
    this.#resets = new Column(rows);
    this.#touchedMs = new Column(rows);
    this.#quietMs = new Column(rows);
  }

  /** A lease was added as the last row. */
  granted(): void {
    const row = this.#flags.length;
    this.#deadlines.addRow();
    this.#checkpoints.addRow();
    this.#flags.push(isRunning);
    this.#resets.push(0);
    this.#touchedMs.push(0);
    this.#quietMs.push(this.#boundedQuietMs(quietShareMin * this.#ttlMs(row)));
  }

  /** The lease `id` was removed from the row; the last one took its place. */
  revoked(id: LeaseId, row: number): void {
    this.#expired.delete(id);
    this.#heldUntilMs.delete(id);
    this.#deadlines.removeRow(row);
    this.#checkpoints.removeRow(row);
    this.#flags.remove(row);
    this.#resets.remove(row);
    this.#touchedMs.remove(row);
    this.#quietMs.remove(row);
    const last = this.#flags.length;
    if (last < this.#firstUndated) {
      this.#firstUndated = last;
    } else if (row < this.#firstUndated) {
      this.#undated.push(this.#table.idAt(row));
    }
  }

  /**
   * A checkpoint was applied. One that forgets is a renewal on its way: it counts from the next
   * time told, unless the lease ran out before.
   */
  checkpointed(row: number, remainingTtlSeconds: number): void {
    if (!this.#is(row, isRunning)) {
      return;
    }
    this.#flags.set(row, this.#flags.get(row) & ~isCheckpointing);
    if (remainingTtlSeconds === 0) {
      this.#resets.set(row, Math.max(0, this.#resets.get(row) - 1));
      if (!this.#is(row, isExpired)) {
        this.#undated.push(this.#table.idAt(row));
      }
    }
  }

  hold(row: number, nowMs: number): void {
    const isAlive = this.remainingMs(row, nowMs) > 0 || this.#isHeld(row, nowMs);
    if (isAlive && !this.#is(row, isExpired)) {
      this.#heldUntilMs.set(this.#table.idAt(row), nowMs + this.#ttlMs(row));
    }
  }

  #isHeld(row: number, nowMs: number): boolean {
    return (this.#heldUntilMs.get(this.#table.idAt(row)) ?? 0) > nowMs;
  }

  renew(row: number, nowMs: number): RenewOutcome {
    this.#date(nowMs);
    this.#start(row);
    // A reset that was asked for in time may still be applied; then the lease is not gone.
    const isLate = this.#deadlines.dueMs(row) <= nowMs && this.#resets.get(row) === 0;
    if ((isLate && !this.#isHeld(row, nowMs)) || this.#is(row, isExpired)) {
      return { kind: "notFound" };
    }
    this.#touch(row, nowMs);
    if (this.#table.remainingTtlSeconds(row) !== 0 || this.#is(row, isCheckpointing)) {
      this.#resets.set(row, this.#resets.get(row) + 1);
      return { kind: "needsCheckpoint" };
    }
    this.#postpone(row, nowMs + this.#ttlMs(row));
    this.#heldUntilMs.delete(this.#table.idAt(row));
    return { kind: "renewed", ttlSeconds: this.#table.grantedTtlSeconds(row) };
  }

  /** Milliseconds left, not below 0. */
  remainingMs(row: number, nowMs: number): number {
    this.#date(nowMs);
    this.#start(row);
    return Math.max(0, this.#deadlines.dueMs(row) - nowMs);
  }

  /** The same, negative once it is past, and without taking up a lease that does not run yet. */
  peekMs(row: number, nowMs: number): number {
    this.#date(nowMs);
    const dueMs = this.#is(row, isRunning) ? this.#deadlines.dueMs(row) : this.#firstDueMs(row);
    return dueMs - nowMs;
  }

  /** At most `max` leases that ran out; given again at each call until they are revoked. */
  expired(nowMs: number, max: number): LeaseId[] {
    this.#date(nowMs);
    this.#startMore();
    while (this.#expired.size < max) {
      const row = this.#deadlines.due(nowMs);
      if (row === -1) {
        break;
      }
      if (this.#isHeld(row, nowMs)) {
        // The next call looks again.
        this.#postpone(row, nowMs + 1);
        continue;
      }
      this.#deadlines.clear(row);
      this.#mark(row, isExpired);
      this.#expired.add(this.#table.idAt(row));
    }
    const ids: LeaseId[] = [];
    for (const id of this.#expired) {
      if (ids.length === max) {
        break;
      }
      ids.push(id);
    }
    return ids;
  }

  /**
   * Leases that went unrenewed for longer than is usual, with what they have left. The order
   * of proposing must be that of these calls and of the resets that `renew` asks for.
   */
  checkpointsDue(nowMs: number): Checkpoint[] {
    this.#date(nowMs);
    const due: Checkpoint[] = [];
    while (due.length < checkpointsPerBatch) {
      const row = this.#checkpoints.due(nowMs);
      if (row === -1) {
        break;
      }
      if (this.#is(row, isExpired) || this.#deadlines.dueMs(row) <= nowMs) {
        this.#checkpoints.clear(row);
        continue;
      }
      const quietMs = this.#boundedQuietMs(quietShareMin * this.#ttlMs(row));
      this.#checkpoints.set(row, nowMs + quietMs);
      this.#checkpoint(row, nowMs, due);
    }
    return due.sort((a, b) => compareIds(a.id, b.id));
  }

  /**
   * For an orderly change of leader: leases that are half way to their next checkpoint, or past it,
   * with what they have left. Walks all leases. The order is that of `checkpointsDue`.
   */
  checkpointsAhead(nowMs: number): Checkpoint[] {
    this.#date(nowMs);
    const ahead: Checkpoint[] = [];
    for (let row = 0; row < this.#flags.length; row++) {
      const isNear = this.#checkpoints.dueMs(row) - nowMs <= this.#quietMs.get(row) / 2;
      if (isNear && this.#is(row, isRunning) && !this.#is(row, isExpired)) {
        this.#checkpoint(row, nowMs, ahead);
      }
    }
    return ahead.sort((a, b) => compareIds(a.id, b.id));
  }

  /** Adds a checkpoint if it says anything and may be handed out. */
  #checkpoint(row: number, nowMs: number, checkpoints: Checkpoint[]): void {
    const leftMs = this.#deadlines.dueMs(row) - nowMs;
    // Rounded up, so that a successor never counts less than is left here.
    const remainingTtlSeconds = Math.ceil(leftMs / 1000);
    const isWorth = leftMs > 0 && remainingTtlSeconds * 1000 < this.#ttlMs(row);
    if (isWorth && this.#resets.get(row) === 0) {
      this.#mark(row, isCheckpointing);
      checkpoints.push({ id: this.#table.idAt(row), remainingTtlSeconds });
    }
  }

  /** A lease from before the promotion begins to run. */
  #start(row: number): void {
    if (this.#is(row, isRunning)) {
      return;
    }
    // What a checkpoint says of a lease is that nobody renewed it.
    const share = this.#table.remainingTtlSeconds(row) === 0 ? quietShareFound : quietShareMin;
    this.#mark(row, isRunning);
    this.#quietMs.set(row, this.#boundedQuietMs(share * this.#ttlMs(row)));
    this.#touchedMs.set(row, Math.ceil(this.#promotedMs));
    this.#deadlines.set(row, this.#firstDueMs(row));
    this.#scheduleCheckpoint(row, this.#promotedMs);
  }

  #firstDueMs(row: number): number {
    return this.#promotedMs + this.#extensionMs + this.#table.countedTtlSeconds(row) * 1000;
  }

  #startMore(): void {
    const from = Math.min(this.#unread, this.#flags.length);
    this.#unread = Math.max(0, from - startedPerCall);
    for (let row = from - 1; row >= this.#unread; row--) {
      this.#start(row);
    }
  }

  #date(nowMs: number): void {
    while (this.#firstUndated < this.#flags.length) {
      this.#countFrom(this.#firstUndated++, nowMs);
    }
    if (this.#undated.length === 0) {
      return;
    }
    const undated = this.#undated;
    this.#undated = [];
    for (const id of undated) {
      const row = this.#table.find(id);
      if (row !== -1) {
        this.#countFrom(row, nowMs);
      }
    }
  }

  #countFrom(row: number, nowMs: number): void {
    this.#touch(row, nowMs);
    this.#postpone(row, nowMs + this.#ttlMs(row));
  }

  /** Never brings a deadline forward: every promise made relies on it. */
  #postpone(row: number, dueMs: number): void {
    if (dueMs > this.#deadlines.dueMs(row)) {
      this.#deadlines.set(row, dueMs);
    }
  }

  /** Granted or renewed. */
  #touch(row: number, nowMs: number): void {
    const touchedMs = this.#touchedMs.get(row);
    if (touchedMs !== 0) {
      const gapMs = quietPerGap * (nowMs - touchedMs);
      const ttlMs = this.#ttlMs(row);
      const share = Math.min(Math.max(gapMs, quietShareMin * ttlMs), quietShareMax * ttlMs);
      this.#quietMs.set(row, this.#boundedQuietMs(share));
    }
    this.#touchedMs.set(row, Math.ceil(nowMs));
    this.#scheduleCheckpoint(row, nowMs);
  }

  #ttlMs(row: number): number {
    return this.#table.grantedTtlSeconds(row) * 1000;
  }

  #boundedQuietMs(quietMs: number): number {
    return Math.min(Math.max(Math.round(quietMs), quietMsMin), this.#checkpointIntervalMs);
  }

  /** As with deadlines, a time is never brought forward. */
  #scheduleCheckpoint(row: number, nowMs: number): void {
    const dueMs = nowMs + this.#quietMs.get(row);
    if (dueMs > this.#checkpoints.dueMs(row)) {
      this.#checkpoints.set(row, dueMs);
    }
  }

  #is(row: number, flag: number): boolean {
    return (this.#flags.get(row) & flag) !== 0;
  }

  #mark(row: number, flag: number): void {
    this.#flags.set(row, this.#flags.get(row) | flag);
  }
}
