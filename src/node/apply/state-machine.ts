// Applies committed log entries and serves reads of the result.
//
// If a command or a read needs records that are not in memory, the store throws MissingRecords.
// They are loaded, together with those that the next entries will need, and the run continues
// where it stopped. Usually everything is in memory and a whole batch is applied in one
// synchronous run.
//
// A command that deletes many keys yields and continues in the next tick of the event loop, so
// heartbeats are not delayed. Reads, lease renewals, loading and checkpoints wait until it has
// ended. Those of a pipeline that take long are applied in parts, each with a transaction of its
// own, so nobody need wait between them.

import { CorruptionError, assert } from "../../base/index.ts";
import type { Clock, Entry, LogIndex, Term } from "../../base/index.ts";
import type { ApplyOutcome } from "../../state/apply/index.ts";
import type { EngineReader } from "../../storage/engine/engine.ts";
import { MissingRecords } from "../../state/paging/index.ts";
import { BacklogAge } from "./backlog-age.ts";
import { BlockingLoads } from "../loading/blocking-loads.ts";
import { CompactionWait } from "../compaction/compaction-wait.ts";
import { Prefetcher } from "../loading/prefetcher.ts";
import { RecordLoader } from "../loading/record-loader.ts";
import { type ReplicatedState, takeCheckpoint } from "./replicated-state.ts";
import { isWideLoad, WorkingSet, WorkingSets } from "../loading/working-sets.ts";

/** Applying yields to the event loop after this long, milliseconds. */
const runBudgetMs = 8;
/** Entries between two checkpoints. They stay in memory until then, even if they change nothing. */
const entryBytesMax = 32 * 1024 * 1024;

export interface StateMachineHooks {
  /** Called for each command, or part, right after it ran: how long it took and when it ended. */
  onApplied(outcome: ApplyOutcome, elapsedMs: number, nowMs: number): void;
  /** A committed membership change, or undefined data for leaving the joint state. */
  onConfChange(entry: Entry): void;
  /** The run reached `index`. */
  onProgress(index: LogIndex): void;
  /** A command is still being applied; may be called every millisecond. */
  readonly onWork: () => void;
  /** Nothing is applied before the next checkpoint. */
  onFull(): void;
  /** Entries wait for compaction from now on. */
  onCompactionWaitBegin(): void;
  onCompactionWaitEnd(waitedMs: number): void;
  onFatal(error: unknown): void;
}

export class StateMachine {
  /** Records that were not in memory when they were needed. */
  recordsLoaded = 0;
  readonly #clock: Clock;
  readonly #hooks: StateMachineHooks;
  #state: ReplicatedState;
  #loader: RecordLoader;
  /** Undefined while the engine must not be read. */
  #blocking: BlockingLoads | undefined;
  #applied: LogIndex;
  #appliedTerm: Term;
  #queue: Entry[] = [];
  #next = 0;
  /** Applied since the last checkpoint was taken. */
  #entryBytes = 0;
  readonly #backlog: BacklogAge;
  #loading = false;
  readonly #prefetcher: Prefetcher;
  #runScheduled = false;
  /** Counts state replacements; a load that began before one is discarded. */
  #generation = 0;
  #stopped = false;
  readonly #compactionWait: CompactionWait;
  readonly #workingSets = new WorkingSets();
  /** Of the entry that is applied next, once it has missed something. */
  #entrySet: WorkingSet | undefined;
  #replacing: PromiseWithResolvers<void> | undefined;
  /** A command has paused: since when it runs, and who waits for its end. */
  #paused: { readonly startedMs: number; readonly over: PromiseWithResolvers<void> } | undefined;

  constructor(
    state: ReplicatedState,
    reader: EngineReader,
    at: { readonly index: LogIndex; readonly term: Term },
    clock: Clock,
    hooks: StateMachineHooks,
  ) {
    this.#state = state;
    this.#loader = this.#makeLoader(reader);
    this.#applied = at.index;
    this.#appliedTerm = at.term;
    this.#clock = clock;
    this.#prefetcher = new Prefetcher(clock);
    this.#hooks = hooks;
    this.#backlog = new BacklogAge(clock);
    this.#blocking = this.#makeBlockingLoads(reader);
    this.#compactionWait = new CompactionWait(clock, {
      isBehind: () => this.#state.stores.isCompactionBehind,
      onBegin: () => hooks.onCompactionWaitBegin(),
      onEnd: (waitedMs) => {
        hooks.onCompactionWaitEnd(waitedMs);
        this.#runLater();
      },
    });
    state.applier.onWork(hooks.onWork);
  }

  get state(): ReplicatedState {
    return this.#state;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  get appliedTerm(): Term {
    return this.#appliedTerm;
  }

  /** For how long the next entry has waited to be applied; 0 without one. */
  get backlogMs(): number {
    return this.#backlog.ageMs(this.#applied);
  }

  /** What the next checkpoint would write; Infinity if nothing is applied before it. */
  get pendingBytes(): number {
    const { stores, lessor } = this.#state;
    return this.#isFull ? Number.POSITIVE_INFINITY : stores.pendingBytes + lessor.pendingBytes;
  }

  get #isFull(): boolean {
    return this.#entryBytes > entryBytesMax || this.#state.stores.isFullOfChanges;
  }

  /** Whether the next entry must wait for records or for a checkpoint. */
  get waitsForDisk(): boolean {
    return this.#loading || this.#isFull;
  }

  get pendingRead(): Promise<unknown> | undefined {
    return this.#loader.pendingRead;
  }

  /** Resolves when the command that has paused is applied; undefined when none has. */
  get paused(): Promise<void> | undefined {
    return this.#paused?.over.promise;
  }

  /** Takes committed entries and applies what can be applied at once. */
  enqueue(entries: readonly Entry[]): void {
    if (this.#next === this.#queue.length) {
      this.#dropApplied();
    }
    for (const entry of entries) {
      this.#queue.push(entry);
    }
    this.#run();
    this.#backlog.note(entries.at(-1)?.index ?? this.#applied, this.#applied);
  }

  /** What changed since the last call, to be written. */
  takeCheckpoint(): ReturnType<typeof takeCheckpoint> {
    const taken = takeCheckpoint(this.#state, this.#applied, this.#appliedTerm);
    this.#entryBytes = 0;
    // Under a steady overload the queue never runs empty.
    this.#dropApplied();
    if (this.#queue.length > 0) {
      // It may have waited for this.
      this.#runLater();
    }
    return taken;
  }

  #dropApplied(): void {
    this.#queue = this.#queue.slice(this.#next);
    this.#next = 0;
  }

  /** Replaces the state by a received snapshot. Entries still queued are part of it already. */
  replace(
    state: ReplicatedState,
    reader: EngineReader,
    at: { readonly index: LogIndex; readonly term: Term },
  ): void {
    this.#generation++;
    this.#state = state;
    state.applier.onWork(this.#hooks.onWork);
    this.#loader.retire();
    this.#loader = this.#makeLoader(reader);
    this.#blocking = this.#makeBlockingLoads(reader);
    this.#applied = at.index;
    this.#appliedTerm = at.term;
    this.#queue = [];
    this.#next = 0;
    this.#loading = false;
    this.#endEntrySet();
    this.#replacing?.resolve();
    this.#replacing = undefined;
    this.#endPause();
  }

  /**
   * Runs `read` on the applied state, loading what it misses until it succeeds. Synchronous when
   * everything is in memory.
   */
  read<T>(read: (state: ReplicatedState) => T): T | Promise<T> {
    try {
      return read(this.#state);
    } catch (error) {
      if (error instanceof MissingRecords) {
        return this.#readAfterLoading(read, error);
      }
      this.#stopIfDamaged(error);
      throw error;
    }
  }

  /** Runs a chunk of background work, which must not outgrow the budget either. */
  step(work: () => boolean): boolean {
    let isMoreLeft: boolean;
    try {
      isMoreLeft = work();
    } finally {
      this.#compactionWait.check();
    }
    this.#trim();
    return isMoreLeft;
  }

  /**
   * Loads what `missing` names into the state in use. If that was replaced meanwhile nothing is
   * loaded: the caller runs again and misses what the new one misses.
   */
  async load(missing: MissingRecords): Promise<void> {
    await this.#load(missing, false);
  }

  #load(missing: MissingRecords, mayShare: boolean, workingSet?: WorkingSet): Promise<void> {
    if (this.#replacing !== undefined) {
      return this.#replacing.promise;
    }
    return missing.keys.length === 0
      ? (this.paused ?? Promise.resolve())
      : this.#loader.load(missing, mayShare, workingSet);
  }

  #makeLoader(reader: EngineReader): RecordLoader {
    return new RecordLoader(this.#state.stores, reader, {
      paused: () => this.paused,
      onRead: (recordCount) => this.#countLoaded(recordCount),
    });
  }

  #makeBlockingLoads(reader: EngineReader): BlockingLoads {
    const { data } = this.#state;
    const loads = new BlockingLoads(data, reader, this.#clock, {
      onRead: (recordCount) => this.#countLoaded(recordCount),
      afterLoads: () => this.#trim(),
      onFatal: (error) => this.#hooks.onFatal(error),
    });
    data.records.source = loads.whileQuick;
    return loads;
  }

  #countLoaded(recordCount: number): void {
    this.recordsLoaded += recordCount;
  }

  /** Re-executes a read or command that has missed records. */
  #again<T>(workingSet: WorkingSet, execute: () => T, onWork?: () => void): T {
    return this.#blocking === undefined
      ? execute()
      : this.#blocking.run(workingSet, execute, onWork);
  }

  /** No more reads of the engine until `replace`; resolves when none is in progress. */
  async quiesce(): Promise<void> {
    this.#blocking = undefined;
    this.#state.data.records.source = undefined;
    this.#replacing = Promise.withResolvers<void>();
    await this.#loader.drain();
  }

  /** Applies no more, but for the rest of a command that has paused: others wait for its end. */
  stop(): void {
    this.#stopped = true;
    this.#compactionWait.stop();
    this.#state.data.records.source = undefined;
    try {
      while (this.#paused !== undefined) {
        this.#applyOne(this.#queue[this.#next] as Entry, 0);
      }
    } catch {
      this.#endPause();
    }
  }

  async #readAfterLoading<T>(
    read: (state: ReplicatedState) => T,
    first: MissingRecords,
  ): Promise<T> {
    const workingSet = new WorkingSet(this.#workingSets);
    let isWide = false;
    let missing = first;
    try {
      for (;;) {
        let queued: Promise<void> | undefined;
        if (!isWide && isWideLoad(missing)) {
          isWide = true;
          queued = this.#workingSets.beginWideRead();
        }
        // After a wait it may miss other records.
        await (queued ?? this.#load(missing, !isWide, workingSet).catch(this.#loadFailed));
        try {
          return this.#again(workingSet, () => read(this.#state));
        } catch (error) {
          if (!(error instanceof MissingRecords)) {
            this.#stopIfDamaged(error);
            throw error;
          }
          missing = error;
        }
        if (isWide) {
          // Of evicted blocks, what it has found stays (cache/block-cache.ts).
          this.#trim();
        }
      }
    } finally {
      workingSet.clear();
      if (isWide) {
        this.#workingSets.endWideRead();
      }
      // Nothing may be applied for long; reading alone must not outgrow the budget.
      this.#trim();
    }
  }

  /** A failed load stops the member. */
  readonly #loadFailed = (error: unknown): never => {
    this.#hooks.onFatal(error);
    throw error;
  };

  /** Corruption that a read finds stops the member. */
  #stopIfDamaged(error: unknown): void {
    if (error instanceof CorruptionError) {
      this.#hooks.onFatal(error);
    }
  }

  #run(): void {
    if (this.#loading || this.#stopped || this.#next === this.#queue.length) {
      return;
    }
    if (this.#paused === undefined && this.#isFull) {
      // `takeCheckpoint` continues. Reads may have filled the store when no checkpoint was due.
      this.#hooks.onFull();
      return;
    }
    if (this.#paused === undefined && this.#compactionWait.holds()) {
      return;
    }
    const generation = this.#generation;
    let nowMs = this.#clock.monotonicMs();
    const untilMs = nowMs + runBudgetMs;
    let ran = 0;
    try {
      while (this.#next < this.#queue.length) {
        const hadPaused = this.#paused !== undefined;
        const endedMs = this.#applyOne(this.#queue[this.#next] as Entry, nowMs);
        if (generation !== this.#generation) {
          return;
        }
        if (this.#paused === undefined) {
          // One that has paused may yet miss a record, and then needs all of its records again.
          this.#endEntrySet();
        }
        this.#compactionWait.noteApplied();
        if (endedMs === undefined) {
          this.#runLater();
          this.#trim();
          break;
        }
        nowMs = endedMs;
        this.#next++;
        ran++;
        // Requests that waited for a long command run before the next one.
        if (hadPaused || nowMs > untilMs || this.#isFull) {
          this.#runLater();
          break;
        }
      }
    } catch (error) {
      this.#endPause();
      if (!(error instanceof MissingRecords)) {
        this.#hooks.onFatal(error);
        return;
      }
      if (this.#entrySet?.isLarge === true) {
        this.#state.data.history?.condense();
      }
      this.#loadThenRun(
        this.#prefetcher.extend(error, this.#state.applier, this.#queue, this.#next),
      );
    }
    if (ran > 0) {
      this.#hooks.onProgress(this.#applied);
      this.#trim();
    }
  }

  /** Not while a command is paused: the records that it has found must stay in memory. */
  #trim(): void {
    if (this.#paused === undefined) {
      this.#state.stores.trim(this.#workingSets.extraBytes);
    }
  }

  #endEntrySet(): void {
    this.#entrySet?.clear();
    this.#entrySet = undefined;
  }

  #endPause(): void {
    this.#paused?.over.resolve();
    this.#paused = undefined;
  }

  /**
   * Returns when it was done, if that took any time: the next entry begins then. Undefined when the
   * command has paused, or parts of it are left.
   */
  #applyOne(entry: Entry, nowMs: number): number | undefined {
    if (entry.index !== this.#applied + 1) {
      assert(false, `entry ${entry.index} cannot follow ${this.#applied}`);
    }
    if (entry.kind === "command") {
      const startedMs = this.#paused?.startedMs ?? nowMs;
      const outcome =
        this.#entrySet === undefined
          ? this.#state.applier.apply(entry)
          : this.#applyAgain(entry, this.#entrySet);
      if (outcome === undefined) {
        this.#paused ??= { startedMs, over: Promise.withResolvers<void>() };
        return undefined;
      }
      const endedMs = this.#clock.monotonicMs();
      if (!outcome.isPart) {
        this.#entryBytes += entry.data.length;
        this.#applied = entry.index;
        this.#appliedTerm = entry.term;
      }
      this.#endPause();
      this.#hooks.onApplied(outcome, endedMs - startedMs, endedMs);
      return outcome.isPart ? undefined : endedMs;
    }
    if (entry.kind === "confChange") {
      this.#hooks.onConfChange(entry);
    }
    this.#applied = entry.index;
    this.#appliedTerm = entry.term;
    return nowMs;
  }

  #applyAgain(entry: Entry, workingSet: WorkingSet): ApplyOutcome | undefined {
    return this.#again(workingSet, () => this.#state.applier.apply(entry), this.#hooks.onWork);
  }

  #loadThenRun(missing: MissingRecords): void {
    const generation = this.#generation;
    this.#loading = true;
    this.#entrySet ??= new WorkingSet(this.#workingSets);
    this.#load(missing, false, this.#entrySet).then(
      () => {
        if (generation === this.#generation) {
          this.#loading = false;
          this.#run();
        }
      },
      (error: unknown) => this.#hooks.onFatal(error),
    );
  }

  #runLater(): void {
    if (!this.#runScheduled) {
      this.#runScheduled = true;
      this.#clock.soon(() => {
        this.#runScheduled = false;
        this.#run();
      });
    }
  }
}
