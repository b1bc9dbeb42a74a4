// The interface of the data store that the data types use.

import type { RecordTransaction } from "../records/contract.ts";

export type { DataReader } from "../records/contract.ts";

/** Receives a range of some bytes, which is valid only until it returns. */
export type TakePart = (bytes: Uint8Array, start: number, end: number) => void;

/** The part of a transaction that changes records. */
export interface DataWriter extends Pick<RecordTransaction, "put" | "delete"> {
  /**
   * Announces reads and writes that are certain. Where work is bounded, too much is refused here,
   * before most of it is done in vain. It must not exceed what release 0.2 does, which refuses only
   * in the end.
   */
  expect?(reads: number, writes: number): void;
  /** To be called about every millisecond of work. It changes nothing, and does not throw. */
  readonly onWork?: (() => void) | undefined;
  /** Counts reads that were not made: where work is bounded, members must agree on it. */
  expendReads?(reads: number): void;
  /**
   * As `expect` for the records of a range: all are read, and all but `unwritten` written
   * elsewhere.
   */
  expectCopy?(start: Uint8Array, end: Uint8Array, unwritten: number): void;
}
