// The identity of the data directories on which this member and the others run.
//
// A data directory has a random id and counts its starts. Members tell each other both before
// anything else, and remember them durably before they count a vote or an acknowledgement
// (src/node/peers/introductions.ts decides). So a member whose disk was emptied or replaced by an
// older copy is recognised by every member that has met it before.
//
// The log stores the count as well, since it may be on another disk. If one of the two is replaced
// by an older copy, the member does not start.
//
// A copy of a directory has the same id and count, so a stopped member can be moved to another
// disk. If two copies are started, their counts may be the same, but the random nonce of each start
// differs. A directory keeps the nonces of its earlier starts too. So a member that has met one of
// them can tell whether this directory was started then, or another copy of it.

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { CorruptionError, adviceToRejoin, toLogIndex, toMemberId } from "../base/index.ts";
import type { LogIndex, MemberId } from "../base/index.ts";
import { readCheckedJson, writeCheckedJson } from "./checked-json.ts";

export const incarnationsName = "incarnations";
/** In the directory of the log. */
export const logStartName = "start";
/** Starts whose nonces are kept: whoever was away for longer cannot tell copies apart. */
const earlierStartsMax = 1_000;

/** One start of a member on its data directory. */
export interface Incarnation {
  readonly directoryId: bigint;
  /** Counts the starts on this directory, from 1. */
  readonly start: number;
  /** Random, new at each start. */
  readonly nonce: bigint;
}

/** The start that is under way, and what came before it. */
export interface OwnIncarnation extends Incarnation {
  /** The nonces of the starts right before this one, the latest last. */
  readonly earlierNonces: readonly bigint[];
}

/** What is remembered of another member. */
export interface PeerIncarnation extends Incarnation {
  /** Its log was known to reach this entry, durable and committed. */
  readonly logIndex: LogIndex;
}

export interface IncarnationRecord {
  readonly own: OwnIncarnation;
  /** How long a start on this directory may have promised to elect nobody (node/loop). */
  readonly promiseMs: number;
  readonly peers: ReadonlyMap<MemberId, PeerIncarnation>;
}

/** What is stored, and how it is replaced; a write has ended before the next one begins. */
export interface IncarnationStore {
  /** Undefined in a directory that was last used by release 0.1. */
  readonly record: IncarnationRecord | undefined;
  write(record: IncarnationRecord): Promise<void>;
  /** The start that the log was last opened for; undefined likewise. */
  readonly logStart: number | undefined;
  writeLogStart(start: number): Promise<void>;
}

export class Incarnations {
  readonly own: OwnIncarnation;
  readonly #peers: Map<MemberId, PeerIncarnation>;
  /** As it is durable, and as the next write has it. */
  #promiseMs: number;
  #nextPromiseMs: number;
  readonly #store: IncarnationStore;
  /** Ends when everything remembered so far is durable. */
  #written: Promise<void>;
  /** A write waits for the one under way, and takes along what is remembered until it begins. */
  #isWaiting = false;

  private constructor({ own, promiseMs, peers }: IncarnationRecord, store: IncarnationStore) {
    this.own = own;
    this.#promiseMs = promiseMs;
    this.#nextPromiseMs = promiseMs;
    this.#peers = new Map(peers);
    this.#store = store;
    this.#written = Promise.resolve();
  }

  /**
   * Begins the next start, or the first one of a directory that has no record yet; resolves when
   * that is durable. Throws CorruptionError when the log and the rest are not of the same age.
   */
  static async begin(store: IncarnationStore, random64: () => bigint): Promise<Incarnations> {
    const { own, promiseMs = 0, peers = new Map() } = store.record ?? {};
    const last = own?.start ?? 0;
    const logged = store.logStart ?? 0;
    // The log is told first, and a crash may come between; then nobody has heard of that start.
    if (logged !== last && logged !== last + 1) {
      const age = logged < last ? "older" : "newer";
      throw new CorruptionError(
        `the log is ${age} than the rest of the data directory (it knows start ${logged}, the ` +
          `rest start ${last}): one of them was replaced by an older copy. ${adviceToRejoin}`,
      );
    }
    const start = last + 1;
    const directoryId = own?.directoryId ?? random64();
    const earlierNonces =
      own === undefined ? [] : [...own.earlierNonces, own.nonce].slice(-earlierStartsMax);
    const nonce = random64();
    const record = { own: { directoryId, start, nonce, earlierNonces }, promiseMs, peers };
    await store.writeLogStart(start);
    await store.write(record);
    return new Incarnations(record, store);
  }

  /** The longest time for which this member may have promised to elect nobody, as it is durable. */
  get promiseMs(): number {
    return this.#promiseMs;
  }

  /** Resolves when `promiseMs` is durable in the place of what was there. */
  async promise(promiseMs: number): Promise<void> {
    this.#nextPromiseMs = promiseMs;
    await this.#write();
    this.#promiseMs = promiseMs;
  }

  peer(id: MemberId): PeerIncarnation | undefined {
    return this.#peers.get(id);
  }

  /** Drops what is known of members that are gone for good. Durable with the next write. */
  forget(isGone: (id: MemberId) => boolean): void {
    for (const id of this.#peers.keys()) {
      if (isGone(id)) {
        this.#peers.delete(id);
      }
    }
  }

  /** Resolves when `incarnation`, and whatever was remembered before, is durable. */
  remember(id: MemberId, incarnation: PeerIncarnation): Promise<void> {
    const known = this.#peers.get(id);
    if (known !== undefined && isSame(known, incarnation)) {
      return this.#written;
    }
    this.#peers.set(id, incarnation);
    return this.#write();
  }

  #write(): Promise<void> {
    if (!this.#isWaiting) {
      this.#isWaiting = true;
      this.#written = this.#written.then(() => {
        this.#isWaiting = false;
        const peers = new Map(this.#peers);
        return this.#store.write({ own: this.own, promiseMs: this.#nextPromiseMs, peers });
      });
    }
    return this.#written;
  }
}

function isSame(a: PeerIncarnation, b: PeerIncarnation): boolean {
  return (
    a.directoryId === b.directoryId &&
    a.start === b.start &&
    a.nonce === b.nonce &&
    a.logIndex === b.logIndex
  );
}

interface IncarnationFields {
  readonly directoryId: string;
  readonly start: number;
  readonly nonce: string;
}

interface OwnFields extends IncarnationFields {
  /** Missing in what older members wrote. */
  readonly earlierNonces?: readonly string[];
}

interface LogStartFields {
  readonly start: number;
}

interface RecordFields {
  readonly own: OwnFields;
  /** Missing in place of 0. */
  readonly promiseMs?: number | undefined;
  readonly peers: Readonly<Record<string, IncarnationFields & { readonly logIndex: number }>>;
}

/** The next start of the data directory at `path`, whose log is in `logDirectory`. */
export async function beginIncarnation(path: string, logDirectory: string): Promise<Incarnations> {
  const place = join(path, incarnationsName);
  const logStartPath = join(logDirectory, logStartName);
  const logFields = (await readCheckedJson(logStartPath)) as LogStartFields | undefined;
  const store: IncarnationStore = {
    record: recordFrom((await readCheckedJson(place)) as RecordFields | undefined),
    write: (record) => writeCheckedJson(place, fieldsOfRecord(record)),
    logStart: logFields?.start,
    writeLogStart: (start) => writeCheckedJson(logStartPath, { start } satisfies LogStartFields),
  };
  return Incarnations.begin(store, () => randomBytes(8).readBigUInt64BE());
}

function recordFrom(fields: RecordFields | undefined): IncarnationRecord | undefined {
  if (fields === undefined) {
    return undefined;
  }
  const peers = Object.entries(fields.peers).map(([id, peer]): [MemberId, PeerIncarnation] => [
    toMemberId(BigInt(id)),
    { ...incarnationFrom(peer), logIndex: toLogIndex(peer.logIndex) },
  ]);
  const { own, promiseMs = 0 } = fields;
  const earlierNonces = (own.earlierNonces ?? []).map(BigInt);
  return { own: { ...incarnationFrom(own), earlierNonces }, promiseMs, peers: new Map(peers) };
}

function fieldsOfRecord({ own, promiseMs, peers }: IncarnationRecord): RecordFields {
  const rows = [...peers].map(([id, peer]): [string, RecordFields["peers"][string]] => [
    String(id),
    { ...fieldsOf(peer), logIndex: peer.logIndex },
  ]);
  const earlierNonces = own.earlierNonces.map(String);
  return {
    own: { ...fieldsOf(own), earlierNonces },
    promiseMs: promiseMs === 0 ? undefined : promiseMs,
    peers: Object.fromEntries(rows),
  };
}

function fieldsOf({ directoryId, start, nonce }: Incarnation): IncarnationFields {
  return { directoryId: String(directoryId), start, nonce: String(nonce) };
}

function incarnationFrom({ directoryId, start, nonce }: IncarnationFields): Incarnation {
  return { directoryId: BigInt(directoryId), start, nonce: BigInt(nonce) };
}
