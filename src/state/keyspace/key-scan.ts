// Lists the keys of a database from a cursor on, as `Database.scan` describes it.

import { copyOfPart, successor, totalLength } from "../../base/index.ts";
import type { RowVisitor } from "../records/contract.ts";
import type { CollectionStore } from "./collections/collection.ts";
import { dueHashes } from "./expiry/due-keys.ts";
import {
  cursorBehind,
  hashEnd,
  hashOf,
  hashOfHead,
  headBound,
  headNameAt,
  nameOfHead,
} from "./records.ts";

export interface NamePattern {
  matchesPart(bytes: Uint8Array, start: number, end: number): boolean;
}

export interface ScannedKeys {
  /** The cursor of the next call; 0 at the end. */
  readonly cursor: number;
  readonly keys: readonly Uint8Array[];
}

interface ScannedSpace {
  readonly store: CollectionStore;
  readonly space: number;
  /** Keys from this hash on lie in another space. */
  readonly endHash: number;
  readonly expiredMs: number;
  exists(key: Uint8Array): boolean;
}

interface KeyScan {
  readonly cursor: number;
  readonly limit: number;
  readonly step: number;
  readonly pattern: NamePattern | undefined;
}

export function scanInLog(
  { store, space, endHash, expiredMs, exists }: ScannedSpace,
  { cursor, limit, step, pattern }: KeyScan,
): ScannedKeys {
  const end = headBound(space, endHash);
  const heads = store.reader.keys(headBound(space, cursor), end, limit, false);
  store.work.read(heads.length, totalLength(heads));
  const last = heads.at(-1);
  if (last === undefined) {
    return { cursor: endHash % hashEnd, keys: [] };
  }
  const next = cursorBehind(last, step);
  // No cursor lies between the last key and these.
  const rest = [successor(last), headBound(space, next)] as const;
  const others = store.reader.keys(...rest, Number.MAX_SAFE_INTEGER, false);
  const expired = dueHashes(store, expiredMs);
  const keys = [...heads, ...others]
    .filter((head) => expired?.has(hashOfHead(head)) === false || exists(nameOfHead(head)))
    .map(nameOfHead)
    .filter((key) => pattern?.matchesPart(key, 0, key.length) !== false);
  return { cursor: (heads.length < limit ? endHash : next) % hashEnd, keys };
}

/** Copies only the names that match. It counts other records, so it is not for the log. */
export function scanInPlace(
  { store, space, endHash, expiredMs, exists }: ScannedSpace,
  { cursor, limit, step, pattern }: KeyScan,
): ScannedKeys {
  const keys: Uint8Array[] = [];
  let count = 0;
  let last: Uint8Array | undefined;
  const take: RowVisitor = (head, start, end) => {
    store.work.read(1, end - start);
    if (++count === limit) {
      last = copyOfPart(head, start, end);
    }
    if (pattern?.matchesPart(head, start + headNameAt, end) !== false) {
      keys.push(copyOfPart(head, start + headNameAt, end));
    }
  };
  const visit = (start: Uint8Array, toHash: number, countMax: number): void =>
    store.reader.visit(start, headBound(space, toHash), countMax, false, false, take);
  visit(headBound(space, cursor), endHash, limit);
  const next = last === undefined ? endHash : cursorBehind(last, step);
  if (last !== undefined) {
    visit(successor(last), next, Number.MAX_SAFE_INTEGER);
  }
  const expired = dueHashes(store, expiredMs);
  const isAlive = (key: Uint8Array): boolean => expired?.has(hashOf(key)) === false || exists(key);
  return { cursor: next % hashEnd, keys: expired?.size === 0 ? keys : keys.filter(isAlive) };
}
