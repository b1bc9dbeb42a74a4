// Checks at each tick for a disk that is slow or hangs. One that fails stops the member instead.

import type { MetricsRegistry } from "../../base/index.ts";
import { electionTicksOf } from "../loop/election-promise.ts";
import type { Leadership } from "../members/leadership.ts";
import type { Parts } from "../parts.ts";
import { decodeProgress, encodeProgress, forwardedCall, withSlowest } from "../peers/forwarding.ts";
import { FileMonitor } from "./file-monitor.ts";
import { PendingOperation } from "./pending-operation.ts";
import { SlowLeader, type SlowLeaderNode } from "./slow-leader.ts";

type DiskParts = Parts<
  | "config"
  | "disk"
  | "network"
  | "logger"
  | "lifecycle"
  | "driver"
  | "machine"
  | "checkpointer"
  | "proposer"
>;

export class DiskMonitor {
  readonly logWrite: PendingOperation;
  readonly files: FileMonitor;
  readonly #parts: DiskParts;
  readonly #slowLeader: SlowLeader;
  readonly #checkpoint: PendingOperation;
  readonly #read: PendingOperation;

  constructor(
    parts: DiskParts,
    leadership: Pick<Leadership, "handOver">,
    registry: MetricsRegistry,
  ) {
    const { config, disk, logger, network, driver, machine } = parts;
    const node: SlowLeaderNode = {
      electionTicks: electionTicksOf(config),
      slowestMs: () => Math.max(this.#slowestMs, config.electionTimeoutMs),
      status: () => driver.raft.status(),
      isApplyHeld: () => machine.waitsForDisk && machine.backlogMs > config.heartbeatIntervalMs,
      askApplied: (id) =>
        network
          .request(id, forwardedCall.appliedIndex, withSlowest, config.electionTimeoutMs)
          .then(decodeProgress),
      handOver: (to) => void leadership.handOver(to),
    };
    const storedBytes = (): number => machine.state.stores.sizeInUseBytes;
    const onFatal = parts.lifecycle.fail;
    this.files = new FileMonitor({ disk, storedBytes, onFatal }, registry, logger);
    this.#parts = parts;
    this.#slowLeader = new SlowLeader(node, logger);
    this.logWrite = new PendingOperation("log write", config, logger);
    this.#checkpoint = new PendingOperation("checkpoint", config, logger);
    this.#read = new PendingOperation("read", config, logger);
    const pending = registry.gauge(
      "quorate_disk_state_pending_seconds",
      "For how long the oldest checkpoint or read of the state that is under way has lasted.",
    );
    registry.onCollect(() =>
      pending.set(Math.max(this.#checkpoint.elapsedMs, this.#read.elapsedMs) / 1_000),
    );
  }

  /** As `NodeHandle.isStalled`. Where all disks hang, clients would find no better member. */
  get isStalled(): boolean {
    const { machine } = this.#parts;
    const { status } = this.#parts.driver;
    const isStateHeld = (this.#checkpoint.hangs || this.#read.hangs) && machine.waitsForDisk;
    return (
      (this.logWrite.hangs || isStateHeld) &&
      status.role !== "leader" &&
      status.commit > machine.applied
    );
  }

  get #slowestMs(): number {
    return Math.max(this.#checkpoint.slowestMs, this.#read.slowestMs);
  }

  /** To a leader that waits for its own disk. */
  answer(): Uint8Array {
    const { applied } = this.#parts.machine;
    return encodeProgress({ applied, slowestMs: this.#slowestMs });
  }

  tick(): void {
    const { driver, checkpointer, machine, proposer } = this.#parts;
    this.logWrite.tick(driver.pendingWrite);
    this.#checkpoint.tick(checkpointer.pendingWrite);
    this.#read.tick(machine.pendingRead);
    this.#slowLeader.tick();
    if (this.isStalled) {
      void proposer.queue.pauseUntilCurrent();
    }
  }
}
