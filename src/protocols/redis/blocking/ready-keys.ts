// Which commands and keyspace events may make a key ready for a blocked client.

import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import type { DataCommand } from "../executor/contract.ts";

export interface ReadyKey {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  readonly type: "list" | "stream" | "zset";
  /** The estimated number of elements that the command adds. */
  readonly count: number;
}

/** Undefined for a command that never or seldom adds elements. */
export function readyKeyOf({ databaseIndex, name, args }: DataCommand): ReadyKey | undefined {
  const command = loggedCommands.get(name) as Command;
  const { addedCount, group } = command;
  if (addedCount === undefined) {
    return undefined;
  }
  const type = group === "list" || group === "stream" ? group : "zset";
  return {
    databaseIndex,
    key: args[command.keyPositions[1] - 1] as Uint8Array,
    type,
    count: addedCount(args),
  };
}

/** Events that remove a key, which concern only blocked readers of a consumer group. */
export const keyRemovalEvents: ReadonlySet<string> = new Set([
  "del",
  "expired",
  "move_from",
  "rename_from",
]);

/** Events that add nothing that a client could wait for. */
export const irrelevantEvents: ReadonlySet<string> = new Set([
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
