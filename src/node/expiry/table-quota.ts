// Decides whether a write fits into the quota of the tables. Nothing is ever evicted for it, but
// the trash gives way, and it waits while the records of a deleted table or index are removed.

import { greatestOf } from "../../base/index.ts";
import { MissingRecords } from "../../state/paging/index.ts";
import { countJobs } from "../../state/tables/index.ts";
import type { DataResult, TableQuota } from "../handle.ts";
import type { Parts } from "../parts.ts";
import type { ProposalGate } from "../proposals/proposal-gate.ts";
import type { TrashService } from "../trash/trash-service.ts";
import type { DataSizes } from "./data-sizes.ts";
import { SpaceQueue } from "./space-queue.ts";

export class TableQuotaEnforcer implements TableQuota {
  readonly bytesMax: number;
  readonly #machine: Parts<"machine">["machine"];
  readonly #sizes: DataSizes;
  readonly #waiting: SpaceQueue;
  readonly #trash: Pick<TrashService, "has" | "giveWay">;

  constructor(
    { config, clock, machine }: Parts<"config" | "clock" | "machine">,
    sizes: DataSizes,
    gate: Pick<ProposalGate, "probeLog">,
    trash: Pick<TrashService, "has" | "giveWay">,
  ) {
    this.#trash = trash;
    this.bytesMax = config.tableQuotaBytes ?? 0;
    this.#machine = machine;
    this.#sizes = sizes;
    this.#waiting = new SpaceQueue(clock, gate.probeLog);
  }

  get sizeInUseBytes(): number {
    return this.#sizes.tableBytes;
  }

  readonly hasSpaceFor = (sizeBytes: number): boolean =>
    this.bytesMax === 0 ||
    this.sizeInUseBytes + this.#sizes.reservedBytes + sizeBytes < this.bytesMax;

  waitForSpace(sizesBytes: readonly number[]): Promise<void> | undefined {
    const fitting = sizesBytes.filter((sizeBytes) => sizeBytes < this.bytesMax);
    if (fitting.length > 0 && !this.#isDropping && this.#trash.has("tables")) {
      const isOver = (): boolean => fitting.every(this.hasSpaceFor);
      return this.#trash
        .giveWay("tables")
        .then(() => (isOver() ? undefined : this.waitForSpace(fitting)));
    }
    return fitting.length > 0 && !this.#waiting.failsFast && this.#isDropping
      ? this.#waiting.wait(greatestOf(fitting))
      : undefined;
  }

  /** Takes each result in log order, and releases the waiting writes that fit now. */
  applied(result: DataResult): void {
    if (result.kind === "dataMaintenance" && result.tableSteps > 0) {
      // Nobody knows how much a drop will free, so that alone is no reason to wait longer.
      this.#waiting.changed(false, this.hasSpaceFor);
      if (!this.#isDropping) {
        this.#waiting.releaseAll();
      }
    }
  }

  get #isDropping(): boolean {
    try {
      return countJobs(this.#machine.state.data, "dropRecords") > 0;
    } catch (error) {
      // The record of a job that takes steps would be in memory.
      if (error instanceof MissingRecords) {
        return false;
      }
      throw error;
    }
  }
}
