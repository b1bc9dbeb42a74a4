// The loop that owns the raft core and the write-ahead log.
//
// `tick`, `step`, `propose` and `readIndex` only feed the core and schedule one run per tick of the
// event loop. Each run sends messages, starts the log write in parallel, and passes committed
// entries to the state machine. Whatever arrives during a write becomes the next batch; there is no
// delay timer. A busy member puts a run off for a few ticks while input keeps coming
// (docs/architecture/README.md).
//
// Messages in `Ready.persist.thenSend` are sent only when the write is durable. A failed write is
// final: `onFatal` stops the node.

import type {
  Clock,
  ConfState,
  Entry,
  LogIndex,
  LogSlice,
  MemberId,
  SnapshotMeta,
} from "../../base/index.ts";
import type {
  ClockReading,
  ConfChange,
  Message,
  Persist,
  RaftCore,
  RaftStatus,
  ReadReady,
} from "../../raft/index.ts";
import type { Wal } from "../../storage/wal/wal-contract.ts";
import { AvailableTime } from "../leases/available-time.ts";
import { KeepAlive, listenersOf } from "./keep-alive.ts";

/** More ticks of the event loop gain nothing. */
export const batchTicksMax = 3;
/** Long ticks bring enough by themselves, and must not hold up heartbeats several times. */
export const batchMsMax = 2;

export interface RaftDriverHooks {
  send(message: Message): void;
  /** What was sent leaves now, and not at the end of the event loop's tick. */
  flush(): void;
  /** The loop is responsive. These members get busy signals when it is not. */
  onAlive(listeners: readonly MemberId[]): void;
  /** Committed and durable here, in order. */
  onCommitted(entries: readonly Entry[]): void;
  onReads(reads: readonly ReadReady[]): void;
  onReadsDropped(contexts: readonly number[]): void;
  /** Replace the state by the received snapshot at `meta`; the log follows when this resolves. */
  installSnapshot(meta: SnapshotMeta): Promise<void>;
  /** The time, if the leader may use leases. */
  leaseNow(): ClockReading | undefined;
  /** Before each pump: the place to ask for batched reads and to retry parked proposals. */
  beforePump(): void;
  /** After each pump: roles and terms may have changed. */
  afterPump(before: RaftStatus): void;
  onWalWrite(elapsedMs: number): void;
  onFatal(error: unknown): void;
}

export class RaftDriver {
  readonly keepAlive: KeepAlive;
  readonly availableTime: AvailableTime;
  readonly #raft: RaftCore;
  readonly #wal: Wal;
  readonly #clock: Clock;
  readonly #hooks: RaftDriverHooks;
  #status: RaftStatus;
  #pumpScheduled = false;
  /** Whether the last write had several entries, and there are other voters to send them to. */
  #isBusy = false;
  #hasNewInput = false;
  #batchTicksLeft = 0;
  #batchUntilMs = 0;
  #isHandingOut = false;
  #commitHeld = false;
  #isWriting = false;
  #isInstalling = false;
  #writing: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(raft: RaftCore, wal: Wal, clock: Clock, tickMs: number, hooks: RaftDriverHooks) {
    this.#raft = raft;
    this.#wal = wal;
    this.#clock = clock;
    this.#hooks = hooks;
    this.#status = raft.status();
    const sendAtOnce = (messages: readonly Message[]): void => {
      if (!this.#stopped) {
        this.#send(messages);
        hooks.flush();
      }
    };
    const step = (message: Message): void => this.step(message);
    this.keepAlive = new KeepAlive(
      { status: () => raft.status(), sendAtOnce, step },
      clock,
      tickMs,
    );
    this.availableTime = new AvailableTime(clock, tickMs);
  }

  /** For reading only (status); changes go through this class. */
  get raft(): RaftCore {
    return this.#raft;
  }

  /** As of the last pump; cheaper than `raft.status()`. */
  get status(): RaftStatus {
    return this.#status;
  }

  get isLeader(): boolean {
    return this.#status.role === "leader";
  }

  /** Installing a snapshot does not count: it takes as long as the store is large. */
  get pendingWrite(): Promise<void> | undefined {
    return this.#isWriting && !this.#isInstalling ? this.#writing : undefined;
  }

  tick(): void {
    this.#raft.tick();
    this.keepAlive.tick();
    this.availableTime.tick();
    this.updateListeners();
    this.schedule();
  }

  /** Also when the leader has changed: commands that have waited for one begin at once. */
  updateListeners(): void {
    this.#hooks.onAlive(listenersOf(this.#raft.status()));
  }

  step(message: Message): void {
    this.#raft.step(message);
    this.schedule();
  }

  propose(data: Uint8Array): ReturnType<RaftCore["propose"]> {
    const outcome = this.#raft.propose(data);
    // What is refused is tried again at each pump, and would keep the loop turning.
    if (outcome.kind !== "refused") {
      this.schedule();
    }
    return outcome;
  }

  proposeConfChange(change: ConfChange, data: Uint8Array): ReturnType<RaftCore["propose"]> {
    const outcome = this.#raft.proposeConfChange(change, data);
    this.schedule();
    return outcome;
  }

  readIndex(context: number): void {
    this.#raft.readIndex(context);
    this.schedule();
  }

  /** See RaftCore. It makes no work. */
  introduced(from: MemberId, promiseMs: number, saysThatItFollows: boolean): void {
    this.#raft.introduced(from, promiseMs, saysThatItFollows);
  }

  transferLeadership(to: MemberId): void {
    this.#raft.transferLeadership(to);
    this.schedule();
  }

  /** Tells the core that a committed membership change is being applied. */
  applyConfChange(change: ConfChange | undefined): ConfState {
    const conf = this.#raft.applyConfChange(change);
    this.schedule();
    return conf;
  }

  /** The core forgets its log below `keep`. */
  compactTo(keep: LogIndex): void {
    this.#raft.compactTo(keep);
  }

  appliedTo(index: LogIndex): void {
    this.#raft.appliedTo(index);
    // A pump that has handed out the entries looks again by itself.
    if (!this.#isHandingOut) {
      this.schedule();
    }
  }

  /** Whether the state that came with a snapshot message will be asked for. */
  wantsSnapshot(index: LogIndex): boolean {
    return this.#raft.wantsSnapshot(index);
  }

  reportSnapshot(to: MemberId, delivered: boolean): void {
    this.#raft.reportSnapshot(to, delivered);
    this.schedule();
  }

  supplyEntries(to: MemberId, slice: LogSlice): void {
    this.#raft.supplyEntries(to, slice);
    this.schedule();
  }

  reportUnreachable(to: MemberId): void {
    this.#raft.reportUnreachable(to);
    this.schedule();
  }

  schedule(): void {
    this.#hasNewInput = true;
    if (!this.#pumpScheduled && !this.#stopped) {
      this.#pumpScheduled = true;
      if (this.#isBusy) {
        this.#batchTicksLeft = batchTicksMax;
        this.#batchUntilMs = this.#clock.monotonicMs() + batchMsMax;
      }
      this.#clock.soon(this.#pumpSoon);
    }
  }

  /** Made once: `schedule` is called several times for each command. */
  readonly #pumpSoon = (): void => {
    const mayGetMore = this.#hasNewInput && this.#batchTicksLeft > 0;
    if (mayGetMore && this.#clock.monotonicMs() < this.#batchUntilMs) {
      this.#hasNewInput = false;
      this.#batchTicksLeft--;
      this.#clock.soon(this.#pumpSoon);
      return;
    }
    this.#batchTicksLeft = 0;
    this.#pumpScheduled = false;
    if (!this.#stopped) {
      const tellCommit = this.#commitHeld;
      this.#commitHeld = false;
      this.#pump(tellCommit);
    }
  };

  /** No more pumps; resolves when the write in progress has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#writing;
  }

  /**
   * A commit index that rose waits for the next run: replies to clients leave first, and under load
   * the next entries carry it along, which saves a message and its answer.
   */
  #pump(tellCommit: boolean): void {
    try {
      this.#hooks.beforePump();
      while (this.#raft.hasReady(!this.#isWriting, tellCommit)) {
        const canPersist = !this.#isWriting;
        const ready = this.#raft.ready(canPersist, tellCommit, this.#hooks.leaseNow());
        this.#send(ready.sendNow);
        if (ready.persist !== undefined) {
          this.#startWrite(ready.persist);
        }
        if (ready.reads.length > 0) {
          this.#hooks.onReads(ready.reads);
        }
        if (ready.readsDropped.length > 0) {
          this.#hooks.onReadsDropped(ready.readsDropped);
        }
        if (ready.committed.length > 0) {
          this.#isHandingOut = true;
          this.#hooks.onCommitted(ready.committed);
          this.#isHandingOut = false;
        }
      }
      const before = this.#status;
      this.#status = this.#raft.status();
      this.#hooks.afterPump(before);
      if (!tellCommit && this.#raft.hasReady(false, true)) {
        this.#commitHeld = true;
        this.schedule();
      }
    } catch (error) {
      this.#fatal(error);
    }
  }

  /**
   * Appends and their answers leave at once, so the others work while this member applies. Other
   * messages wait for the end of the tick: TLS takes one write in it, which keep-alive.ts may need
   * to tell the commit index.
   */
  #send(messages: readonly Message[]): void {
    let isUrgent = false;
    for (const message of messages) {
      this.#hooks.send(message);
      isUrgent ||= message.kind === "appendRequest" || message.kind === "appendResponse";
    }
    if (isUrgent) {
      this.#hooks.flush();
    }
  }

  #startWrite(persist: Persist): void {
    const startedMs = this.#clock.monotonicMs();
    this.#isWriting = true;
    this.#isBusy = persist.entries.length > 1 && this.#raft.status().conf.voters.length > 1;
    this.#writing = this.#write(persist).then(
      () => {
        this.#isWriting = false;
        if (this.#stopped) {
          return;
        }
        this.#hooks.onWalWrite(this.#clock.monotonicMs() - startedMs);
        this.#raft.persisted();
        this.#send(persist.thenSend);
        if (this.#isBusy) {
          this.schedule();
        } else {
          // The write's end is an event of its own: what it unblocks need not wait for the next
          // tick.
          this.#pump(false);
        }
      },
      (error: unknown) => this.#fatal(error),
    );
  }

  async #write(persist: Persist): Promise<void> {
    if (persist.snapshot !== undefined) {
      this.#isInstalling = true;
      await this.#hooks.installSnapshot(persist.snapshot);
      this.#isInstalling = false;
    }
    if (
      persist.hardState !== undefined ||
      persist.entries.length > 0 ||
      persist.snapshot !== undefined
    ) {
      await this.#wal.append(persist);
    }
  }

  #fatal(error: unknown): void {
    if (!this.#stopped) {
      this.#stopped = true;
      this.#hooks.onFatal(error);
    }
  }
}
