// Runs the leader's background tasks on the data store: its clock, expiry and eviction.
// Only the log moves that clock, so all members agree on which keys have expired.
//
// - The leader puts the time into the log when the next key expires. Then expired keys are removed
//   as well, and what deleted keys have left behind.
// - It also does so before a command, if a key is due. Reads that meet a key which may be due send
//   a command for that.
// - A command tells how much later it was when the leader took it, since deadlines are counted from
//   then. It is a byte, so the time itself need not be in the log before each command.
// - Between entries each member counts on by itself (data-clock.ts), and the next leader continues
//   from there.
// - The background jobs of tables take their steps in the same entries, when one of them is due.

import { type Clock, type Logger, StorageError, type Term, type Timer } from "../../base/index.ts";
import {
  clockAgeMsMax,
  type CommandResult,
  correctedDateMs,
  type DataMaintenanceResult,
  isDataSettings,
  isOperation,
  setClockAge,
} from "../../state/apply/index.ts";
import { nextExpiryMs, toUnixMs } from "../../state/keyspace/index.ts";
import { DataMaintenance } from "../../wire/index.ts";
import type { ReplicatedState } from "../apply/replicated-state.ts";
import { removedAtOnce } from "../loading/batch-size.ts";
import type { RemovalDebt } from "./removal-debt.ts";
import { DataClock } from "./data-clock.ts";
import { keyspaceBytesOf } from "./data-sizes.ts";
import { type Due, dueIn } from "./due-work.ts";
import type { Eviction } from "./eviction.ts";
import { RemovalSteps } from "./removal-steps.ts";
import { TimeExchange, type TimeExchangeNode } from "./time-exchange.ts";

/**
 * Before a command the time is put into the log again after this, milliseconds; at most
 * `clockAgeMsMax`. So the clocks of the members do not drift apart.
 */
const appendIntervalMs = 100;
/** Deadlines that commands have set are looked at after this, milliseconds. */
const checkDelayMs = 5;
/** Removed by one command: some tenths of a millisecond. */
const expiredMax = 100;
const sweptMax = 500;
/** Jobs of tables that take a step in one command, unless the first ones take long. */
const tableJobsMax = 8;
/** Timers cannot wait longer than some weeks. */
const timerMsMax = 3_600_000;
/**
 * What has failed by a fault in the program, or was refused because of an alarm, is tried again
 * after this, milliseconds.
 */
const retryMs = 1_000;
/** How often members compare their clocks, milliseconds. */
const compareEveryMs = 1_000;
/** With a negative offset a restart loses the time since the last entry: this much at most. */
const unloggedMsMax = 60_000;

export interface DataMaintainerNode extends TimeExchangeNode {
  readonly logger: Logger;
  /** The term that this member leads; undefined when it does not. As of now. */
  leadingTerm(): Term | undefined;
  /** Resolves when everything is applied that the leader has committed by now. */
  linearize(): Promise<void>;
  state(): ReplicatedState;
  /** Whether this leader has applied all that any member may have. */
  isCaughtUp(): boolean;
  read<T>(read: (state: ReplicatedState) => T): T | Promise<T>;
  /**
   * Appends a command to the leader's log; false when it is refused. Nobody waits for its result.
   */
  append(kind: "dataMaintenance", encoded: Uint8Array): boolean;
  /** When the log is to compact the history store of release 0.2; Infinity for never. */
  compactInMs(): number;
  discardOldestTrash(): void;
  /** To be told of an unexpected error. */
  fault(error: unknown): void;
}

export class DataMaintainer {
  readonly #node: DataMaintainerNode;
  readonly #clock: Clock;
  readonly #eviction: Eviction;
  readonly #debt: RemovalDebt;
  #steps = new RemovalSteps();
  readonly time: DataClock;
  readonly exchange: TimeExchange;
  #comparedAtMs = Number.NEGATIVE_INFINITY;
  /** The same by the clock that continues while a machine is suspended. */
  #comparedWallMs = Number.POSITIVE_INFINITY;
  /** Entries arrive without delay, so their time is current. */
  #isInSync = false;
  #isSyncing = false;
  #syncLosses = 0;
  #appendedTerm: Term | undefined;
  /** The last `entryMs` in the log. */
  #toldMs = 0;
  /** The latest time at which a command was executed. */
  #executedMs = 0;
  #timer: Timer | undefined;
  #timerMs = Number.POSITIVE_INFINITY;
  #isStopped = false;
  /** No check runs until then. */
  #pausedUntilMs = 0;
  /** Keys were chosen that may still be there until then: what they free is not counted yet. */
  #evictsUntilMs = 0;

  constructor(node: DataMaintainerNode, eviction: Eviction, debt: RemovalDebt, clock: Clock) {
    this.#debt = debt;
    this.#node = node;
    this.#eviction = eviction;
    this.#clock = clock;
    this.time = new DataClock(clock, () => node.leadingTerm() !== undefined);
    this.exchange = new TimeExchange(node, this.time, clock);
  }

  /** What the clock of the state would be now. It is never ahead of it on the leader. */
  get nowMs(): number {
    return Math.floor(this.time.nowMs);
  }

  /**
   * A follower hears the time late. Its reads must not come before a write that they see: a key
   * would have more time left than it was given, and a delivery would not have happened yet.
   */
  get readMs(): number {
    return Math.max(this.nowMs, this.#executedMs);
  }

  /** Must be called before the leader appends commands to its log. */
  beforeCommands(commands: readonly Uint8Array[]): void {
    const operations = commands.filter(isOperation);
    const isOnData = operations.length > 0 || commands.some(isDataSettings);
    const term = isOnData ? this.#node.leadingTerm() : undefined;
    if (term === undefined) {
      return;
    }
    const unloggedMs = this.#unloggedMs;
    if (
      term !== this.#appendedTerm ||
      unloggedMs >= appendIntervalMs ||
      (unloggedMs > 0 && this.#mayBeDue)
    ) {
      this.#appendTime(term, {});
    }
    const clockAgeMs = Math.max(0, Math.min(clockAgeMsMax, this.#unloggedMs));
    operations.forEach((operation) => setClockAge(operation, clockAgeMs));
  }

  /** Whether the time may be up for a key that a client has been told of. */
  get #mayBeDue(): boolean {
    try {
      const isKnown = this.#node.isCaughtUp();
      return !isKnown || (nextExpiryMs(this.#node.state().data) ?? Infinity) <= this.nowMs;
    } catch {
      // `#check` loads what is not in memory, and reports what is wrong.
      return true;
    }
  }

  get #unloggedMs(): number {
    return Math.floor(this.time.entryMs) - this.#toldMs;
  }

  /** Called several times a second. */
  tick(atMs: number): void {
    if (atMs < this.#comparedAtMs + compareEveryMs || !this.#comparesClocks) {
      return;
    }
    this.#detectProcessPause();
    this.#comparedAtMs = atMs;
    this.#comparedWallMs = this.#clock.wallMs();
    this.exchange.ask();
    const term = this.#node.leadingTerm();
    if (term === undefined) {
      return;
    }
    this.time.lead(term);
    const { stored } = this.time;
    const unixMs = toUnixMs(stored, this.nowMs);
    const bounds = this.exchange.boundsSince(atMs);
    const isDateWrong = bounds !== undefined && correctedDateMs(unixMs, bounds) !== unixMs;
    const mayLoseTime = stored.clockOffsetMs < 0 && this.nowMs > stored.clockMs + unloggedMsMax;
    // Until a guess is in the log, each member has its own.
    if (isDateWrong || mayLoseTime || !this.time.isKnown) {
      this.#appendTime(term, {});
    }
  }

  /** False in a cluster that only etcd's clients use. */
  get #comparesClocks(): boolean {
    return this.time.stored.clockMs > 0 && !this.#isStopped;
  }

  /** Looks at every result that concerns the data store, in the order of the log. */
  applied(result: CommandResult): void {
    if (result.kind === "operation") {
      const executedMs = this.time.stored.clockMs + result.clockAgeMs;
      this.#executedMs = Math.max(this.#executedMs, executedMs);
    }
    if (result.kind !== "dataMaintenance") {
      // No debt is counted until maintenance has found something to remove.
      this.#checkAfter(this.#debt.isBurst ? 0 : checkDelayMs);
      return;
    }
    const { clockMs, expired, chosen, swept, tableSteps, isComplete } = result;
    if (clockMs > 0) {
      this.#steps.applied(result.toldMs);
      this.#followDate(result);
      this.#followTime(result);
    }
    if (chosen > 0) {
      this.#evictsUntilMs = 0;
    }
    if (!isComplete) {
      this.#backOff();
    }
    const isMoreLikely = expired.length + swept + chosen + tableSteps > 0 || result.isRemovalDue;
    this.#checkAfter(isMoreLikely ? 0 : checkDelayMs);
  }

  #followDate({ clockMs, clockOffsetMs, term }: DataMaintenanceResult): void {
    const stepMs = clockOffsetMs - this.time.stored.clockOffsetMs;
    if (stepMs !== 0 && term === this.#appendedTerm) {
      this.#node.logger.info(
        { "step-ms": stepMs },
        "set the date of Redis and Memcached data to that of the members; times to live stay",
      );
    }
    this.time.stored = { clockMs, clockOffsetMs };
  }

  #followTime(result: DataMaintenanceResult): void {
    const { clockMs, toldMs, term } = result;
    const { time } = this;
    this.#detectProcessPause();
    if (!time.isKnown && term === this.#appendedTerm) {
      // The state has adopted this member's estimate.
      time.follow(time.entryMs + clockMs - toldMs, result);
      if (clockMs !== toldMs) {
        this.#toldMs = Number.NEGATIVE_INFINITY;
        this.#steps = new RemovalSteps();
      }
    } else if (this.#node.leadingTerm() !== undefined) {
      // Entries of earlier leaders may be of any age.
      if (time.isKnown) {
        time.follow(clockMs, result);
      }
    } else if (this.#isInSync) {
      time.follow(clockMs, result);
    } else if (!this.#isSyncing) {
      this.#sync();
    }
  }

  /** Entries that have waited for this process may be of any age. */
  #detectProcessPause(): void {
    const isOverdue = this.#clock.wallMs() > this.#comparedWallMs + 2 * compareEveryMs;
    if (isOverdue && this.#comparesClocks) {
      this.#loseSync();
    }
  }

  #loseSync(): void {
    this.#syncLosses++;
    this.#isInSync = false;
  }

  /** Waits until this member has all that was in the log when it began to follow its leader. */
  #sync(): void {
    const losses = this.#syncLosses;
    this.#isSyncing = true;
    const end = (isInSync: boolean): void => {
      this.#isSyncing = false;
      this.#isInSync = isInSync && losses === this.#syncLosses;
    };
    this.#node.linearize().then(
      () => end(true),
      () => end(false),
    );
  }

  /** This member follows another leader, or none, or has become the leader. */
  followRole(): void {
    this.#loseSync();
    this.#steps = new RemovalSteps();
    this.#evictsUntilMs = 0;
    this.#checkAfter(checkDelayMs);
    const term = this.#node.leadingTerm();
    if (term !== undefined) {
      this.time.lead(term);
    }
    // A candidate has the answers before the votes, which wait for disks.
    if (this.#comparesClocks) {
      this.exchange.ask();
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#debt.clear();
    this.#timer?.cancel();
  }

  #backOff(): void {
    this.#pausedUntilMs = this.#clock.monotonicMs() + retryMs;
  }

  #checkAfter(delayMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    const atMs = Math.max(nowMs + delayMs, this.#pausedUntilMs);
    if (atMs >= this.#timerMs || this.#isStopped || this.#node.leadingTerm() === undefined) {
      return;
    }
    this.#timer?.cancel();
    this.#timerMs = atMs;
    this.#timer = this.#clock.after(atMs - nowMs, () => {
      this.#timerMs = Number.POSITIVE_INFINITY;
      void this.#check();
    });
  }

  /** Never rejects. */
  async #check(): Promise<void> {
    const isEvicting = this.#clock.monotonicMs() < this.#evictsUntilMs;
    try {
      const sizeBytes = this.#node.read(({ data }) => keyspaceBytesOf(data));
      const liveBytes = sizeBytes instanceof Promise ? await sizeBytes : sizeBytes;
      const { data } = this.#node.state();
      const search = isEvicting ? undefined : this.#eviction.search(liveBytes, data);
      this.#act(await this.#node.read((state) => dueIn(state, search)));
    } catch (error) {
      // A failure to read stops the member by itself.
      if (!(error instanceof StorageError)) {
        this.#node.fault(error);
        this.#backOff();
        this.#checkAfter(checkDelayMs);
      }
    }
  }

  #act(due: Due): void {
    const { expiryMs, jobMs, hasLeftovers: isSweepDue, evicted, evictedRevision } = due;
    const term = this.#node.leadingTerm();
    if (term === undefined || this.#isStopped) {
      return;
    }
    if (due.isTrashInTheWay) {
      this.#node.discardOldestTrash();
    }
    if (evicted !== undefined) {
      this.#eviction.found(evicted.length);
    }
    const { nowMs } = this;
    const compactInMs = this.#node.compactInMs();
    const compact = compactInMs <= 0;
    const isEvictionDue = evicted !== undefined && evicted.length > 0;
    const dueMs = Math.min(expiryMs, jobMs);
    if (dueMs <= nowMs || isSweepDue || compact || isEvictionDue) {
      const work = { compact, evicted: evicted ?? [], evictedRevision };
      const isAppended = this.#remove(term, work, jobMs <= nowMs);
      if (isAppended && isEvictionDue) {
        this.#evictsUntilMs = this.#clock.monotonicMs() + retryMs;
      }
      // A command that is refused when it is applied gives no result here.
      this.#checkAfter(isAppended ? retryMs : checkDelayMs);
      return;
    }
    const waitMs = Math.min(compactInMs, dueMs - this.time.nowMs);
    if (waitMs < Number.POSITIVE_INFINITY) {
      this.#checkAfter(Math.max(1, Math.ceil(Math.min(waitMs, timerMsMax))));
    }
  }

  /** Appends `work` and the time in any case, and the steps of removal that are missing. */
  #remove(term: Term, work: Partial<DataMaintenance>, isJobDue: boolean): boolean {
    const count = this.#steps.countFor(this.#debt.records);
    if (count === 0) {
      return this.#appendTime(term, work);
    }
    const { data } = this.#node.state();
    const step = {
      expiredMax: removedAtOnce(data, expiredMax),
      sweptMax: removedAtOnce(data, sweptMax),
      tableJobsMax: isJobDue ? tableJobsMax : 0,
    };
    let appended = 0;
    while (
      appended < count &&
      this.#appendTime(term, appended === 0 ? { ...work, ...step } : step)
    ) {
      this.#steps.appended(this.#toldMs);
      appended++;
    }
    return appended > 0;
  }

  #appendTime(term: Term, work: Partial<DataMaintenance>): boolean {
    if (term !== this.#appendedTerm) {
      this.time.keep();
    }
    const sinceMs = this.#clock.monotonicMs();
    const clockMs = Math.floor(this.time.entryMs);
    const time = { clockMs, isWallTime: !this.time.isKnown, ...this.exchange.boundsSince(sinceMs) };
    const command = DataMaintenance.encode(DataMaintenance.create({ ...work, ...time, term }));
    const isAppended = this.#node.append("dataMaintenance", command);
    if (isAppended) {
      this.#appendedTerm = term;
      this.#toldMs = clockMs;
    }
    return isAppended;
  }
}
