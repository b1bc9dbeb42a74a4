// Imports values that exceed the size of a command: RESTORE creates the first part, and other
// commands add the rest.
//
// The value is built under a staging key and renamed at the end. So the import of a key is atomic,
// and an old value stays until then. The staging key of a killed import expires.

import { randomBytes } from "node:crypto";
import type * as SavedFile from "../../../protocols/redis/rdb/saved-file.ts";
import type { RdbValue } from "../../../protocols/redis/rdb/saved-file.ts";
import { failIfInterrupted } from "../../command-line/failure.ts";
import type { RedisConnection } from "./redis-connection.ts";
import { RedisRefusal, type RedisReply } from "./redis-replies.ts";
import type { ValueParts } from "./redis-value-parts.ts";

/** A RESTORE blocks all other writes: for this many elements, a tenth of a second. */
const wholeElementsMax = 20_000;
/** Members close the connection for a request of 64 MiB. */
const wholeBytesMax = 32 * 1024 * 1024;
/** A dump up to this size is sent without being parsed. */
export const unreadBytesMax: number = 32 * 1024;
const dumpVersion = 12;
/** The time to live of a staging key. */
const unfinishedMsMax = 24 * 3_600_000;

const vanished = "it was evicted or deleted while it was written";

export interface LargeValue {
  readonly key: Uint8Array;
  /** Milliseconds since 1970; 0 for none. */
  readonly deadlineMs: number;
  /** As DUMP gives it. */
  readonly dumped: Uint8Array;
}

/** Whether it should not even be tried as a whole. */
export async function needsParts(dumped: Uint8Array): Promise<boolean> {
  if (dumped.length > wholeBytesMax) {
    return true;
  }
  const value = await readDump(dumped);
  const { elementCountOf } = await import("./redis-value-parts.ts");
  // It may have been compressed.
  const isLong = value?.type === "string" && value.text.length > wholeBytesMax;
  return isLong || (value !== undefined && elementCountOf(value) > wholeElementsMax);
}

/**
 * Resolves with the refusal that concerns this key ("BUSYKEY" for one that exists and is to stay),
 * or undefined when it is written. Rejects with CommandError when `interruption` is aborted.
 */
export async function writeInParts(
  target: RedisConnection,
  { key, deadlineMs, dumped }: LargeValue,
  skipsExisting: boolean,
  interruption: AbortSignal,
): Promise<string | undefined> {
  if (skipsExisting && (await target.run(["EXISTS", key])) === 1) {
    return "BUSYKEY";
  }
  const name = stagingKeyOf(key);
  const parts = await partsOf(name, dumped);
  if (parts === undefined) {
    return "ERR Bad data format";
  }
  const { value, first } = parts;
  const expiry = String(Date.now() + unfinishedMsMax);
  let refusal = refusalOf([await target.run(["RESTORE", name, expiry, first, "ABSTTL"])]);
  if (refusal !== undefined) {
    return refusal;
  }
  for (const commands of parts.rest) {
    refusal = interruption.aborted ? "interrupted" : refusalOf(await target.runAll(commands));
    if (refusal !== undefined) {
      break;
    }
  }
  refusal ??= await rename(target, name, { key, deadlineMs }, skipsExisting);
  if (refusal === vanished && hasExpiredWhole(value)) {
    return undefined;
  }
  if (refusal !== undefined) {
    await target.run(["UNLINK", name]);
    failIfInterrupted(interruption);
  }
  return refusal;
}

/** It begins with the key, so that the same ACL patterns usually match. */
export function stagingKeyOf(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, Buffer.from(`:import:${randomBytes(8).toString("hex")}`)]);
}

interface Parts extends Pick<ValueParts, "rest"> {
  readonly value: RdbValue;
  /** For RESTORE. */
  readonly first: Uint8Array;
}

/** Undefined for a value that cannot be read. */
export async function partsOf(name: Uint8Array, dumped: Uint8Array): Promise<Parts | undefined> {
  const value = await readDump(dumped);
  if (value === undefined) {
    return undefined;
  }
  const { dumpOf, rdbValueBytes } = await loadFormat();
  const { splitValue } = await import("./redis-value-parts.ts");
  const { first, rest } = splitValue(name, value);
  return { value, first: dumpOf(rdbValueBytes(first), dumpVersion), rest };
}

/** Renames the staging key `name`, if it is complete. Resolves with the error, if any. */
async function rename(
  target: RedisConnection,
  name: Uint8Array,
  { key, deadlineMs }: Omit<LargeValue, "dumped">,
  skipsExisting: boolean,
): Promise<string | undefined> {
  // After an eviction, later parts recreate the key without an expiry.
  const leftMs = await target.run(["PTTL", name]);
  if (typeof leftMs !== "number" || leftMs < 0) {
    return refusalOf([leftMs]) ?? vanished;
  }
  const replies = await target.runAll([
    ["MULTI"],
    deadlineMs === 0 ? ["PERSIST", name] : ["PEXPIREAT", name, String(deadlineMs)],
    [skipsExisting ? "RENAMENX" : "RENAME", name, key],
    ["EXEC"],
  ]);
  const last = replies.at(-1);
  const results = Array.isArray(last) ? last : [];
  const refusal = refusalOf([...replies, ...results]);
  const hasExpired = results[0] === 1 && refusal === "ERR no such key";
  return hasExpired ? undefined : (refusal ?? (results[1] === 0 ? "BUSYKEY" : undefined));
}

function refusalOf(replies: readonly RedisReply[]): string | undefined {
  return replies.find((reply) => reply instanceof RedisRefusal)?.text;
}

/** Whether it is a hash of which no field is left. */
function hasExpiredWhole(value: RdbValue): boolean {
  const nowMs = Date.now();
  for (const { deadlineMs } of value.type === "hash" ? value.fields : []) {
    if (deadlineMs === 0 || deadlineMs > nowMs) {
      return false;
    }
  }
  return value.type === "hash";
}

/** Undefined for a value that cannot be read. */
export async function readDump(dumped: Uint8Array): Promise<RdbValue | undefined> {
  const { RdbReader, RdbFormatError, readRdbValue, versionOfDump } = await loadFormat();
  try {
    return readRdbValue(new RdbReader(dumped), versionOfDump(dumped));
  } catch (error) {
    if (error instanceof RdbFormatError) {
      return undefined;
    }
    throw error;
  }
}

/** The reason for such a value, or for one that the members cannot read. */
export async function unreadable(dumped: Uint8Array): Promise<string> {
  if ((await readDump(dumped)) !== undefined) {
    return "its value needs a later version of Quorate on all members";
  }
  const values = (await loadFormat()).unreadableValues(dumped);
  return values === undefined ? "its value cannot be read" : `${values} cannot be imported`;
}

let format: Promise<typeof SavedFile> | undefined;

/** Loaded lazily, so that other commands start faster. */
function loadFormat(): Promise<typeof SavedFile> {
  format ??= import("../../../protocols/redis/rdb/saved-file.ts");
  return format;
}
