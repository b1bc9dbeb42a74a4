// The keys of a store's records in the engine.
//
//                                           main store   data store
//   history block, by its first event       "H"          "z", newest first
//   page group: references to some pages    "g"          "h"
//   page                                    "p"          "q"
//   patch of a page: as its page, with a byte more; only in the data store
//   store meta                              "s"          "t"
//
// The main store holds etcd's keys, the data store those of the other protocols; both lie in one
// engine. The owner of the engine keeps its own records under other first bytes between "H" and
// "z".
//
// The newest history of each store lies next to the records that are rewritten. An engine table
// that holds both therefore overlaps no old history, and is never merged with it. Otherwise the
// cost of a write would grow with the size of the store.

import { bytesToHex, readU64, writeU32, writeU64 } from "../../../base/index.ts";
import { getU32, getU48, setU48 } from "../../paging/index.ts";

const revisionMax = Number.MAX_SAFE_INTEGER;
const subMax = 0xffff_ffff;

/** A range of the engine, as its `scan` takes it. */
export interface RecordRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly reverse?: boolean;
}

/** Where one store's records lie. */
export class RecordSpace {
  readonly historyPrefix: number;
  readonly groupPrefix: number;
  readonly pagePrefix: number;
  readonly metaKey: Uint8Array;
  readonly isNewestFirst: boolean;

  constructor(history: string, group: string, page: string, meta: string, isNewestFirst: boolean) {
    this.historyPrefix = history.charCodeAt(0);
    this.groupPrefix = group.charCodeAt(0);
    this.pagePrefix = page.charCodeAt(0);
    this.metaKey = Uint8Array.of(meta.charCodeAt(0));
    this.isNewestFirst = isNewestFirst;
  }

  blockKey(revision: number, sub: number): Uint8Array {
    const key = new Uint8Array(13);
    key[0] = this.historyPrefix;
    writeU64(key, 1, this.isNewestFirst ? revisionMax - revision : revision);
    writeU32(key, 9, this.isNewestFirst ? subMax - sub : sub);
    return key;
  }

  groupKey(tree: number, group: number): Uint8Array {
    const key = new Uint8Array(8);
    key[0] = this.groupPrefix;
    key[1] = tree;
    setU48(key, 2, group);
    return key;
  }

  pageKey(page: number): Uint8Array {
    const key = new Uint8Array(7);
    key[0] = this.pagePrefix;
    setU48(key, 1, page);
    return key;
  }

  patchKey(page: number): Uint8Array {
    const key = new Uint8Array(8);
    key[0] = this.pagePrefix;
    setU48(key, 1, page);
    return key;
  }

  /** Every group record. */
  get groupRange(): RecordRange {
    return { from: Uint8Array.of(this.groupPrefix), to: Uint8Array.of(this.groupPrefix + 1) };
  }

  /** History blocks from a position on, in the order of their events. */
  historyRange(revision: number, sub: number): RecordRange {
    const first = this.blockKey(revision, sub);
    if (!this.isNewestFirst) {
      return { from: first, to: Uint8Array.of(this.historyPrefix + 1) };
    }
    const beyond = new Uint8Array(first.length + 1);
    beyond.set(first);
    return { from: Uint8Array.of(this.historyPrefix), to: beyond, reverse: true };
  }
}

export const mainRecords = new RecordSpace("H", "g", "p", "s", false);
export const dataRecords = new RecordSpace("z", "h", "q", "t", true);

export type RecordName =
  | { readonly kind: "block"; readonly revision: number; readonly sub: number }
  | { readonly kind: "group"; readonly tree: number; readonly group: number }
  | { readonly kind: "page" | "patch"; readonly page: number }
  | { readonly kind: "other" };

/** What a key of either store names. */
export function parseRecordKey(key: Uint8Array): RecordName {
  for (const space of [mainRecords, dataRecords]) {
    if (key[0] === space.historyPrefix && key.length === 13) {
      const revision = readU64(key, 1);
      const sub = getU32(key, 9);
      return space.isNewestFirst
        ? { kind: "block", revision: revisionMax - revision, sub: subMax - sub }
        : { kind: "block", revision, sub };
    }
    if (key[0] === space.groupPrefix && key.length === 8) {
      return { kind: "group", tree: key[1] as number, group: getU48(key, 2) };
    }
    if (key[0] === space.pagePrefix && key.length === 7) {
      return { kind: "page", page: getU48(key, 1) };
    }
    if (key[0] === space.pagePrefix && key.length === 8) {
      return { kind: "patch", page: getU48(key, 1) };
    }
  }
  return { kind: "other" };
}

/** Whether a record belongs to the data store. */
export function isDataRecord(key: Uint8Array): boolean {
  const { historyPrefix, groupPrefix, pagePrefix, metaKey } = dataRecords;
  const first = key[0];
  return (
    first === historyPrefix || first === groupPrefix || first === pagePrefix || first === metaKey[0]
  );
}

/** How errors name a record. */
export function describeRecord(key: Uint8Array): string {
  const name = parseRecordKey(key);
  const owner = isDataRecord(key) ? "data " : "";
  switch (name.kind) {
    case "block":
      return `${owner}history block ${name.revision}.${name.sub}`;
    case "group":
      return `${owner}page group ${name.tree}/${name.group}`;
    case "page":
      return `${owner}page ${name.page}`;
    case "patch":
      return `${owner}patch of page ${name.page}`;
    default:
      return `record ${bytesToHex(key)}`;
  }
}
