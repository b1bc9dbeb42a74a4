// How a store that is larger than memory gets its records from the engine, and hands changes to it.

import type { BatchOperation } from "../../storage/engine/engine.ts";
import type { MissingRecords } from "./missing-records.ts";

/** One consistent point of a store, for the engine. */
export interface Checkpoint {
  readonly operations: readonly BatchOperation[];
  /** Bytes in `operations`, roughly. */
  readonly sizeBytes: number;
}

export interface LoadedRecord {
  readonly key: Uint8Array;
  /** Undefined where the engine has none. */
  readonly value: Uint8Array | undefined;
  /** It was read with `isExact`, so it is the newest version that the engine has. */
  readonly isExact?: boolean;
}

/**
 * Gives the records at once, or undefined: then they are missing as usual. Must not throw. A single
 * record may come as a view of `scratch`.
 */
export type RecordSource = (
  missing: Pick<MissingRecords, "keys" | "isRepeated">,
  scratch?: Uint8Array,
) => readonly LoadedRecord[] | undefined;

export interface PendingLoad {
  /** As `PagedStore.load`. */
  install(records: readonly LoadedRecord[]): void;
  /** Must be called in the end, also when nothing came. */
  end(): void;
}

export interface PagedStore {
  /** Installs records loaded for MissingRecords. */
  load(records: readonly LoadedRecord[]): void;
  /**
   * The same where the store continues while records are read: to be called before that. What was
   * rewritten meanwhile is not taken.
   */
  beginLoad(): PendingLoad;
  /**
   * What has changed since the last one. The caller adds its own records and writes all of it as
   * ONE batch, then calls `checkpointDone`. At most one is out at a time.
   */
  checkpoint(): Checkpoint;
  checkpointDone(): void;
  /** Whether changes take so much memory that a checkpoint must come before further ones. */
  readonly isFullOfChanges: boolean;
  /**
   * Drops clean cached records beyond the memory budget, those not touched lately first. Called
   * between batches and after reads that had to load. `budgetBytes` is that of the configuration
   * unless told.
   */
  trim(budgetBytes?: number): void;
  /** What its records take in the engine, roughly. */
  readonly sizeInUseBytes: number;
  /** What it holds in memory now, roughly. */
  readonly memoryBytes: number;
}
