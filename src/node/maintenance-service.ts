// Implements the calls of etcd's Maintenance service that concern this member's store.

import { type Caller, nobody, permit, type Revision } from "../base/index.ts";
import { makeBackup } from "./backup/backup.ts";
import type { SpaceMonitor } from "./compaction/space-monitor.ts";
import type { Backup, HashResult, Maintenance } from "./handle.ts";
import type { Hasher } from "./integrity/hasher.ts";
import { timed } from "./metrics/work-metrics.ts";
import type { Parts } from "./parts.ts";

type MaintenanceParts = Parts<
  "clock" | "disk" | "metrics" | "lifecycle" | "machine" | "checkpointer" | "compaction"
>;

export class MaintenanceService implements Maintenance {
  readonly #parts: MaintenanceParts;
  readonly #hasher: Hasher;
  readonly #space: Pick<SpaceMonitor, "reclaim">;

  constructor(parts: MaintenanceParts, hasher: Hasher, space: Pick<SpaceMonitor, "reclaim">) {
    this.#parts = parts;
    this.#hasher = hasher;
    this.#space = space;
  }

  async hashKv(revision: Revision | 0): Promise<HashResult> {
    await this.compactionDone();
    return this.#hasher.hashKv(revision);
  }

  hash(): Promise<number> {
    return this.#hasher.hash();
  }

  compactionDone(): Promise<void> {
    return this.#parts.compaction.done();
  }

  async backup(caller: Caller, storageVersion: string, signal: AbortSignal): Promise<Backup> {
    const { clock, disk, metrics, lifecycle, machine, checkpointer } = this.#parts;
    lifecycle.checkRunning();
    permit(machine.state.auth.checkRoot(caller));
    const source = {
      view: () => checkpointer.view(),
      createFile: () => disk.createScratchFile?.(),
      clock,
      isAnonymous: caller === nobody,
    };
    return timed(clock, metrics.work.backupSeconds, () =>
      makeBackup(source, storageVersion, signal),
    );
  }

  reclaimSpace(): void {
    this.#parts.lifecycle.checkRunning();
    this.#space.reclaim();
  }
}
