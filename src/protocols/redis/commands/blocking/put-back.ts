// Internal commands that put back elements whose reply no client has received. Each names a key,
// and all but POPRESERVE a reservation of it.

import { release03Level } from "../../../../base/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, latin1, parseCount, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { listCommands } from "../lists/lists.ts";
import { sortedSetCommands } from "../sorted-sets/sorted-sets.ts";

const additions = new Map(
  [...listCommands, ...sortedSetCommands]
    .filter(({ addedCount }) => addedCount !== undefined)
    .map((command) => [command.name, command]),
);

/**
 * Further arguments: the deadline that the key had, 0 for none, and the name and further arguments
 * of the command that adds the element. Answers whether it is back; null without a reservation.
 */
function putBack(context: CommandContext, args: Args): Reply {
  const { keySpace, database, databaseIndex, nowMs } = context;
  const [key, id, deadline, name] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
  const addition = additions.get(latin1(name));
  if (addition === undefined) {
    throw new ErrorReply(syntaxError);
  }
  // First, since this discards a key that has expired and is still stored.
  database.collection(key, addition.group === "list" ? "list" : "zset");
  if (!keySpace.reservationsOf(databaseIndex).has(parseCount(id))) {
    return null;
  }
  const deadlineMs = parseCount(deadline);
  const exists = database.has(key);
  // The deadline of an old element must not end elements that were added without one.
  if (deadlineMs !== 0 && (deadlineMs <= nowMs || (exists && database.deadlineOf(key) === 0))) {
    return 0;
  }
  addition.execute(context, [key, ...args.slice(4)]);
  if (!exists) {
    database.setDeadline(key, deadlineMs);
  }
  return 1;
}

// Without "denyoom": what was just taken may go back at the quota too.
const onKey = { traits: ["internal"], flags: ["write"], featureLevel: release03Level } as const;

export const returnCommands: readonly Command[] = defineCommands("generic", [
  {
    name: "popreserve",
    arity: 2,
    ...onKey,
    execute: ({ keySpace, databaseIndex }, [key]) =>
      keySpace.reserve(databaseIndex, key as Uint8Array),
  },
  { name: "popreturn", arity: -6, ...onKey, execute: putBack },
  {
    name: "poprelease",
    arity: 3,
    ...onKey,
    execute({ keySpace, databaseIndex }, [, id]) {
      keySpace.reservationsOf(databaseIndex).release(parseCount(id as Uint8Array));
      return "OK";
    },
  },
]);
