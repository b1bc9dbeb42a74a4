// Moves the data of release 0.2 into the record store, in the background of a member that serves
// (state/apply/release-0-2/migrating-store.ts), and then deletes the old records from the engine.
// Both go on after a restart. The copy waits while the disk has no room for the rest of it.

import { isUnavailable } from "../../base/index.ts";
import type { MigratingStore } from "../../state/apply/index.ts";
import { dataRecords } from "../../state/mvcc/index.ts";
import type { Engine } from "../../storage/engine/engine.ts";
import { type BackgroundTask, taskOnState } from "../loop/background-task.ts";
import type { Parts } from "../parts.ts";
import { HistoryCompaction } from "./history-compaction.ts";
import { DanglingRowError } from "../../storage/index.ts";

const reportEveryMs = 10_000;
/** Stays free for the log and for the writes of clients. */
const reserveBytes = 256 * 1024 * 1024;
const deletedAtOnce = 1_000;

type MigrationParts = Parts<
  "config" | "clock" | "logger" | "disk" | "lifecycle" | "machine" | "checkpointer"
>;

export class DataMigration {
  readonly compaction: HistoryCompaction;
  readonly #parts: MigrationParts;
  readonly #task: BackgroundTask;
  #hasRoom = false;
  #isBusy = false;
  #isStopped = false;
  #reportedAtMs = Number.NEGATIVE_INFINITY;
  /** The store whose engine is known to have no old records. */
  #cleared: MigratingStore | undefined;

  constructor(parts: MigrationParts) {
    this.#parts = parts;
    this.compaction = new HistoryCompaction(parts.clock, parts.config.overwrittenBytesMin);
    this.#task = taskOnState(parts, 0, () => this.#step());
  }

  /** Called several times a second. */
  tick(nowMs: number): void {
    const { data } = this.#parts.machine.state;
    if (data.isCopying) {
      // The leader may be done, and asks for no compaction then.
      if (this.compaction.dueInMs(data.history) <= 0) {
        data.compactHistory();
      }
      this.#begin(() => this.#copyIfRoom(data, nowMs));
    } else if (data !== this.#cleared && data.readHistory === undefined) {
      this.#begin(() => this.#deleteOldRecords(data));
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#task.stop();
  }

  #begin(work: () => Promise<void>): void {
    if (!this.#isBusy && !this.#isStopped) {
      this.#isBusy = true;
      void work()
        .catch(this.#parts.lifecycle.fail)
        .finally(() => {
          this.#isBusy = false;
        });
    }
  }

  async #copyIfRoom(data: MigratingStore, nowMs: number): Promise<void> {
    const { disk, logger } = this.#parts;
    const freeBytes = (await disk.freeBytes?.("data")) ?? Number.POSITIVE_INFINITY;
    const [copied, records] = [data.records.recordCount, data.recordCount];
    const neededBytes = Math.ceil(
      reserveBytes + data.liveBytes * (1 - copied / Math.max(1, records)),
    );
    this.#hasRoom = freeBytes >= neededBytes;
    if (this.#hasRoom) {
      this.#task.wake();
    }
    if (nowMs - this.#reportedAtMs < reportEveryMs) {
      return;
    }
    this.#reportedAtMs = nowMs;
    if (this.#hasRoom) {
      logger.info({ copied, records }, "migrating the data of Redis and Memcached clients");
    } else {
      logger.warn(
        { copied, records, "free-bytes": freeBytes, "needed-bytes": neededBytes },
        "the migration of the data of Redis and Memcached clients waits for disk space; " +
          "they are served from the old store meanwhile",
      );
    }
  }

  #step(): boolean {
    const { machine, checkpointer, logger } = this.#parts;
    const { data, stores } = machine.state;
    if (!data.isCopying || !this.#hasRoom || stores.isFullOfChanges) {
      return false;
    }
    const isMoreLeft = data.copyStep();
    checkpointer.nudge();
    if (!isMoreLeft) {
      logger.info(
        { records: data.recordCount },
        "migrated the data of Redis and Memcached clients",
      );
    }
    return isMoreLeft;
  }

  async #deleteOldRecords(data: MigratingStore): Promise<void> {
    const { checkpointer, machine } = this.#parts;
    const engine = checkpointer.openEngine;
    const isInUse = (): boolean =>
      !this.#isStopped && engine === checkpointer.openEngine && data === machine.state.data;
    try {
      const [meta] = (await engine?.getMany([dataRecords.metaKey], { isExact: true })) ?? [];
      if (engine !== undefined && meta !== undefined) {
        // No start may find the old store in use without them.
        await checkpointer.flush({ sync: false });
        await deleteHistoryStore(engine, isInUse);
      }
      this.#cleared = engine === undefined ? undefined : data;
    } catch (error) {
      if (isInUse() && !isUnavailable(error)) {
        throw error;
      }
    }
  }
}

/** Its meta record goes last: it tells a start that something is left. */
async function deleteHistoryStore(engine: Engine, isInUse: () => boolean): Promise<void> {
  const { historyPrefix, pagePrefix, groupPrefix, metaKey } = dataRecords;
  for (const prefix of [historyPrefix, pagePrefix, groupPrefix, metaKey[0] as number]) {
    for (let from: Uint8Array = Uint8Array.of(prefix); ;) {
      const { keys, next } = await firstKeys(engine, from, Uint8Array.of(prefix + 1));
      if (!isInUse()) {
        return;
      }
      if (keys.length === 0) {
        break;
      }
      await engine.write(
        keys.map((key) => ({ kind: "delete", key })),
        { sync: false },
      );
      from = next;
    }
  }
}

/** LevelDB may have brought back a row whose value is gone: that comes alone. */
async function firstKeys(
  engine: Engine,
  from: Uint8Array,
  to: Uint8Array,
): Promise<{ keys: Uint8Array[]; next: Uint8Array }> {
  const keys: Uint8Array[] = [];
  try {
    for await (const rows of engine.scan({ from, to, limit: deletedAtOnce })) {
      keys.push(...rows.map(([key]) => key));
    }
  } catch (error) {
    if (error instanceof DanglingRowError) {
      return { keys: [error.key], next: from };
    }
    throw error;
  }
  return { keys, next: keys.at(-1) ?? from };
}
