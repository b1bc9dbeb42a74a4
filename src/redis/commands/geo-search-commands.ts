// GEOSEARCH, GEOSEARCHSTORE and the older forms of them that begin with GEORADIUS.

import { utf8 } from "../../base/index.ts";
import { DoubleReply, type Reply } from "../reply.ts";
import { targetOf } from "./arguments.ts";
import type { Command, CommandContext } from "./command.ts";
import { findMembers, type FoundMember, listMembers } from "./geo-found.ts";
import { positionOf } from "./geo-hash.ts";
import { parseSearch, type SearchForm, type SearchOptions } from "./geo-options.ts";
import { scoredMembers, storeMembers } from "./sorted-sets-access.ts";

type Args = readonly Uint8Array[];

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

function run(form: SearchForm) {
  return (context: CommandContext, all: Args): Reply => {
    const [target, key, ...args] = (form.isStored === true ? all : [undefined, ...all]) as [
      Uint8Array | undefined,
      Uint8Array,
      ...Uint8Array[],
    ];
    const members = scoredMembers(context.database, key);
    const options = parseSearch(args, members, form);
    const stored = target ?? options.target;
    if (stored === undefined) {
      return listMembers(context, members, options, (found) => rowOf(found, options));
    }
    const scored = findMembers(members, options, ({ member, score, distance }) => ({
      member,
      score: options.storesDistance ? distance / options.unit : score,
    }));
    const event = form.isStored === true ? "geosearchstore" : "georadiusstore";
    return storeMembers(context, stored, scored, event);
  };
}

function older(name: string, arity: number, place: SearchForm["place"]): Command[] {
  const storeTarget = (args: Args) => targetOf(args, -arity - 1, { COUNT: 1 });
  return [
    {
      name,
      arity,
      group: "geo",
      flags: ["write", "denyoom", "movablekeys"],
      keys: [1, 1, 1],
      keysOf: (args) => [args[0], storeTarget(args)].filter((key) => key !== undefined),
      writes: (args) => storeTarget(args) !== undefined,
      execute: run({ name, place }),
    },
    {
      name: `${name}_ro`,
      arity,
      group: "geo",
      flags: ["readonly"],
      keys: [1, 1, 1],
      execute: run({ name, place, isReadOnly: true }),
    },
  ];
}

export const geoSearchCommands: readonly Command[] = [
  {
    name: "geosearch",
    arity: -7,
    group: "geo",
    flags: ["readonly"],
    keys: [1, 1, 1],
    execute: run({ name: "geosearch", place: "options" }),
  },
  {
    name: "geosearchstore",
    arity: -8,
    group: "geo",
    flags: ["write", "denyoom"],
    keys: [1, 2, 1],
    execute: run({ name: "geosearchstore", place: "options", isStored: true }),
  },
  ...older("georadius", -6, "coordinates"),
  ...older("georadiusbymember", -5, "member"),
];
