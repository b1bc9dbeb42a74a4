// The semantics of Memcached's commands. Every member executes them on the same state, and all keys
// are strings of one database (`commonDatabase`).

import { emptyBytes, fromUtf8, utf8 } from "../../../base/index.ts";
import {
  type Cas,
  casOf,
  commonDatabase,
  type Database,
  type KeySpace,
  noMetadata,
} from "../../../state/keyspace/index.ts";
import { type MemcachedCommand, MemcachedCommandAction } from "../../../wire/index.ts";
import { comparedCas } from "./cas.ts";
import { deadlineOf, secondsLeft } from "./expiry.ts";
import { Item, type Result } from "./result.ts";

const { GET, SET, ADD, REPLACE, APPEND, PREPEND, INCREMENT, DECREMENT, DELETE, FLUSH } =
  MemcachedCommandAction;

/**
 * Of a key and its value together, as in Memcached unless it is told otherwise.
 * @limit memcached: Size of an item, with its key. `SERVER_ERROR`; a `set` deletes the old value.
 */
export const itemBytesMax: number = 1024 * 1024;
/** What Memcached adds to them. */
export const itemOverheadBytes = 64;
/** Counters are read from so much of a value. */
const counterBytesMax = 1_000;
const counter = /^[ \t-\r]*(?:\+?(\d+)|-0+)(?=[ \t-\r]|$)/;

export function fitsItem(keyBytes: number, valueBytes: number): boolean {
  return keyBytes + valueBytes + itemOverheadBytes <= itemBytesMax;
}

/** Whether a read can execute it; what `needsWrite` of its result may still speak against it. */
export function isRead(command: MemcachedCommand): boolean {
  return command.action === GET && !command.changesExpiry;
}

/** Whether a read must be executed again as a write, since it is to change something. */
export function needsWrite(command: MemcachedCommand, result: Result): boolean {
  return result instanceof Item ? result.isWon : command.creates;
}

/** A GET that changes nothing yet. */
export function read(
  keySpace: KeySpace,
  command: MemcachedCommand,
  nowMs: number,
  casOffset: number,
): Result {
  const database = keySpace.database(commonDatabase);
  const { key, returnsCas, renews, renewedBelowSeconds } = command;
  const value = database.string(key);
  if (value === undefined) {
    return "notFound";
  }
  const { flags, isStale, isClaimed } = database.metadataOf(key);
  const deadlineMs = database.deadlineOf(key);
  const isEnding =
    renewedBelowSeconds > 0 &&
    deadlineMs !== 0 &&
    deadlineMs < deadlineOf(keySpace, renewedBelowSeconds, nowMs);
  return new Item(
    value,
    flags,
    returnsCas ? casOfItem(database, key, casOffset) : 0,
    secondsLeft(deadlineMs, nowMs),
    isStale,
    isClaimed,
    renews && !isClaimed && (isStale || isEnding),
  );
}

/** `flushedBy` is the user whom the trash names. Without one, as in release 0.2, there is none. */
export function execute(
  keySpace: KeySpace,
  command: MemcachedCommand,
  nowMs: number,
  casOffset: number,
  flushedBy?: string,
): Result {
  const { action } = command;
  if (action === FLUSH) {
    return flush(keySpace, command, nowMs, flushedBy);
  }
  if (action === GET) {
    return fetch(keySpace, command, nowMs, casOffset);
  }
  return new Change(keySpace, command, nowMs, casOffset).run();
}

function flush(
  keySpace: KeySpace,
  { expirySeconds }: MemcachedCommand,
  nowMs: number,
  user: string | undefined,
): Result {
  const deletion = user === undefined ? undefined : { command: "flush_all", user, clockMs: nowMs };
  const atMs = deadlineOf(keySpace, expirySeconds, nowMs);
  if (atMs > nowMs) {
    keySpace.clearLater(commonDatabase, atMs, deletion);
  } else {
    keySpace.clear([commonDatabase], deletion);
  }
  return "done";
}

/** A GET that may touch the key, make it, or tell its client to renew it. */
function fetch(
  keySpace: KeySpace,
  command: MemcachedCommand,
  nowMs: number,
  casOffset: number,
): Result {
  const { key, changesExpiry, expirySeconds, creates, createdExpirySeconds } = command;
  const database = keySpace.database(commonDatabase);
  if (!database.has(key)) {
    if (!creates) {
      return "notFound";
    }
    const deadlineMs = deadlineOf(keySpace, createdExpirySeconds, nowMs);
    const cas = casOf(command.chosenCas);
    database.setString(key, emptyBytes, deadlineMs);
    database.setMetadata(key, { ...noMetadata, cas, isClaimed: true });
    removeExpired(database, key, nowMs);
    return new Item(emptyBytes, 0, cas, secondsLeft(deadlineMs, nowMs), false, false, true);
  }
  const cas = casOfItem(database, key, casOffset);
  if (changesExpiry) {
    touch(database, key, cas, deadlineOf(keySpace, expirySeconds, nowMs));
  }
  const item = read(keySpace, command, nowMs, casOffset);
  if (item instanceof Item && item.isWon) {
    database.setMetadata(key, { ...database.metadataOf(key), cas, isClaimed: true });
  }
  removeExpired(database, key, nowMs);
  return item;
}

/**
 * One in the key's metadata is complete. A revision gets the offset, unless it is not known yet.
 */
function casOfItem(database: Database, key: Uint8Array, casOffset: number): Cas {
  const cas = database.casOf(key);
  return cas === 0 || database.metadataOf(key).cas !== 0 ? cas : Number(cas) + casOffset;
}

/** The key keeps its cas. */
function touch(database: Database, key: Uint8Array, cas: Cas, deadlineMs: number): void {
  database.setDeadline(key, deadlineMs);
  database.setMetadata(key, { ...database.metadataOf(key), cas });
}

/** What has a deadline in the past would be there for the rest of the transaction. */
function removeExpired(database: Database, key: Uint8Array, nowMs: number): void {
  const deadlineMs = database.deadlineOf(key);
  if (deadlineMs !== 0 && deadlineMs <= nowMs) {
    database.delete(key);
  }
}

/** One command on one key that changes more than its expiry. */
class Change {
  readonly #keySpace: KeySpace;
  readonly #database: Database;
  readonly #nowMs: number;
  readonly #casOffset: number;
  readonly #command: MemcachedCommand;
  /** Its value is read only where it is used: it may be on the disk. */
  readonly #exists: boolean;
  /** Of what is written; 0 for the revision. */
  readonly #newCas: Cas;

  constructor(keySpace: KeySpace, command: MemcachedCommand, nowMs: number, casOffset: number) {
    this.#database = keySpace.database(commonDatabase);
    this.#keySpace = keySpace;
    this.#nowMs = nowMs;
    this.#casOffset = casOffset;
    this.#command = command;
    this.#exists = this.#database.has(command.key);
    this.#newCas = casOf(command.chosenCas);
  }

  #deadlineOf(expirySeconds: number): number {
    return deadlineOf(this.#keySpace, expirySeconds, this.#nowMs);
  }

  run(): Result {
    const { action, comparesCas } = this.#command;
    switch (action) {
      case SET:
        return comparesCas ? this.#compareAndSet() : this.#store();
      case ADD:
        return this.#exists ? "notStored" : this.#store();
      case REPLACE:
        return this.#exists ? this.#store() : "notStored";
      case APPEND:
      case PREPEND:
        return this.#extend();
      case INCREMENT:
      case DECREMENT:
        return this.#count();
      default:
        return this.#remove();
    }
  }

  get #hasOtherCas(): boolean {
    const { key, comparesCas } = this.#command;
    return (
      comparesCas && casOfItem(this.#database, key, this.#casOffset) !== comparedCas(this.#command)
    );
  }

  #stored(value: Uint8Array): Result {
    const { key, returnsCas } = this.#command;
    const left = secondsLeft(this.#database.deadlineOf(key), this.#nowMs);
    return returnsCas ? new Item(value, 0, this.#newCas, left, false, false, false) : "done";
  }

  /** The expiry stays unless it is given. */
  #write(value: Uint8Array, flags: number, deadlineMs?: number, cas: Cas = this.#newCas): void {
    const { key } = this.#command;
    this.#database.setString(key, value, deadlineMs);
    if (flags !== 0 || cas !== 0) {
      this.#database.setMetadata(key, { ...noMetadata, flags, cas });
    }
  }

  #store(expirySeconds: number = this.#command.expirySeconds): Result {
    const { key, value, flags } = this.#command;
    this.#write(value, flags, this.#deadlineOf(expirySeconds));
    removeExpired(this.#database, key, this.#nowMs);
    return this.#stored(value);
  }

  #compareAndSet(): Result {
    const { key, value, flags, takesStale } = this.#command;
    if (!this.#exists) {
      return "notFound";
    }
    if (!this.#hasOtherCas) {
      return this.#store();
    }
    const database = this.#database;
    if (!takesStale || comparedCas(this.#command) > casOfItem(database, key, this.#casOffset)) {
      return "exists";
    }
    const { isClaimed } = database.metadataOf(key);
    database.setString(key, value);
    database.setMetadata(key, { flags, cas: this.#newCas, isStale: true, isClaimed });
    return this.#stored(value);
  }

  #extend(): Result {
    const { key, value: added, action, creates, createdExpirySeconds } = this.#command;
    const value = this.#database.string(key);
    if (value === undefined) {
      return creates ? this.#store(createdExpirySeconds) : "notStored";
    }
    if (this.#hasOtherCas) {
      return "exists";
    }
    const length = value.length + added.length;
    if (!fitsItem(key.length, length)) {
      return "notStored";
    }
    const joined = new Uint8Array(length);
    joined.set(value, action === APPEND ? 0 : added.length);
    joined.set(added, action === APPEND ? value.length : 0);
    this.#rewrite(joined);
    return this.#stored(joined);
  }

  /** Flags and expiry stay. */
  #rewrite(value: Uint8Array): void {
    this.#write(value, this.#database.metadataOf(this.#command.key).flags);
  }

  #count(): Result {
    const { key, action, delta, value: initial, changesExpiry, expirySeconds } = this.#command;
    const database = this.#database;
    const value = database.string(key);
    if (value === undefined) {
      return this.#createCounter(initial);
    }
    if (value.length === 0) {
      return "notNumeric";
    }
    if (this.#hasOtherCas) {
      return "exists";
    }
    const match = counter.exec(fromUtf8(value.subarray(0, counterBytesMax)));
    const current = match === null ? undefined : BigInt(match[1] ?? "0");
    if (current === undefined || current >= 1n << 64n) {
      return "notNumeric";
    }
    const lower = current > delta ? current - delta : 0n;
    const next = action === DECREMENT ? lower : BigInt.asUintN(64, current + delta);
    const text = utf8(next.toString());
    this.#rewrite(text);
    if (changesExpiry) {
      database.setDeadline(key, this.#deadlineOf(expirySeconds));
    }
    return this.#counted(text);
  }

  #createCounter(initial: Uint8Array): Result {
    const { creates, createdExpirySeconds } = this.#command;
    if (!creates) {
      return "notFound";
    }
    this.#write(initial, 0, this.#deadlineOf(createdExpirySeconds));
    return this.#counted(initial);
  }

  #counted(text: Uint8Array): Result {
    const { key } = this.#command;
    const left = secondsLeft(this.#database.deadlineOf(key), this.#nowMs);
    removeExpired(this.#database, key, this.#nowMs);
    return new Item(text, 0, this.#newCas, left, false, false, false);
  }

  /** DELETE or INVALIDATE. */
  #remove(): Result {
    const { key, action, empties, changesExpiry, expirySeconds } = this.#command;
    const database = this.#database;
    if (!this.#exists) {
      return "notFound";
    }
    if (this.#hasOtherCas) {
      return "exists";
    }
    if (action === DELETE && !empties) {
      database.delete(key);
      return "done";
    }
    if (empties) {
      const cas = this.#newCas === 0 ? casOfItem(database, key, this.#casOffset) : this.#newCas;
      this.#write(emptyBytes, this.#command.flags, this.#deadlineOf(expirySeconds), cas);
    }
    if (action !== DELETE) {
      const { flags } = database.metadataOf(key);
      database.setMetadata(key, { ...noMetadata, flags, cas: this.#newCas, isStale: true });
      if (changesExpiry) {
        database.setDeadline(key, this.#deadlineOf(expirySeconds));
      }
    }
    if (empties || changesExpiry) {
      removeExpired(database, key, this.#nowMs);
    }
    return "done";
  }
}
