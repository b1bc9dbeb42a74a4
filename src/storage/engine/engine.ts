// The interface of the state store: an ordered map of byte keys with atomic batches and consistent
// views. Folders above import the types of this file and never an implementation.
//
// Rules for every implementation:
// - A batch is applied completely or not at all. After a crash, the batches that survive are the
//   oldest ones, without a gap. `sync: true` makes a batch and all earlier ones durable.
// - Every value has a checksum over key and value, which each read verifies. A mismatch is a
//   CorruptionError that names the key. Batches are linked by hashes. Opening verifies the links
//   since the last synced batch, so a missing batch is noticed.
// - After a failed write every later call fails with StorageError, and the node must stop.
// - What is passed in is not used once the call has ended. Returned values belong to the caller.

export type BatchOperation =
  | {
      readonly kind: "put";
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      /**
       * A hint: the value is large, and read by itself. An engine may keep it apart, where it is
       * written once.
       */
      readonly isApart?: boolean;
    }
  | { readonly kind: "delete"; readonly key: Uint8Array };

export interface ScanRange {
  /** Inclusive. */
  readonly from: Uint8Array;
  /** Exclusive; undefined means to the end. */
  readonly to: Uint8Array | undefined;
  readonly reverse?: boolean | undefined;
  readonly limit?: number | undefined;
  /** For a reader in a hurry: so many bytes of large values may be read at once. */
  readonly chunkBytesMax?: number | undefined;
}

export type Row = readonly [key: Uint8Array, value: Uint8Array];

export interface ReadOptions {
  /**
   * The engine may else find a row as it was before its last change. For rows that do not tell, and
   * for those that were not what they should be.
   */
  readonly isExact?: boolean;
}

export interface EngineReader {
  /** Values in the order of `keys`; undefined where there is none. */
  getMany(keys: readonly Uint8Array[], options?: ReadOptions): Promise<(Uint8Array | undefined)[]>;
  /**
   * The same, never exact, while the thread waits for the disk. Undefined when only `getMany` can
   * tell. The value of a single key may come as a view of `scratch`.
   */
  getManySync?(
    keys: readonly Uint8Array[],
    scratch?: Uint8Array,
  ): (Uint8Array | undefined)[] | undefined;
  /** Rows in key order, in chunks of bounded size. */
  scan(range: ScanRange): AsyncIterable<readonly Row[]>;
}

/** The store as it was when the view was taken; must be closed. */
export interface EngineView extends EngineReader {
  close(): Promise<void>;
}

export interface Engine extends EngineReader {
  write(batch: readonly BatchOperation[], options: { readonly sync: boolean }): Promise<void>;
  view(): EngineView;
  /** Bytes on disk, for Status.dbSize; may be some seconds old. */
  sizeBytes(): number;
  /**
   * Gives the disk space of deleted and replaced rows back, piece by piece, while reads and writes
   * go on; a call while one is under way joins it. Leaves the disk to others half of the time,
   * unless `isPressing`. It leaves `keptBytes` of garbage beyond the usual share, that which is the
   * dearest to free. Resolves with what was won, bytes. Absent where space is given back at once.
   */
  reclaim?(isPressing?: () => boolean, keptBytes?: number): Promise<number>;
  /** The paths without which it could not be opened again; none once it is closed. */
  neededFiles?(): Promise<readonly string[]>;
  close(): Promise<void>;
}
