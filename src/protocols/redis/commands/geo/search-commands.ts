// GEOSEARCH, GEOSEARCHSTORE and the older GEORADIUS commands.

import { utf8 } from "../../../../base/index.ts";
import { DoubleReply, type Reply } from "../../resp/reply.ts";
import { type Args, targetOf } from "../arguments/arguments.ts";
import { type Command, type CommandDefinition, defineCommands } from "../command.ts";
import { keyAt, keysAfter } from "../key-specs.ts";
import { scoredMembers, storeMembers } from "../sorted-sets/access.ts";
import { findMembers, type FoundMember } from "./results.ts";
import { positionOf } from "./hash.ts";
import { parseSearch, type SearchForm, type SearchOptions } from "./options.ts";
import { ScoredRun } from "../../../../state/keyspace/index.ts";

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

function search(form: SearchForm): Command["execute"] {
  const event = form.isStored === true ? "geosearchstore" : "georadiusstore";
  return (context, all) => {
    const [named, key, ...args] = (form.isStored === true ? all : [undefined, ...all]) as [
      Uint8Array | undefined,
      Uint8Array,
      ...Uint8Array[],
    ];
    const members = scoredMembers(context.database, key);
    const options = parseSearch(args, members, form);
    const target = named ?? options.target;
    const found = findMembers(members, options);
    if (target === undefined) {
      return found.map((each) => rowOf(each, options));
    }
    const scored = new ScoredRun();
    found.forEach((each) => scored.add(each.member, 0, each.member.length, scoreOf(each, options)));
    return storeMembers(context, target, scored, event);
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
      execute: search({ name, place }),
    },
    {
      name: `${name}_ro`,
      arity,
      flags: ["readonly"],
      execute: search({ name, place, isReadOnly: true }),
    },
  ];
}

export const geoSearchCommands: readonly Command[] = defineCommands("geo", [
  {
    name: "geosearch",
    arity: -7,
    flags: ["readonly"],
    execute: search({ name: "geosearch", place: "options" }),
  },
  {
    name: "geosearchstore",
    arity: -8,
    flags: ["write", "denyoom"],
    keys: [keyAt(1, "OW update"), keyAt(2, "RO access")],
    execute: search({ name: "geosearchstore", place: "options", isStored: true }),
  },
  ...older("georadius", -6, "coordinates"),
  ...older("georadiusbymember", -5, "member"),
]);
