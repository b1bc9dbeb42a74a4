// Writes the state to the engine in the background. Each batch is one consistent point of the whole
// state: history, pages, leases, members, alarms and the applied index. A restart continues from
// the latest batch. From time to time a batch is synced; the log may be truncated only below such a
// point.

import { must, QuorateError } from "../../base/index.ts";
import type { Clock, LogIndex, SnapshotMeta, Timer } from "../../base/index.ts";
import type { BatchOperation, Engine, EngineView } from "../../storage/engine/engine.ts";
import type { Wal } from "../../storage/wal/wal-contract.ts";

/** Changes that start a checkpoint at once, bytes. */
const pendingBytesLimit = 1024 * 1024;
/** A change waits for its checkpoint no longer than this, milliseconds. */
const idleDelayMs = 500;
/** The same where whole pages are written, which should gather many changes. */
const gatheringDelayMs = 3_000;

export interface CheckpointSource {
  /** The whole point: operations of every part and the applied index they stand for. */
  take(): { readonly operations: readonly BatchOperation[]; readonly meta: SnapshotMeta };
  done(): void;
  /** Resolves when no command is applied in part; undefined when none is. */
  paused(): Promise<void> | undefined;
  pendingBytes(): number;
  /** Whether the data store has changes. */
  isGathering(): boolean;
  applied(): LogIndex;
  /** What the log takes in memory. */
  logBytes(): number;
  /** Where the log may be cut once everything up to `index` is synced. */
  keepFrom(index: LogIndex): LogIndex;
}

export interface CheckpointerConfig {
  readonly snapshotCount: number;
  /** Growth of the log in memory that asks for a synced point, bytes. */
  readonly logGrowthBytesMax: number;
  /** Log size that asks for a synced point, whatever the count says, bytes. */
  readonly walSizeBytesMax: number;
}

export interface CheckpointerHooks {
  /** The log was cut: the core may forget entries below `keep`. */
  onCut(keep: LogIndex): void;
  /** `synced`: the log may be cut there. */
  onWrite(elapsedMs: number, synced: boolean): void;
  onFatal(error: unknown): void;
}

/** A request that waits for the next checkpoint. */
interface PointRequest {
  readonly sync: boolean;
  readonly use: (meta: SnapshotMeta) => void;
  /** Of the checkpoint that serves it, once that has begun. */
  write: Promise<void> | undefined;
}

export class Checkpointer {
  readonly #clock: Clock;
  readonly #wal: Wal;
  readonly #source: CheckpointSource;
  readonly #config: CheckpointerConfig;
  readonly #hooks: CheckpointerHooks;
  #engine: Engine;
  #running: Promise<void> | undefined;
  /** Under load one checkpoint begins as the last one ends, so there is no gap to wait for. */
  readonly #requests = new Set<PointRequest>();
  #pendingWrite: SnapshotMeta | undefined;
  #timer: Timer | undefined;
  #written: LogIndex;
  #synced: LogIndex;
  #walSizeAtSync: number;
  #logBytesAtSync = 0;
  #stopped = false;
  /** Pending while another state is installed: the engine is closed and the next not in use. */
  #suspension: PromiseWithResolvers<void> | undefined;

  constructor(
    engine: Engine,
    wal: Wal,
    clock: Clock,
    source: CheckpointSource,
    synced: LogIndex,
    config: CheckpointerConfig,
    hooks: CheckpointerHooks,
  ) {
    this.#engine = engine;
    this.#wal = wal;
    this.#clock = clock;
    this.#source = source;
    this.#written = source.applied();
    this.#synced = synced;
    this.#walSizeAtSync = wal.sizeBytes();
    this.#config = config;
    this.#hooks = hooks;
  }

  /** It may be closed while a snapshot is installed. */
  get engine(): Engine {
    return this.#engine;
  }

  /** Undefined while a snapshot is installed. */
  get openEngine(): Engine | undefined {
    return this.#isSuspended ? undefined : this.#engine;
  }

  get #isSuspended(): boolean {
    return this.#suspension !== undefined;
  }

  /** The point that waits for the disk: for the engine's batch, or for the cut of the log. */
  get pendingWrite(): SnapshotMeta | undefined {
    return this.#pendingWrite;
  }

  /** Something was applied or compacted: decides whether a checkpoint is due now or soon. */
  nudge(): void {
    if (!this.#mayStart) {
      return;
    }
    if (this.#requests.size > 0) {
      void this.#begin(this.#cutDue());
    } else if (this.#source.pendingBytes() >= pendingBytesLimit || this.#cutDue()) {
      this.#start();
    } else {
      const delayMs = this.#source.isGathering() ? gatheringDelayMs : idleDelayMs;
      this.#timer ??= this.#clock.after(delayMs, () => {
        this.#timer = undefined;
        if (this.#mayStart) {
          this.#start();
        }
      });
    }
  }

  /** If not, `nudge` is called again when the current one ends, or more is applied. */
  get #mayStart(): boolean {
    return (
      !this.#stopped &&
      !this.#isSuspended &&
      this.#running === undefined &&
      this.#source.paused() === undefined
    );
  }

  /** Resolves when everything applied so far is in the engine; synced when asked. */
  flush(options: { readonly sync: boolean }): Promise<void> {
    return this.atPoint(options, () => {});
  }

  /** A view of the engine with everything applied so far, and its position in the log. */
  view(): Promise<{ readonly meta: SnapshotMeta; readonly view: EngineView }> {
    return this.atPoint({ sync: false }, (meta, engine) => ({ meta, view: engine.view() }));
  }

  /**
   * Writes everything applied so far and calls `use` when the engine holds exactly that: later
   * batches wait until it has returned, so a view taken there is the state at `meta`.
   */
  async atPoint<T>(
    options: { readonly sync: boolean },
    use: (meta: SnapshotMeta, engine: Engine) => T,
  ): Promise<T> {
    let used: { readonly value: T } | undefined;
    const request: PointRequest = {
      sync: options.sync,
      use: (meta) => {
        used = { value: use(meta, this.#engine) };
      },
      write: undefined,
    };
    this.#requests.add(request);
    while (request.write === undefined && this.#busy !== undefined && !this.#stopped) {
      await this.#busy;
    }
    // The member may have stopped because its state is suspect.
    if (this.#stopped && this.#requests.delete(request)) {
      throw new QuorateError("stopped");
    }
    await (request.write ?? this.#begin(false));
    return must(used).value;
  }

  /** The same as `flush`, for a member that has stopped in good order. */
  async flushStopped(options: { readonly sync: boolean }): Promise<void> {
    if (this.#isSuspended) {
      throw new QuorateError("stopped");
    }
    await this.#begin(options.sync);
  }

  /** No checkpoints until `resume`, while another state is installed. */
  async suspend(): Promise<void> {
    this.#suspension = Promise.withResolvers<void>();
    while (this.#running !== undefined) {
      await this.#running;
    }
  }

  /** Continues with the engine of a received snapshot, which is durable up to `meta`. */
  resume(engine: Engine, meta: SnapshotMeta): void {
    this.#engine = engine;
    this.#written = meta.index;
    this.#synced = meta.index;
    this.#suspension?.resolve();
    this.#suspension = undefined;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#suspension?.resolve();
    this.#timer?.cancel();
    while (this.#running !== undefined) {
      await this.#running;
    }
  }

  /** Resolves when what keeps a checkpoint from beginning may be over. */
  get #busy(): Promise<void> | undefined {
    return this.#suspension?.promise ?? this.#running ?? this.#source.paused();
  }

  #cutDue(): boolean {
    const applied = this.#source.applied() - this.#synced;
    const { snapshotCount, walSizeBytesMax, logGrowthBytesMax } = this.#config;
    return (
      applied >= snapshotCount ||
      (applied > 0 &&
        (this.#wal.sizeBytes() - this.#walSizeAtSync >= walSizeBytesMax ||
          this.#source.logBytes() - this.#logBytesAtSync >= logGrowthBytesMax))
    );
  }

  #start(): void {
    if (this.#isBehind) {
      void this.#begin(this.#cutDue());
    }
  }

  /** A checkpoint, which serves all requests. Its failure is fatal, and need not be handled. */
  #begin(isCutDue: boolean): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    const requests = [...this.#requests];
    this.#requests.clear();
    const write = this.#write(isCutDue || requests.some(({ sync }) => sync), (meta) =>
      requests.forEach(({ use }) => use(meta)),
    );
    for (const request of requests) {
      request.write = write;
    }
    this.#running = write.then(
      () => this.#ended(),
      () => this.#ended(),
    );
    return write;
  }

  #ended(): void {
    this.#running = undefined;
    if (this.#isBehind) {
      this.nudge();
    }
  }

  /** Whether the engine lacks anything, applied or compacted. */
  get #isBehind(): boolean {
    return this.#source.applied() !== this.#written || this.#source.pendingBytes() > 0;
  }

  async #write(sync: boolean, use: (meta: SnapshotMeta) => void): Promise<void> {
    try {
      await this.#writePoint(sync, use);
    } catch (error) {
      this.#stopped = true;
      this.#hooks.onFatal(error);
      throw error;
    }
  }

  async #writePoint(sync: boolean, use: (meta: SnapshotMeta) => void): Promise<void> {
    const startedMs = this.#clock.monotonicMs();
    const { operations, meta } = this.#source.take();
    this.#pendingWrite = meta;
    await this.#engine.write(operations, { sync });
    this.#pendingWrite = undefined;
    while (this.#source.paused() !== undefined) {
      await this.#source.paused();
    }
    this.#source.done();
    use(meta);
    this.#written = meta.index;
    this.#hooks.onWrite(this.#clock.monotonicMs() - startedMs, sync);
    if (sync && meta.index > this.#synced) {
      const keep = this.#source.keepFrom(meta.index);
      this.#pendingWrite = meta;
      await this.#wal.markSnapshot(meta, keep);
      this.#pendingWrite = undefined;
      this.#synced = meta.index;
      this.#walSizeAtSync = this.#wal.sizeBytes();
      this.#hooks.onCut(keep);
      this.#logBytesAtSync = this.#source.logBytes();
    }
  }
}
