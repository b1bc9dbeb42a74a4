// Commands and events that bring elements somebody may wait for.

import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import type { DataCommand } from "../executor/contract.ts";

export interface Supply {
  readonly databaseIndex: number;
  readonly key: Uint8Array;
  readonly type: "list" | "stream" | "zset";
  /** About so many elements, if the command succeeds. */
  readonly count: number;
}

/** Undefined for a command that brings nothing, or seldom. */
export function supplyOf({ databaseIndex, name, args }: DataCommand): Supply | undefined {
  const command = loggedCommands.get(name) as Command;
  const { supplies, group } = command;
  if (supplies === undefined) {
    return undefined;
  }
  const type = group === "list" || group === "stream" ? group : "zset";
  return {
    databaseIndex,
    key: args[command.keyPositions[1] - 1] as Uint8Array,
    type,
    count: supplies(args),
  };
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
