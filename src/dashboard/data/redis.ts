// The dashboard's endpoints for Redis keys and values.

import type { Caller } from "../../base/index.ts";
import type { RedisKeys, RedisValue } from "./replies.ts";
import { type PageRequest, toBase64 } from "./request.ts";

interface Described {
  readonly type: string;
  readonly expiresInMs: number | undefined;
}

/** What src/protocols/redis tells; the composition root brings them together. */
export interface RedisData {
  readonly waitingCommands: ReadonlySet<string>;
  databases(caller: Caller): Promise<readonly number[]>;
  keys(
    caller: Caller,
    databaseIndex: number,
    pattern: string,
    after: string,
  ): Promise<{
    readonly keys: readonly (Described & { readonly name: Uint8Array })[];
    readonly next: string | undefined;
  }>;
  value(
    caller: Caller,
    databaseIndex: number,
    key: Uint8Array,
    after: string,
  ): Promise<
    | (Described & {
        readonly size: number;
        readonly rows: readonly (readonly Uint8Array[])[];
        readonly next: string | undefined;
      })
    | undefined
  >;
}

const databaseIndexMax = 15;

export async function redisKeys(
  redis: RedisData,
  request: PageRequest,
  caller: Caller,
): Promise<RedisKeys> {
  const databaseIndex = request.count("database", databaseIndexMax);
  // Validated first: a read that was already started would reject unhandled.
  const [pattern, after] = [request.text("pattern"), request.text("after")];
  const [databases, { keys, next }] = await Promise.all([
    redis.databases(caller),
    redis.keys(caller, databaseIndex, pattern, after),
  ]);
  return { databases, next, keys: keys.map((key) => ({ ...key, name: toBase64(key.name) })) };
}

/** An empty object for no such key. */
export async function redisValue(
  redis: RedisData,
  request: PageRequest,
  caller: Caller,
): Promise<RedisValue | Record<string, never>> {
  const databaseIndex = request.count("database", databaseIndexMax);
  const key = request.bytes("key");
  const value = await redis.value(caller, databaseIndex, key, request.text("after"));
  return value === undefined ? {} : { ...value, rows: value.rows.map((row) => row.map(toBase64)) };
}
