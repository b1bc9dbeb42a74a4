// The file CURRENT. It names the format of the whole data directory, the state directory in use,
// and the snapshot that the state came from if another member sent it. The file is replaced as a
// whole, so after a crash it names the old state or the new one.
//
// It is read before anything else in the directory. A version refuses the formats that it does not
// know:
//   1  release 0.1, and 0.2 at feature level 0
//   2  the same at a higher level, which release 0.1 would not notice
//   3  the log may have segments of version 2, in reused files (wal/wal-codec.ts)
//   4  a record of the log may hold several entries (wal/wal-records.ts)
// A change of any format in the directory (log, records of the engine) that earlier versions cannot
// read must add a format here, still read the earlier ones, and be listed in
// docs/operations/upgrades.md.

import { join } from "node:path";
import { LaterVersionError } from "../base/index.ts";
import type { ConfState, LogIndex, MemberId, SnapshotMeta, Term } from "../base/index.ts";
import { readCheckedJson, writeCheckedJson } from "./checked-json.ts";

export const pointerName = "CURRENT";
const formats = [1, 2, 3, 4] as const;
type DataFormat = (typeof formats)[number];
/** A directory gets it when it is made or opened. Release 0.2 reads it too. */
export const currentFormat = 4;
const stateNamePattern = /^state-([1-9][0-9]{0,14})$/;

export interface StatePointer {
  readonly format: DataFormat;
  /** Number of the state directory. */
  readonly state: number;
  /** Set when the state was received: the log must know of it before it is used. */
  readonly installed: SnapshotMeta | undefined;
  /** Set while the directory is being made: what is there without a log may be cleared away. */
  readonly isFounding: boolean;
}

export function stateName(state: number): string {
  return `state-${state}`;
}

/** The number in the name of a state directory; undefined for any other name. */
export function stateNumber(name: string): number | undefined {
  const match = stateNamePattern.exec(name);
  return match?.[1] === undefined ? undefined : Number(match[1]);
}

/**
 * Undefined when there is no pointer. Throws CorruptionError when it cannot be read, and
 * LaterVersionError for a directory of a later format.
 */
export async function readPointer(directory: string): Promise<StatePointer | undefined> {
  const path = join(directory, pointerName);
  const fields = (await readCheckedJson(path)) as PointerFields | undefined;
  if (fields === undefined) {
    return undefined;
  }
  const format = formats.find((known) => known === fields.format);
  if (format === undefined) {
    throw new LaterVersionError(`data format ${fields.format} of ${directory}`);
  }
  return {
    format,
    state: fields.state,
    installed: fields.installed === null ? undefined : metaFrom(fields.installed),
    isFounding: fields.isFounding,
  };
}

export async function writePointer(directory: string, pointer: StatePointer): Promise<void> {
  const { format, state, installed, isFounding } = pointer;
  const fields: PointerFields = {
    format,
    state,
    installed: installed === undefined ? null : metaTo(installed),
    isFounding,
  };
  await writeCheckedJson(join(directory, pointerName), fields);
}

interface MetaFields {
  readonly index: number;
  readonly term: number;
  readonly voters: readonly string[];
  readonly votersOutgoing: readonly string[];
  readonly learners: readonly string[];
  readonly learnersNext: readonly string[];
  readonly autoLeave: boolean;
}

interface PointerFields {
  readonly format: number;
  readonly state: number;
  readonly installed: MetaFields | null;
  readonly isFounding: boolean;
}

function metaTo(meta: SnapshotMeta): MetaFields {
  const { conf } = meta;
  return {
    index: meta.index,
    term: meta.term,
    voters: conf.voters.map(String),
    votersOutgoing: conf.votersOutgoing.map(String),
    learners: conf.learners.map(String),
    learnersNext: conf.learnersNext.map(String),
    autoLeave: conf.autoLeave,
  };
}

function metaFrom(fields: MetaFields): SnapshotMeta {
  const conf: ConfState = {
    voters: fields.voters.map(idFrom),
    votersOutgoing: fields.votersOutgoing.map(idFrom),
    learners: fields.learners.map(idFrom),
    learnersNext: fields.learnersNext.map(idFrom),
    autoLeave: fields.autoLeave,
  };
  return { index: fields.index as LogIndex, term: fields.term as Term, conf };
}

function idFrom(text: string): MemberId {
  return BigInt(text) as MemberId;
}
