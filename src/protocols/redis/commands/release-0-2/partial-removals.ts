// The commands by which a member of release 0.2 takes a large removal in several entries. Nothing
// else proposes them.

import { type Consumer, ListElements, type StreamGroup } from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Args, parseCount } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommand, defineCommands } from "../command.ts";
import { insertElement, removeElements } from "../lists/search.ts";
import { removalCommand } from "../sorted-sets/by-range.ts";
import { streamOf } from "../streams/access.ts";

function lremsome(context: CommandContext, args: Args): Reply {
  const [key, matches, value, cursor] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
  const count = parseCount(matches);
  const limit = Math.max(1, parseCount(args[4] as Uint8Array));
  const list = new ListElements(context.database.collection(key, "list"));
  const wanted = {
    value,
    matchesMax: Math.abs(count) || Number.MAX_SAFE_INTEGER,
    isReverse: count < 0,
    limit,
  };
  const { positions, next } = list.positionsBehind(cursor, wanted);
  const nextCursor = next?.slice() ?? null;
  return [removeElements(context, key, list, positions), nextCursor];
}

function linsertnear(context: CommandContext, args: Args): Reply {
  const limit = Math.max(1, parseCount(args[5] as Uint8Array));
  let cursor: Uint8Array | undefined;
  const size = insertElement(context, args, (list, value) => {
    const wanted = { value, matchesMax: 1, isReverse: false, limit };
    const { positions, next } = list.positionsBehind(args[4] as Uint8Array, wanted);
    cursor = positions.length === 0 ? next?.slice() : undefined;
    return positions[0];
  });
  return cursor ?? size;
}

const listCommands = defineCommands("list", [
  // LREM with a cursor and a limit on the elements that it compares. It answers the next cursor.
  { name: "lremsome", arity: 6, flags: ["write"], traits: ["internal"], execute: lremsome },
  // The same for LINSERT. Its reply is the next cursor while the search must go on.
  {
    name: "linsertnear",
    arity: 7,
    flags: ["write", "denyoom"],
    traits: ["internal"],
    execute: linsertnear,
  },
]);

/** With a limit as its last argument. */
const scoreCommand = defineCommand("sortedset", {
  ...removalCommand("zremrangebyscore", "score"),
  name: "zremsomebyscore",
  arity: 5,
  traits: ["internal"],
});

function acknowledgeSome(group: StreamGroup, { number }: Consumer, limit: number): number {
  let count = 0;
  for (const { id } of group.walkPending(0n, number)) {
    if (count >= limit) {
      break;
    }
    group.acknowledge(id);
    count++;
  }
  return count;
}

/** Each answers how much it has removed: its limit, unless it is done. */
const groupCommands = defineCommands("stream", [
  // Pending entries of one consumer. XACK by ids would also drop what others have just claimed.
  {
    name: "xacksome",
    arity: 5,
    flags: ["write"],
    traits: ["internal"],
    execute({ database }, args) {
      const [key, name, owner, limit] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
      const group = streamOf(database, key).groups.get(name);
      const consumer = group?.consumer(owner);
      return group && consumer ? acknowledgeSome(group, consumer, parseCount(limit)) : 0;
    },
  },
  // Consumers of a group and their pending entries, which share the limit.
  {
    name: "xdelconsumers",
    arity: 4,
    flags: ["write"],
    traits: ["internal"],
    execute({ database }, args) {
      const [key, name, most] = args as [Uint8Array, Uint8Array, Uint8Array];
      const limit = parseCount(most);
      const group = streamOf(database, key).groups.get(name);
      if (group === undefined || limit <= 0) {
        return 0;
      }
      let count = 0;
      for (const consumer of group.consumers(limit)) {
        count += acknowledgeSome(group, consumer, limit - count);
        if (count === limit) {
          break;
        }
        group.removeConsumer(consumer);
        count++;
      }
      return count;
    },
  },
]);

export const partialRemovals: readonly Command[] = [
  ...listCommands,
  scoreCommand,
  ...groupCommands,
];
