// GEOSEARCH, GEOSEARCHSTORE and the older GEORADIUS commands.

import { utf8 } from "../../../../base/index.ts";
import { DoubleReply, type Reply } from "../../resp/reply.ts";
import { type Args, targetOf } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
} from "../command.ts";
import { keyAt, keysAfter } from "../key-specs.ts";
import { membersResult, scoredMembers, storeMembers } from "../sorted-sets/access.ts";
import { findMembers, type FoundMember, listMembers } from "./results.ts";
import { positionOf } from "./hash.ts";
import { parseSearch, type SearchForm, type SearchOptions } from "./options.ts";

function rowOf(found: FoundMember, options: SearchOptions): Reply {
  const { withDistance, withHash, withPosition, unit } = options;
  if (!withDistance && !withHash && !withPosition) {
    return found.member;
  }
  const { longitude, latitude } = positionOf(found.score);
  return [
    found.member,
    ...(withDistance ? [utf8((found.distance / unit).toFixed(4))] : []),
    ...(withHash ? [found.score] : []),
    ...(withPosition ? [[new DoubleReply(longitude), new DoubleReply(latitude)]] : []),
  ];
}

function scoreOf({ score, distance }: FoundMember, options: SearchOptions): number {
  return options.storesDistance ? distance / options.unit : score;
}

function search(form: SearchForm): Pick<Required<Command>, "execute" | "result"> {
  const event = form.isStored === true ? "geosearchstore" : "georadiusstore";
  const parse = (context: CommandContext, all: Args) => {
    const [target, key, ...args] = (form.isStored === true ? all : [undefined, ...all]) as [
      Uint8Array | undefined,
      Uint8Array,
      ...Uint8Array[],
    ];
    const members = scoredMembers(context.database, key);
    const options = parseSearch(args, members, form);
    return { members, options, target: target ?? options.target };
  };
  return {
    execute(context, args) {
      const { members, options, target } = parse(context, args);
      if (target === undefined) {
        return listMembers(context, members, options, (found) => rowOf(found, options));
      }
      const scored = findMembers(members, options, (found) => ({
        member: found.member,
        score: scoreOf(found, options),
      }));
      return storeMembers(context, target, scored, event);
    },
    result(context, args) {
      const { members, options, target } = parse(context, args);
      const pairOf = (found: FoundMember): Reply => [
        found.member,
        new DoubleReply(scoreOf(found, options)),
      ];
      if (target === undefined) {
        return undefined;
      }
      // They are written faster in the order of their scores.
      const order = options.order ?? (options.storesDistance ? "ASC" : undefined);
      const found = listMembers(context, members, { ...options, order }, pairOf);
      return membersResult(context, target, found, event);
    },
  };
}

function older(name: string, arity: number, place: SearchForm["place"]): CommandDefinition[] {
  const storeTarget = (args: Args) => targetOf(args, -arity - 1, { COUNT: 1 });
  return [
    {
      name,
      arity,
      flags: ["write", "denyoom"],
      keys: [
        keyAt(1, "RO access"),
        keysAfter("STORE", -arity, "one", "OW update"),
        keysAfter("STOREDIST", -arity, "one", "OW update"),
      ],
      findKeys: (args) => [args[0], storeTarget(args)].filter((key) => key !== undefined),
      writes: (args) => storeTarget(args) !== undefined,
      ...search({ name, place }),
    },
    {
      name: `${name}_ro`,
      arity,
      flags: ["readonly"],
      execute: search({ name, place, isReadOnly: true }).execute,
    },
  ];
}

export const geoSearchCommands: readonly Command[] = defineCommands("geo", [
  {
    name: "geosearch",
    arity: -7,
    flags: ["readonly"],
    execute: search({ name: "geosearch", place: "options" }).execute,
  },
  {
    name: "geosearchstore",
    arity: -8,
    flags: ["write", "denyoom"],
    keys: [keyAt(1, "OW update"), keyAt(2, "RO access")],
    ...search({ name: "geosearchstore", place: "options", isStored: true }),
  },
  ...older("georadius", -6, "coordinates"),
  ...older("georadiusbymember", -5, "member"),
]);
