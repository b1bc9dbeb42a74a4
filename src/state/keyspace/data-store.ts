// The interface of the data store that the data types use.

import type { LeaseId } from "../../base/index.ts";

export type { DataReader } from "../mvcc/contract.ts";

/** Receives a range of some bytes, which is valid only until it returns. */
export type TakePart = (bytes: Uint8Array, start: number, end: number) => void;

/** The part of a transaction that changes records. */
export interface DataWriter {
  /** Returns undefined when the key is new. Bytes are copied. */
  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): unknown;
  delete(key: Uint8Array, wantPrevious: boolean): { readonly deleted: number };
  /** No key begins with `prefix`, nor ever has: what is written there costs less then. */
  expectNewKeys?(prefix: Uint8Array): void;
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
