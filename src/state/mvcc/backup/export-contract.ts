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
