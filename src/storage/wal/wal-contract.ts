// The interface of the write-ahead log, implemented on files, in memory and by the simulator.

import type {
  ClusterId,
  Entry,
  HardState,
  LogIndex,
  LogSlice,
  MemberId,
  SnapshotMeta,
} from "../../base/index.ts";

/** Who a data directory belongs to; written once, when it is made. */
export interface WalIdentity {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
}

export interface WalBatch {
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  /** A received snapshot that replaces the log up to its index. */
  readonly snapshot: SnapshotMeta | undefined;
}

/** What opening found. `entries` are contiguous and follow `snapshot.index` (or 0). */
export interface WalRecovered {
  readonly identity: WalIdentity;
  readonly hardState: HardState;
  /** The newest snapshot mark, from `markSnapshot` or a received one; undefined if none. */
  readonly snapshot: SnapshotMeta | undefined;
  readonly entries: readonly Entry[];
}

/** Entries for members and backups that need older ones than there are in memory. */
export interface LogArchive {
  /**
   * Entries after `index` stay when the log is cut, as long as the disk has free space. Those that
   * were kept before it go; all of them for undefined. Each reader has its own place.
   */
  keepAfter(index: LogIndex | undefined, reader?: "members" | "backup"): void;
  /** About what the entries after `index` take; undefined when they are not all here. */
  bytesAfter(index: LogIndex): number | undefined;
  /**
   * Some of the entries after `index`, none beyond `through`; undefined when the first is not here.
   * Throws StorageError.
   */
  readAfter(index: LogIndex, through: LogIndex): Promise<LogSlice | undefined>;
}

export interface Wal {
  /** A log in memory has none. */
  readonly archive?: LogArchive;
  /**
   * Resolves when the batch is durable. One call at a time; a failure is final (StorageError)
   * and the node must stop: a write is never retried (a failed fsync marks its pages clean).
   */
  append(batch: WalBatch): Promise<void>;
  /**
   * The state at `meta` is durable elsewhere (a synced engine batch): remembers it and removes
   * segments that lie wholly at or below `keepFrom` (exclusive).
   */
  markSnapshot(meta: SnapshotMeta, keepFrom: LogIndex): Promise<void>;
  sizeBytes(): number;
  /** Bytes written since it was opened. */
  writtenBytes(): number;
  close(): Promise<void>;
}
