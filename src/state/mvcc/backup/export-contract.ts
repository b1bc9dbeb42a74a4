// The interfaces by which backups read a whole store; part of mvcc/contract.ts.

import type { Revision } from "../../../base/index.ts";

/** One event of history, with its KeyValue encoded; that of a delete has only the key. */
export interface ExportedEvent {
  readonly revision: Revision;
  readonly sub: number;
  readonly isTombstone: boolean;
  readonly keyValue: Uint8Array;
}

export interface HistoryExport {
  /** The next events in order, maybe none; undefined at the end. May throw MissingRecords. */
  next(): readonly ExportedEvent[] | undefined;
}

/** Keys that follow each other, by the positions of their newest events. */
export interface KeyRun {
  readonly revisions: readonly number[];
  readonly subs: readonly number[];
  /** Where the next run begins; undefined behind the last one. */
  readonly next: Uint8Array | undefined;
}

export type PutVisitor = (
  revision: number,
  sub: number,
  key: Uint8Array,
  value: Uint8Array,
) => void;

/** Both methods may throw MissingRecords, before they have shown anything. */
export interface ValueExport {
  /** The keys from `start` on, until there are this many or their events have this many bytes. */
  keyRun(start: Uint8Array, keysMax: number, bytesMax: number): KeyRun;
  /** Shows the puts of the next block of history, outdated ones too. False at the end. */
  nextPuts(visitor: PutVisitor): boolean;
}
