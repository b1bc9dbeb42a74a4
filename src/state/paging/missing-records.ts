// The error by which a store asks for records that are not in memory.

import { StacklessError } from "../../base/index.ts";

/**
 * Thrown by reads and writes: load `keys` from the engine, call `load`, run again. Without keys:
 * wait until the transaction in progress has ended.
 */
export class MissingRecords extends StacklessError {
  override name = "MissingRecords";
  readonly keys: readonly Uint8Array[];
  /** Some were loaded before, and were another version than the one wanted. */
  readonly isRepeated: boolean;
  /** What they take at least, as far as that is known. */
  readonly sizeBytes: number;

  constructor(keys: readonly Uint8Array[], isRepeated = false, sizeBytes = 0) {
    super("records must be loaded");
    this.keys = keys;
    this.isRepeated = isRepeated;
    this.sizeBytes = sizeBytes;
  }
}

/** A record's key as that of a Map. */
export function nameOfRecord(key: Uint8Array): string {
  // Spreading the bytes would go through an iterator, which takes four times as long.
  return Reflect.apply(String.fromCharCode, undefined, key) as string;
}
