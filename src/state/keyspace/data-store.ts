// What the data types need of the data store.

import type { LeaseId } from "../../base/index.ts";

export type { DataReader } from "../mvcc/contract.ts";

/** Is shown a part of some bytes, which is good only until it returns. */
export type TakePart = (bytes: Uint8Array, start: number, end: number) => void;

/** The part of a transaction that changes records. */
export interface DataWriter {
  /** Returns undefined when the key is new. Bytes are copied. */
  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): unknown;
  delete(key: Uint8Array, wantPrevious: boolean): { readonly deleted: number };
  /** No key begins with `prefix`, nor ever has: what is written there costs less then. */
  expectNewKeys?(prefix: Uint8Array): void;
  /**
   * So many records will be read and written for sure. Where work is bounded, too much is refused
   * here, before most of it is done in vain. It must not be more than earlier versions do, since
   * they refuse it in the end.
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
