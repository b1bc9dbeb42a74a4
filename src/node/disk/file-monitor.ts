// Checks periodically that the member's files still exist, and how much disk space is left.

import {
  CorruptionError,
  type Gauge,
  type Logger,
  type MetricFamily,
  type MetricsRegistry,
} from "../../base/index.ts";
import type { NodeDisk } from "../devices.ts";

const lookEveryMs = 5_000;
const warnEveryMs = 600_000;
/** For the log, and for what is written before space is given back. */
const spareBytes = 256 * 1024 * 1024;

export interface FileMonitorNode {
  readonly disk: Pick<NodeDisk, "checkFiles" | "freeBytes">;
  /** A backup or a received snapshot takes as much again. */
  storedBytes(): number;
  onFatal(error: unknown): void;
}

export class FileMonitor {
  readonly #node: FileMonitorNode;
  readonly #logger: Logger;
  readonly #free: MetricFamily<Gauge>;
  readonly #low: MetricFamily<Gauge>;
  /** Infinity while a look is in progress. */
  #lookAtMs = 0;
  #warnAtMs = 0;

  constructor(node: FileMonitorNode, registry: MetricsRegistry, logger: Logger) {
    this.#node = node;
    this.#logger = logger;
    this.#free = registry.gaugeFamily(
      "quorate_disk_free_bytes",
      "Free space on the disk of the data directory, and on that of the log.",
      ["directory"],
    );
    this.#low = registry.gaugeFamily(
      "quorate_disk_space_low",
      "1 if less is free than 256 MiB and, for the data directory, the size of the data.",
      ["directory"],
    );
    // Also a member without files has it.
    this.#low.with("data").set(0);
  }

  tick(nowMs: number): void {
    if (nowMs >= this.#lookAtMs) {
      void this.#look(nowMs);
    }
  }

  async #look(nowMs: number): Promise<void> {
    this.#lookAtMs = Number.POSITIVE_INFINITY;
    try {
      await this.#node.disk.checkFiles?.();
      await this.#measure("data", this.#node.storedBytes() + spareBytes, nowMs);
      await this.#measure("wal", spareBytes, nowMs);
    } catch (error) {
      // Failing to look, as for want of descriptors, says nothing of the files.
      if (error instanceof CorruptionError) {
        this.#node.onFatal(error);
      }
    }
    this.#lookAtMs = nowMs + lookEveryMs;
  }

  async #measure(directory: "data" | "wal", wantedBytes: number, nowMs: number): Promise<void> {
    const freeBytes = await this.#node.disk.freeBytes?.(directory);
    if (freeBytes === undefined) {
      return;
    }
    const isLow = freeBytes < wantedBytes;
    this.#free.with(directory).set(freeBytes);
    this.#low.with(directory).set(isLow ? 1 : 0);
    if (isLow && nowMs >= this.#warnAtMs) {
      this.#warnAtMs = nowMs + warnEveryMs;
      this.#logger.warn(
        { directory, freeBytes, wantedBytes },
        "disk space is low: backups may fail, and the member stops when none is left",
      );
    }
  }
}
