// Puts back what a command took for a client that had gone when the log had the command: somebody
// else shall get it. The member does so in its own name, since the client may have lost its rights.

import { equalBytes, system, utf8 } from "../../base/index.ts";
import { doubleBytes, latin1 } from "../commands/arguments.ts";
import { isLeftEnd } from "../commands/lists.ts";
import type { DataAccess, DataCommand } from "../data-access.ts";
import type { DoubleReply, Reply } from "../reply.ts";

type Scored = readonly [member: Uint8Array, score: DoubleReply];

/** Tries to move an element back while others change the list in which it is. */
const movesMax = 10;

const left = utf8("LEFT");
const right = utf8("RIGHT");

/** `popped` are the elements, the outermost first. */
function push(
  { databaseIndex }: DataCommand,
  key: Uint8Array,
  popped: readonly Uint8Array[],
  isLeft: boolean,
): DataCommand {
  return { databaseIndex, name: isLeft ? "lpush" : "rpush", args: [key, ...popped.toReversed()] };
}

/** Members that came back meanwhile keep their scores. */
function add(
  { databaseIndex }: DataCommand,
  key: Uint8Array,
  popped: readonly Scored[],
): DataCommand {
  const pairs = popped.flatMap(([member, { value }]) => [doubleBytes(value), member]);
  return { databaseIndex, name: "zadd", args: [key, utf8("NX"), ...pairs] };
}

/** Undefined for what takes nothing away, and for what is kept for its consumer. */
function commandToReturn(command: DataCommand, reply: unknown): DataCommand | undefined {
  const { name, args } = command;
  switch (name) {
    case "blpop":
    case "brpop": {
      const [key, element] = reply as readonly [Uint8Array, Uint8Array];
      return push(command, key, [element], name === "blpop");
    }
    case "blmpop": {
      const [key, elements] = reply as readonly [Uint8Array, readonly Uint8Array[]];
      const end = args[2 + Number(latin1(args[1] as Uint8Array))];
      return push(command, key, elements, isLeftEnd(end));
    }
    case "bzpopmin":
    case "bzpopmax": {
      const [key, ...member] = reply as readonly [Uint8Array, ...Scored];
      return add(command, key, [member]);
    }
    case "bzmpop":
      return add(command, ...(reply as readonly [Uint8Array, readonly Scored[]]));
    default:
      return undefined;
  }
}

/**
 * `reply` is what the command gave, no error. Gives up when the outcome is not known: an element
 * may not be there twice.
 */
export async function returnElements(
  data: DataAccess,
  command: DataCommand,
  reply: Reply,
): Promise<void> {
  const { name, args, databaseIndex } = command;
  const [source, target, from, to] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
  if (name === "blmove" || name === "brpoplpush") {
    const ends = name === "blmove" ? [to, from] : [left, right];
    const move = { databaseIndex, name: "lmove", args: [target, source, ...ends], isReturn: true };
    await moveBack(data, move, reply as Uint8Array);
    return;
  }
  const returning = commandToReturn(command, reply);
  if (returning !== undefined) {
    await data.run(system, [{ ...returning, isReturn: true }]);
  }
}

/** Only while the element still stands where it was put: else somebody has it. */
async function moveBack(data: DataAccess, move: DataCommand, element: Uint8Array): Promise<void> {
  const [list, , end] = move.args as [Uint8Array, Uint8Array, Uint8Array];
  const look = { ...move, name: "lindex", args: [list, utf8(isLeftEnd(end) ? "0" : "-1")] };
  for (let moves = 0; moves < movesMax; moves++) {
    const watched = await data.watch(system, move.databaseIndex, [list]);
    const [there] = await data.run(system, [look]);
    const isThere = there instanceof Uint8Array && equalBytes(there, element);
    if (!isThere || (await data.transact(system, [move], watched)) !== undefined) {
      return;
    }
  }
}
