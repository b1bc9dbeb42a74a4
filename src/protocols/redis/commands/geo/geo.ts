// GEOADD, GEODIST, GEOPOS and GEOHASH. Positions are stored as scores of a sorted set (hash.ts).

import { utf8 } from "../../../../base/index.ts";
import type { ScoredMember } from "../../../../state/keyspace/index.ts";
import { DoubleReply, ErrorReply, nullArray, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { scoredMembers } from "../sorted-sets/access.ts";
import { addMembers, type AddOptions } from "../sorted-sets/sorted-sets.ts";
import { distanceOf } from "./distance.ts";
import { geohashText, type Position, positionOf, scoreOf } from "./hash.ts";
import { parsePosition, parseUnit } from "./options.ts";

function geoadd(context: CommandContext, args: Args): Reply {
  const options = new Set<"NX" | "XX" | "CH">();
  let at = 1;
  for (; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option !== "NX" && option !== "XX" && option !== "CH") {
      break;
    }
    options.add(option);
  }
  const count = (args.length - at) / 3;
  if (count === 0 || !Number.isInteger(count) || (options.has("NX") && options.has("XX"))) {
    throw new ErrorReply(syntaxError);
  }
  const additions: ScoredMember[] = [];
  for (; at < args.length; at += 3) {
    const position = parsePosition(args[at] as Uint8Array, args[at + 1] as Uint8Array);
    additions.push({ member: args[at + 2] as Uint8Array, score: scoreOf(position) });
  }
  return addMembers(context, args[0] as Uint8Array, additions, options satisfies AddOptions);
}

function positionsOf(context: CommandContext, [key, ...names]: Args): (Position | undefined)[] {
  const members = scoredMembers(context.database, key as Uint8Array);
  return names.map((name) => {
    const score = members.scoreOf(name);
    return score === undefined ? undefined : positionOf(score);
  });
}

function geodist(context: CommandContext, args: Args): Reply {
  if (args.length > 4) {
    throw new ErrorReply(syntaxError);
  }
  const meters = args[3] === undefined ? 1 : parseUnit(args[3]);
  const [from, to] = positionsOf(context, args.slice(0, 3));
  return from === undefined || to === undefined
    ? null
    : utf8((distanceOf(from, to) / meters).toFixed(4));
}

export const geoCommands: readonly Command[] = defineCommands("geo", [
  {
    name: "geoadd",
    arity: -5,
    flags: ["write", "denyoom"],
    execute: geoadd,
  },
  { name: "geodist", arity: -4, flags: ["readonly"], execute: geodist },
  {
    name: "geopos",
    arity: -2,
    flags: ["readonly"],
    execute: (context, args) =>
      positionsOf(context, args).map((position) =>
        position === undefined
          ? nullArray
          : [new DoubleReply(position.longitude), new DoubleReply(position.latitude)],
      ),
  },
  {
    name: "geohash",
    arity: -2,
    flags: ["readonly"],
    execute: (context, args) =>
      positionsOf(context, args).map((position) =>
        position === undefined ? null : utf8(geohashText(position)),
      ),
  },
]);
