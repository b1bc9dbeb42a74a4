// Key specifications: how a client finds the keys among a command's arguments without asking. Each
// tells where a search begins, which arguments are keys from there on, and what becomes of them.

import { utf8 } from "../../../base/index.ts";
import type { Command } from "../commands/command.ts";
import { mapReplyOf, type Reply, SetReply } from "../resp/reply.ts";
import { generalAccessOf } from "../commands/key-access.ts";

type Positions = Command["keys"];
/** Its flags follow from the command, unless it has some. */
type Search = readonly [begin: Reply, find: Reply, flags?: string];

function step(type: string, spec: Readonly<Record<string, Reply>>): Reply {
  return mapReplyOf({ type: utf8(type), spec: mapReplyOf(spec) });
}

/** `lastkey` counts from the first one, or from the end if it is negative. */
function range(lastkey: number, keystep = 1, limit = 0): Reply {
  return step("range", { lastkey, keystep, limit });
}

function fixed([index, last, keystep]: Positions): Search {
  return [step("index", { index }), range(last < 0 ? last : last - index, keystep)];
}

/** Behind their number. */
function numbered(index: number, keystep = 1): Search {
  return [step("index", { index }), step("keynum", { keynumidx: 0, firstkey: 1, keystep })];
}

function behind(keyword: string, startfrom: number, find: Reply = range(0)): Search {
  return [step("keyword", { keyword: utf8(keyword), startfrom }), find];
}

/** Clients must ask by COMMAND GETKEYS. */
function unknown(flags: string): Search {
  return [step("unknown", {}), step("unknown", {}), flags];
}

const first = fixed([1, 1, 1]);
const firstHalf = range(-1, 1, 2);

const movableRows: readonly (readonly [names: string, ...searches: Search[]])[] = [
  ["lmpop sdiffcard sintercard sunioncard zdiff zinter zintercard zmpop zunion", numbered(1)],
  ["blmpop bzmpop eval eval_ro evalsha evalsha_ro fcall fcall_ro", numbered(2)],
  ["msetex", numbered(1, 2)],
  ["zdiffstore zinterstore zunionstore", first, numbered(2)],
  ["georadius", first, behind("STORE", 6), behind("STOREDIST", 6)],
  ["georadiusbymember", first, behind("STORE", 5), behind("STOREDIST", 5)],
  ["sort", first, unknown("RO access"), unknown("OW update")],
  ["sort_ro", first, unknown("RO access")],
  ["xread", behind("STREAMS", 1, firstHalf)],
  ["xreadgroup", behind("STREAMS", 4, firstHalf)],
];

const movable: ReadonlyMap<string, readonly Search[]> = new Map(
  movableRows.flatMap(([names, ...searches]) =>
    names.split(" ").map((name) => [name, searches] as const),
  ),
);

/** They are no keys, but cluster clients route by them in the same way. */
export const shardChannelPositions: ReadonlyMap<string, Positions> = new Map<string, Positions>([
  ["spublish", [1, 1, 1]],
  ["ssubscribe", [1, -1, 1]],
  ["sunsubscribe", [1, -1, 1]],
]);

function fixedSearches(positions: Positions, isFirstApart: boolean): readonly Search[] {
  const [index, last, keyStep] = positions;
  if (index === 0) {
    return [];
  }
  return isFirstApart
    ? [fixed([index, index, 1]), fixed([index + 1, last, keyStep])]
    : [fixed(positions)];
}

/** `name` is that of a command, or of a subcommand as in "xgroup|create". */
export function keySpecificationsOf(name: string, positions: Positions): Reply {
  const access = generalAccessOf(name);
  const searches = movable.get(name) ?? fixedSearches(positions, access.first !== access.others);
  return new SetReply(
    searches.map(([begin, find, flags], at) =>
      mapReplyOf({
        flags: new SetReply((flags ?? (at === 0 ? access.first : access.others)).split(" ")),
        begin_search: begin,
        find_keys: find,
      }),
    ),
  );
}
