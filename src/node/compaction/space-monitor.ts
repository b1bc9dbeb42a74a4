// Monitors the size of the store. It warns when the store nears its quota, ends the NOSPACE alarm
// when there is space again, and returns freed space to the disk. Old revisions are removed in time
// by quota-compaction.ts.
//
// Rules:
// - The leader disarms NOSPACE, whichever member raised it, once its own store has been below 90%
//   of the quota for some seconds. All stores hold the same data, so there is space on every
//   member. The limit is well below the quota, or the next write would raise the alarm again.
// - Each member frees the space of its own files. They are always somewhat larger than what they
//   hold: compaction leaves blocks alone that are less than half dead, and a pass leaves files that
//   are mostly alive. So a pass begins when the files are a third larger than their data and have
//   grown since the last one.
// - The data store writes whole pages, so under scattered writes all its files decay alike. To
//   clear one that is a third dead would copy two pages for each that is freed. So while it is
//   written to, its garbage may grow as large as its data, and then costs a fraction of that.
// - A pass reads all rows, which slows down writes. What compaction has marked and not swept yet is
//   no growth, since no pass can free it.
// - If a pass frees little, the rest may be in use, for example by a backup. Then the next one
//   waits until there is more to free, or for a pause that doubles each time.
// - A pass waits for the end of a compaction, which frees more. While data is overwritten all the
//   time compaction never ends, so it does not wait when there is much to free. Then it does not
//   leave the disk to others either: they would write faster than it frees.

import { idToHex, isUnavailable, system } from "../../base/index.ts";
import type { Clock, Logger } from "../../base/index.ts";
import { AlarmRequest, AlarmRequestAlarmAction, AlarmType } from "../../wire/index.ts";
import type { Engine } from "../../storage/engine/engine.ts";
import type { Alarm, CommandKind, CommandResult } from "../handle.ts";
import type { Parts } from "../parts.ts";
import { QuotaCompaction } from "./quota-compaction.ts";

/** Shares of the quota at which a warning is logged. */
const warningLevels = [0.8, 0.9, 0.95] as const;
/** NOSPACE ends below this share of the quota, once it has lasted this long, milliseconds. */
const lowWater = 0.9;
const disarmAfterMs = 3_000;
/** Files are worth a pass when they exceed what they hold by this share of it and this, bytes. */
const excessShareMin = 1 / 3;
const excessBytesMin = 16 * 1024 * 1024;
/** And when the freeable part has grown since the last pass: by this share, and by this, bytes. */
const growthShareMin = 1 / 16;
const growthBytesMin = 8 * 1024 * 1024;
/** So many times that growth ends the pause after a pass that freed little. */
const pausedGrowthMax = 3;
const reclaimPauseMs = 30_000;
/** The pause after a pass that freed little, and after many such passes, milliseconds. */
const backoffMs = 600_000;
const backoffMsMax = 12 * 3_600_000;
const littleFreedShare = 1 / 32;
/** This many times what is worth a pass does not wait for the end of a compaction. */
const urgentShare = 2;
/** Compactions that follow each other within this time share a pass, milliseconds. */
const settleMs = 2_000;
/** The data store counts as written to for so long after its last change, milliseconds. */
const churnMs = 10_000;
/** Of the garbage that is tolerated then, a pass leaves this share. */
const keptShare = 3 / 4;

export interface SpaceMonitorNode {
  /** Whether the node leads and has applied what it needs to act. */
  isLeader(): boolean;
  alarms(): readonly Alarm[];
  /** What the quota is for. */
  sizeInUseBytes(): number;
  /** The same with the data of other protocols: all that the files are for. */
  storedBytes(): number;
  /** Of the data store. */
  data(): { readonly revision: number; readonly sizeInUseBytes: number };
  /** What is no longer in use, but still in blocks of history. */
  unsweptBytes(): number;
  sizeBytes(): number;
  /** The engine in use; undefined while another is put in its place. */
  engine(): Engine | undefined;
  /** Rises with each compaction. */
  compactedRevision(): number;
  /** Whether compaction still has something to free. */
  isCompacting(): boolean;
  /** Resolves when the engine has all that was applied and compacted so far. */
  flush(): Promise<void>;
  propose(kind: CommandKind, encoded: Uint8Array): Promise<CommandResult>;
  /** A pass begins (undefined), or has ended. */
  onReclaim(elapsedMs: number | undefined): void;
  onFatal(error: unknown): void;
}

/** All in bytes. */
interface Garbage {
  /** What files have beyond what they are for, and how much of that is worth a pass. */
  readonly excess: number;
  readonly worthBytes: number;
  /** The part of it that a pass may free, and by how much that must have grown. */
  readonly freeable: number;
  readonly growthBytes: number;
}

export function makeSpaceMonitor(
  parts: Parts<
    | "config"
    | "clock"
    | "logger"
    | "metrics"
    | "lifecycle"
    | "driver"
    | "machine"
    | "checkpointer"
    | "proposer"
  >,
): SpaceMonitor {
  const { config, clock, logger, metrics, driver, machine, checkpointer } = parts;
  const node: SpaceMonitorNode = {
    isLeader: () => driver.isLeader,
    alarms: () => machine.state.alarms.list(),
    sizeInUseBytes: () => machine.state.store.sizeInUseBytes,
    storedBytes: () => machine.state.stores.sizeInUseBytes,
    data: () => machine.state.data.records,
    unsweptBytes: () => machine.state.stores.unsweptBytes,
    sizeBytes: () => checkpointer.engine.sizeBytes(),
    engine: () => checkpointer.openEngine,
    compactedRevision: () =>
      machine.state.store.compactedRevision + (machine.state.data.history?.compactedRevision ?? 0),
    isCompacting: () => machine.state.stores.compactionPending,
    flush: () => checkpointer.flush({ sync: false }),
    propose: (kind, encoded) => parts.proposer.propose(kind, encoded, system),
    onReclaim: (elapsedMs) => metrics.work.reclaim(elapsedMs),
    onFatal: parts.lifecycle.fail,
  };
  const { quotaBytes, quotaCompactionRetentionMs: retentionMs = 0 } = config;
  const history = () => machine.state.store;
  const compaction =
    retentionMs !== 0 && quotaBytes > 0 && Number.isFinite(quotaBytes)
      ? new QuotaCompaction({ ...node, history }, quotaBytes, retentionMs, logger)
      : undefined;
  return new SpaceMonitor(node, quotaBytes, clock, logger, compaction);
}

export class SpaceMonitor {
  readonly #node: SpaceMonitorNode;
  readonly #quotaBytes: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #compaction: QuotaCompaction | undefined;
  #level = 0;
  /** Since when the alarm has been up and the store below the mark. */
  #belowWatermarkSinceMs: number | undefined;
  #disarming = false;
  #reclaiming: Promise<void> | undefined;
  #reclaimNotBeforeMs = 0;
  /** A pass that freed little leaves the disk to others for three times as long. */
  #urgentNotBeforeMs = 0;
  /** What the last pass left of the freeable bytes. */
  #leftBytes = 0;
  #backoffMs = backoffMs;
  /** The compacted revision when the last pass began; undefined if compaction was in progress. */
  #reclaimedTo: number | undefined;
  #compactedAtMs = 0;
  #dataRevision: number | undefined;
  #churnsUntilMs = 0;
  /** Garbage that is left alone for now. */
  #toleratedBytes = 0;

  constructor(
    node: SpaceMonitorNode,
    quotaBytes: number,
    clock: Clock,
    logger: Logger,
    compaction?: QuotaCompaction,
  ) {
    this.#node = node;
    this.#quotaBytes = quotaBytes > 0 ? quotaBytes : Number.POSITIVE_INFINITY;
    this.#clock = clock;
    this.#logger = logger;
    this.#compaction = compaction;
  }

  hasSpaceFor(sizeBytes: number): boolean {
    return this.#node.sizeInUseBytes() + sizeBytes < this.#quotaBytes;
  }

  /** Called several times a second. */
  tick(nowMs: number): void {
    this.#compaction?.tick(nowMs);
    const inUse = this.#node.sizeInUseBytes();
    this.#warn(inUse);
    this.#disarmWhenFreed(inUse, nowMs);
    this.#followChurn(nowMs);
    const { excess, worthBytes, freeable, growthBytes } = this.#garbage();
    this.#leftBytes = Math.min(this.#leftBytes, freeable);
    const growth = (freeable - this.#leftBytes) / growthBytes;
    const hasGrown = growth > 1;
    const isDue = this.#isReclaimDue(hasGrown, nowMs);
    const hasPaused = nowMs >= this.#urgentNotBeforeMs || growth > pausedGrowthMax;
    const isUrgent = hasGrown && hasPaused && this.#isPressing();
    if (excess > worthBytes && (isDue || isUrgent)) {
      this.reclaim(this.#toleratedBytes * keptShare);
    }
  }

  #followChurn(nowMs: number): void {
    const { revision, sizeInUseBytes } = this.#node.data();
    if (revision !== (this.#dataRevision ?? revision)) {
      this.#churnsUntilMs = nowMs + churnMs;
    }
    this.#dataRevision = revision;
    this.#toleratedBytes = nowMs < this.#churnsUntilMs ? sizeInUseBytes : 0;
  }

  /**
   * After a compaction has ended, and periodically besides. `hasGrown`: there is more to free than
   * the last pass left.
   */
  #isReclaimDue(hasGrown: boolean, nowMs: number): boolean {
    const compacted = this.#node.compactedRevision();
    if (this.#reclaiming !== undefined || this.#node.isCompacting()) {
      this.#compactedAtMs = nowMs;
      return false;
    }
    if (compacted !== this.#reclaimedTo) {
      const isSettled = nowMs - this.#compactedAtMs >= settleMs;
      const wasEarly = this.#reclaimedTo === undefined;
      return isSettled && (hasGrown || wasEarly || nowMs >= this.#reclaimNotBeforeMs);
    }
    return nowMs >= this.#reclaimNotBeforeMs;
  }

  #garbage(): Garbage {
    const stored = this.#node.storedBytes();
    const unswept = this.#node.unsweptBytes();
    const excess = this.#node.sizeBytes() - stored - this.#toleratedBytes;
    return {
      excess,
      worthBytes: stored * excessShareMin + excessBytesMin,
      // The files lack the latest writes.
      freeable: Math.max(0, excess - unswept),
      // A pass reads the rows of unswept blocks too.
      growthBytes: Math.max(growthBytesMin, Math.max(stored, unswept / 2) * growthShareMin),
    };
  }

  /** Whether garbage comes faster than passes with pauses give space back. */
  #isPressing(): boolean {
    const { excess, worthBytes } = this.#garbage();
    return excess > urgentShare * worthBytes;
  }

  /** Begins a pass that reclaims disk space, unless that is in progress. */
  reclaim(keptBytes = 0): void {
    this.#reclaiming ??= this.#reclaim(keptBytes).then(
      () => {
        this.#reclaiming = undefined;
      },
      (error: unknown) => {
        this.#reclaiming = undefined;
        this.#node.onFatal(error);
      },
    );
  }

  async #reclaim(keptBytes: number): Promise<void> {
    const engine = this.#node.engine();
    if (engine === undefined) {
      return;
    }
    const before = engine.sizeBytes();
    const startedMs = this.#clock.monotonicMs();
    this.#node.onReclaim(undefined);
    this.#reclaimedTo = this.#node.compactedRevision();
    const isEarly = this.#node.isCompacting();
    let freedBytes = 0;
    try {
      await this.#node.flush();
      freedBytes = (await engine.reclaim?.(() => this.#isPressing(), keptBytes)) ?? 0;
    } catch (error) {
      // A store that was closed or replaced meanwhile has nothing to give back.
      if (engine === this.#node.engine() && !isUnavailable(error)) {
        throw error;
      }
    }
    if (isEarly) {
      this.#reclaimedTo = undefined;
    }
    const nowMs = this.#clock.monotonicMs();
    this.#node.onReclaim(nowMs - startedMs);
    const isLittle = freedBytes < before * littleFreedShare;
    // What compaction frees after the beginning is for the next pass.
    const isFutile = isLittle && !isEarly;
    this.#leftBytes = this.#garbage().freeable;
    const pauseMs = isLittle ? Math.min(3 * (nowMs - startedMs), backoffMs) : 0;
    this.#urgentNotBeforeMs = nowMs + Math.max(settleMs, pauseMs);
    this.#reclaimNotBeforeMs = nowMs + (isFutile ? this.#backoffMs : reclaimPauseMs);
    this.#backoffMs = isFutile ? Math.min(2 * this.#backoffMs, backoffMsMax) : backoffMs;
    // Under writes the files may have grown all the same.
    const sizes = { freed: freedBytes, before, after: engine.sizeBytes() };
    this.#logger.info(
      { ...sizes, elapsedMs: Math.round(nowMs - startedMs) },
      "gave disk space back",
    );
  }

  #warn(inUse: number): void {
    const share = inUse / this.#quotaBytes;
    const level = warningLevels.filter((mark) => share >= mark).length;
    if (level > this.#level) {
      this.#logger.warn(
        { sizeInUse: inUse, quota: this.#quotaBytes, percent: Math.floor(share * 100) },
        "the store nears its quota: delete and compact, or raise --quota-backend-bytes",
      );
    }
    this.#level = level;
  }

  #disarmWhenFreed(inUse: number, nowMs: number): void {
    const raised = this.#node.alarms().filter((alarm) => alarm.kind === "noSpace");
    if (raised.length === 0 || inUse >= this.#quotaBytes * lowWater || !this.#node.isLeader()) {
      this.#belowWatermarkSinceMs = undefined;
      return;
    }
    this.#belowWatermarkSinceMs ??= nowMs;
    if (nowMs - this.#belowWatermarkSinceMs < disarmAfterMs || this.#disarming) {
      return;
    }
    this.#disarming = true;
    const proposals = raised.map(({ memberId }) =>
      this.#node.propose(
        "alarm",
        AlarmRequest.encode({
          action: AlarmRequestAlarmAction.DEACTIVATE,
          memberId,
          alarm: AlarmType.NOSPACE,
        }),
      ),
    );
    Promise.all(proposals).then(
      () => {
        this.#disarming = false;
        const members = raised.map(({ memberId }) => idToHex(memberId));
        this.#logger.info({ members, sizeInUse: inUse }, "there is room again: NOSPACE disarmed");
      },
      (error: unknown) => {
        this.#disarming = false;
        if (!isUnavailable(error)) {
          this.#logger.warn({ err: error }, "could not disarm NOSPACE");
        }
      },
    );
  }
}
