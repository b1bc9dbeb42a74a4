// Commands and events that bring elements somebody may wait for.

import type { DataCommand } from "../executor/contract.ts";

export interface Supply {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  readonly type: "list" | "stream" | "zset";
  /** About so many elements, if the command succeeds. */
  readonly count: number;
}

/** The type that the key gets, and the place of the key among the arguments. */
const keysOf = new Map<string, readonly [type: "list" | "stream" | "zset", at: number]>([
  ["lpush", ["list", 0]],
  ["rpush", ["list", 0]],
  ["lmove", ["list", 1]],
  ["rpoplpush", ["list", 1]],
  ["blmove", ["list", 1]],
  ["brpoplpush", ["list", 1]],
  ["lmovem", ["list", 1]],
  ["blmovem", ["list", 1]],
  ["zmove", ["zset", 1]],
  ["bzmove", ["zset", 1]],
  ["zmovemember", ["zset", 1]],
  ["zadd", ["zset", 0]],
  ["zincrby", ["zset", 0]],
  ["xadd", ["stream", 0]],
]);

/** Of commands that bring several. */
const wordsOfElements = new Map([
  ["lpush", 1],
  ["rpush", 1],
  ["zadd", 2],
]);

/** Undefined for a command that brings nothing, or seldom. */
export function supplyOf({ databaseIndex, name, args }: DataCommand): Supply | undefined {
  const found = keysOf.get(name);
  if (found === undefined) {
    return undefined;
  }
  const [type, at] = found;
  const wordsEach = wordsOfElements.get(name);
  const count = wordsEach === undefined ? 1 : Math.floor((args.length - 1) / wordsEach);
  return { databaseIndex, key: args[at] as Uint8Array, type, count };
}

/** Events that take a key away, which only readers of a consumer group must hear of. */
export const departures: ReadonlySet<string> = new Set([
  "del",
  "expired",
  "move_from",
  "rename_from",
]);

/** Events that bring nothing that anybody could wait for. */
export const vain: ReadonlySet<string> = new Set([
  "expire",
  "hexpired",
  "lpop",
  "new",
  "lrem",
  "ltrim",
  "persist",
  "rpop",
  "xdel",
  "xgroup-createconsumer",
  "xgroup-delconsumer",
  "xtrim",
  "zpopmax",
  "zpopmin",
  "zrem",
  "zremrangebylex",
  "zremrangebyrank",
  "zremrangebyscore",
]);
