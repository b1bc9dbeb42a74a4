// Undoes what a command moved to another key for a client that had gone. Only what is still as the
// command left it goes back: otherwise somebody has it.

import { equalBytes, system, utf8 } from "../../base/index.ts";
import { BulkStrings } from "../bulk-strings.ts";
import { floatOf } from "../commands/arguments.ts";
import { isLeftEnd } from "../commands/lists.ts";
import type { DataAccess, DataCommand } from "../data-access.ts";
import { DoubleReply, isList, type Reply } from "../reply.ts";

type Args = readonly Uint8Array[];
type Call = readonly [name: string, ...args: Uint8Array[]];

export interface Undo {
  readonly target: Uint8Array;
  /** Reads what is in the target now. */
  readonly look: Call;
  /** By the reply to `look`. Undefined when nothing is left to move back. */
  moveFor(found: readonly Reply[]): Call | undefined;
}

/** Tries while others change the target. */
const triesMax = 10;

const [left, right] = [utf8("LEFT"), utf8("RIGHT")];
const text = (value: number | string): Uint8Array => utf8(String(value));

/** `elements` stood at the end `to` of the target, from left to right. */
function undoInList(target: Uint8Array, to: Uint8Array, elements: Args, move: Call): Undo {
  const bounds = isLeftEnd(to) ? [0, elements.length - 1] : [-elements.length, -1];
  const isAt = (found: readonly Reply[]): boolean =>
    elements.every((element, at) => {
      const there = found[at];
      return there instanceof Uint8Array && equalBytes(there, element);
    });
  return {
    target,
    look: ["lrange", target, ...bounds.map(text)],
    moveFor: (found) => (isAt(found) ? move : undefined),
  };
}

/** A long reply has its scores as strings. */
function scoreIn(item: Reply | undefined): number | undefined {
  if (item instanceof DoubleReply) {
    return item.value;
  }
  return item instanceof Uint8Array ? floatOf(item) : undefined;
}

/** A member that is in the source again keeps its score there. */
function undoInSortedSet(
  source: Uint8Array,
  target: Uint8Array,
  moved: readonly (readonly [member: Uint8Array, score: DoubleReply])[],
): Undo {
  return {
    target,
    look: ["zmscore", target, ...moved.map(([member]) => member)],
    moveFor(scores) {
      const members = moved
        .filter(([, { value }], at) => scoreIn(scores[at]) === value)
        .map(([member]) => member);
      const options = ["NX", "MEMBERS", members.length].map(text);
      return members.length === 0
        ? undefined
        : ["zmovemember", target, source, ...options, ...members];
    },
  };
}

/** `reply` is what the command gave, no error. Undefined for a command that moves nothing. */
export function undoOf({ name, args }: DataCommand, reply: unknown): Undo | undefined {
  const [source, target, ...options] = args as [Uint8Array, Uint8Array, ...Args];
  const [from, to] = (name === "brpoplpush" ? [right, left] : options) as [Uint8Array, Uint8Array];
  switch (name) {
    case "blmove":
    case "brpoplpush":
      return undoInList(target, to, [reply as Uint8Array], ["lmove", target, source, to, from]);
    case "blmovem": {
      const elements = reply as Args;
      // In the same order as they came, which restores that of the source.
      const batch = [text("EXACTLY"), text(elements.length), options[5] ?? text("BULK")];
      return undoInList(target, to, elements, ["lmovem", target, source, to, from, ...batch]);
    }
    case "bzmove":
      return undoInSortedSet(source, target, reply as Parameters<typeof undoInSortedSet>[2]);
    default:
      return undefined;
  }
}

export async function moveBack(data: DataAccess, databaseIndex: number, undo: Undo): Promise<void> {
  const commandOf = ([name, ...args]: Call): DataCommand => ({
    databaseIndex,
    name,
    args,
    isReturn: true,
  });
  for (let tries = 0; tries < triesMax; tries++) {
    const watched = await data.watch(system, databaseIndex, [undo.target]);
    const [found = null] = await data.run(system, [commandOf(undo.look)]);
    const items = found instanceof BulkStrings ? found.items : found;
    const move = isList(items) ? undo.moveFor(items) : undefined;
    if (!move || (await data.transact(system, [commandOf(move)], watched)) !== undefined) {
      return;
    }
  }
}
