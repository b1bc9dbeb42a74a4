// Values that are larger than a command may be: RESTORE creates one with its first part, and other
// commands add the rest.
//
// That happens under another name, which the key gets in the end. So a key is there whole or not at
// all, and an old value stays until then. What an import leaves behind that was killed expires.

import { randomBytes } from "node:crypto";
import type { RdbValue } from "../../redis/rdb/saved-file.ts";
import { CommandError, exitCodes } from "../command-line/failure.ts";
import type { RedisConnection } from "./redis-connection.ts";
import { RedisRefusal, type RedisReply } from "./redis-replies.ts";

type Command = (string | Uint8Array)[];

/** Far below what members take, unless --max-request-bytes is very small. */
const partBytesMax = 64 * 1024;
/** Each part of a string costs a copy of all before it. */
const stringPartsMax = 64;
const elementOverheadBytes = 16;
const dumpVersion = 12;
/** How long a value may take to be written. */
const unfinishedMsMax = 24 * 3_600_000;

export interface LargeValue {
  readonly key: Uint8Array;
  /** Milliseconds since 1970; 0 for none. */
  readonly deadlineMs: number;
  /** As DUMP gives it. */
  readonly dumped: Uint8Array;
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
  // It begins with the key, so that the same rights are enough as a rule.
  const name = Buffer.concat([key, Buffer.from(`:import:${randomBytes(8).toString("hex")}`)]);
  const value = await splitDump(name, dumped);
  if (value === undefined) {
    return "ERR Bad data format";
  }
  const expiry = String(Date.now() + unfinishedMsMax);
  let refusal = refusalOf([await target.run(["RESTORE", name, expiry, value.first, "ABSTTL"])]);
  if (refusal !== undefined) {
    return refusal;
  }
  for (const commands of value.rest) {
    refusal = interruption.aborted ? "interrupted" : refusalOf(await target.runAll(commands));
    if (refusal !== undefined) {
      break;
    }
  }
  refusal ??= await rename(target, name, { key, deadlineMs }, skipsExisting);
  if (refusal !== undefined) {
    await target.run(["UNLINK", name]);
    if (interruption.aborted) {
      throw new CommandError(exitCodes.interrupted, "interrupted");
    }
  }
  return refusal;
}

/** Gives the key what was written under `name`, if that is whole. Resolves with the refusal. */
async function rename(
  target: RedisConnection,
  name: Uint8Array,
  { key, deadlineMs }: Omit<LargeValue, "dumped">,
  skipsExisting: boolean,
): Promise<string | undefined> {
  // Parts that come after an eviction make the key anew, and then it has no deadline.
  const leftMs = await target.run(["PTTL", name]);
  if (typeof leftMs !== "number" || leftMs < 0) {
    return refusalOf([leftMs]) ?? "it was evicted or deleted while it was written";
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

interface Parts {
  /** For RESTORE. */
  readonly first: Uint8Array;
  /** In this order; those that stand together are sent together. */
  readonly rest: Iterable<readonly Command[]>;
}

/** Undefined for a value that cannot be read. */
async function splitDump(key: Uint8Array, dumped: Uint8Array): Promise<Parts | undefined> {
  const { ByteReader, dumpOf, RdbFormatError, rdbValueBytes, readRdbValue } = await import(
    "../../redis/rdb/saved-file.ts"
  );
  let value: RdbValue;
  try {
    value = readRdbValue(new ByteReader(dumped));
  } catch (error) {
    if (error instanceof RdbFormatError) {
      return undefined;
    }
    throw error;
  }
  const { first, rest } = splitValue(key, value);
  return { first: dumpOf(rdbValueBytes(first), dumpVersion), rest };
}

interface Split {
  readonly first: RdbValue;
  readonly rest: Iterable<readonly Command[]>;
}

function splitValue(key: Uint8Array, value: RdbValue): Split {
  switch (value.type) {
    case "string": {
      const bytes = Math.max(partBytesMax, Math.ceil(value.text.length / stringPartsMax));
      const first = { ...value, text: value.text.subarray(0, bytes) };
      return { first, rest: appends(key, value.text, bytes) };
    }
    case "stream":
      return splitStream(key, value);
    case "hash": {
      // The fields with deadlines go first, since HSET cannot set those. One more keeps the key
      // from expiring with them.
      const fields = value.fields.toSorted((a, b) => b.deadlineMs - a.deadlineMs);
      const count = 1 + fields.filter(({ deadlineMs }) => deadlineMs !== 0).length;
      const rest = fields.slice(count).map(({ field, value: text }) => [field, text]);
      const first = { ...value, fields: fields.slice(0, count) };
      return { first, rest: additions(["HSET", key], rest) };
    }
    case "zset": {
      const [, ...others] = value.members;
      const rest = others.map(({ member, score }) => [scoreText(score), member]);
      const first = { ...value, members: value.members.slice(0, 1) };
      return { first, rest: additions(["ZADD", key], rest) };
    }
    default: {
      const rest = value.elements.slice(1).map((element) => [element]);
      const first = { ...value, elements: value.elements.slice(0, 1) };
      return { first, rest: additions([value.type === "list" ? "RPUSH" : "SADD", key], rest) };
    }
  }
}

function scoreText(score: number): Uint8Array {
  const text = Number.isFinite(score) ? String(score) : score > 0 ? "inf" : "-inf";
  return Buffer.from(Object.is(score, -0) ? "-0" : text);
}

function* appends(
  key: Uint8Array,
  text: Uint8Array,
  partBytes: number,
): Generator<Command[], void> {
  for (let at = partBytes; at < text.length; at += partBytes) {
    yield [["APPEND", key, text.subarray(at, at + partBytes)]];
  }
}

/** The groups come first, then the entries behind the first one, then what the stream remembers. */
function splitStream(key: Uint8Array, stream: RdbValue & { type: "stream" }): Split {
  const { entries, state } = stream;
  const [head, ...others] = entries;
  const first = {
    ...stream,
    entries: entries.slice(0, 1),
    state: { lastId: head?.id ?? 0n, maxDeletedId: 0n, added: 1 },
  };
  const commands = others.map(({ id, fields }) => ["XADD", key, idText(id), ...fields]);
  const memory = [
    ["XSETID", key, idText(state.lastId)],
    ["ENTRIESADDED", String(state.added), "MAXDELETEDID", idText(state.maxDeletedId)],
  ].flat();
  return { first, rest: together([...commands, memory]) };
}

function idText(id: bigint): string {
  return `${id >> 64n}-${BigInt.asUintN(64, id)}`;
}

function* together(commands: readonly Command[]): Generator<Command[], void> {
  let some: Command[] = [];
  let bytes = 0;
  for (const command of commands) {
    const size = sizeOf(command);
    if (some.length > 0 && bytes + size > partBytesMax) {
      yield some;
      some = [];
      bytes = 0;
    }
    some.push(command);
    bytes += size;
  }
  yield some;
}

/** Each a command that adds as many elements as fit. */
function* additions(
  head: Command,
  elements: readonly (readonly Uint8Array[])[],
): Generator<Command[], void> {
  let command = [...head];
  let bytes = 0;
  for (const words of elements) {
    const size = sizeOf(words);
    if (bytes > 0 && bytes + size > partBytesMax) {
      yield [command];
      command = [...head];
      bytes = 0;
    }
    command.push(...words);
    bytes += size;
  }
  if (bytes > 0) {
    yield [command];
  }
}

function sizeOf(words: readonly (string | Uint8Array)[]): number {
  return words.reduce((sum, word) => sum + word.length + elementOverheadBytes, 0);
}
