// Values that tests of storage write.

import type {
  ClusterId,
  Entry,
  EntryKind,
  HardState,
  LogIndex,
  MemberId,
  SnapshotMeta,
  Term,
} from "../../../src/base/index.ts";
import { utf8, writeU32 } from "../../../src/base/index.ts";
import type { BatchOperation } from "../../../src/storage/engine/engine.ts";
import type { WalIdentity } from "../../../src/storage/wal/wal-contract.ts";

export const identity: WalIdentity = { clusterId: 0xfeedn as ClusterId, memberId: 7n as MemberId };

export function entry(
  index: number,
  term: number,
  text = `value ${index}`,
  kind: EntryKind = "command",
): Entry {
  return {
    index: index as LogIndex,
    term: term as Term,
    kind,
    data: new TextEncoder().encode(text),
  };
}

export function entries(from: number, to: number, term: number): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, i) => entry(from + i, term));
}

export function hardState(term: number, vote: bigint, commit: number): HardState {
  return { term: term as Term, vote: vote as MemberId, commit: commit as LogIndex };
}

export function meta(index: number, term: number): SnapshotMeta {
  return {
    index: index as LogIndex,
    term: term as Term,
    conf: {
      voters: [1n, 2n, 7n] as MemberId[],
      votersOutgoing: [],
      learners: [9n] as MemberId[],
      learnersNext: [],
      autoLeave: false,
    },
  };
}

/** A value of some KiB that no other number has. */
export function lastingValue(n: number): Uint8Array {
  const value = new Uint8Array(1500 + (n % 3000)).fill(n);
  writeU32(value, 0, n);
  return value;
}

/** Puts it where an engine keeps large values that are to stay. */
export function lastingRow(key: Uint8Array, n: number): BatchOperation {
  return { kind: "put", key, value: lastingValue(n), isApart: true };
}

/** What value-writer.ts does: every so many batches are synced, and few keys are written over. */
export const syncEvery = 25;

export function writtenKey(n: number): Uint8Array {
  return utf8(`key ${n % 60}`);
}
