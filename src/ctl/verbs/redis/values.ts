// The values of Redis' keys as text: a string or a JSON document as it is, other types as JSON.

import { utf8 } from "../../../base/index.ts";
import { isText, visible } from "../../output/visible.ts";
import type { Words } from "../../transfer/redis/redis-connection.ts";
import type { RedisDatabase } from "../../transfer/redis/redis-database.ts";
import type { RedisReply } from "../../transfer/redis/redis-replies.ts";

export const jsonType = "ReJSON-RL";

/** By type: the command that reads all of it, and whether its reply is a list of pairs. */
const readers: Readonly<Record<string, readonly [name: string, rest: Words, isMap?: true]>> = {
  string: ["GET", []],
  [jsonType]: ["JSON.GET", []],
  hash: ["HGETALL", [], true],
  list: ["LRANGE", ["0", "-1"]],
  set: ["SMEMBERS", []],
  zset: ["ZRANGE", ["0", "-1", "WITHSCORES"], true],
  stream: ["XRANGE", ["-", "+"]],
  "MBbloom--": ["BF.INFO", [], true],
};

export interface RedisValue {
  readonly key: Uint8Array;
  readonly type: string;
  readonly value: Uint8Array;
}

/** Those that exist. */
export async function readValues(
  database: RedisDatabase,
  keys: readonly Uint8Array[],
): Promise<RedisValue[]> {
  const types = (await database.runAll(keys.map((key) => ["TYPE", key]))) as string[];
  const found = keys.flatMap((key, at) => {
    const type = types[at] ?? "";
    const reader = readers[type];
    return reader === undefined ? [] : [{ key, type, reader }];
  });
  const replies = await database.runAll(
    found.map(({ key, reader: [name, rest] }) => [name, key, ...rest]),
  );
  return found.flatMap(({ key, type, reader: [, , isMap] }, at) => {
    const reply = replies[at] ?? null;
    const value = Array.isArray(reply) ? utf8(isMap ? objectOf(reply) : jsonOf(reply)) : reply;
    return value instanceof Uint8Array ? [{ key, type, value }] : [];
  });
}

function jsonOf(reply: RedisReply): string {
  if (Array.isArray(reply)) {
    return `[${reply.map(jsonOf).join(",")}]`;
  }
  const textOf = (bytes: Uint8Array): string =>
    isText(bytes) ? Buffer.from(bytes).toString() : visible(bytes);
  return JSON.stringify(reply instanceof Uint8Array ? textOf(reply) : reply);
}

function objectOf(items: readonly RedisReply[]): string {
  const members = items.flatMap((name, at) =>
    at % 2 === 0 ? `${jsonOf(name)}:${jsonOf(items[at + 1] ?? null)}` : [],
  );
  return `{${members.join(",")}}`;
}
