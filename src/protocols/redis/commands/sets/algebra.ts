// SINTER, SUNION, SDIFF and their STORE forms.

import {
  type Algebra,
  ByteRun,
  isWorthReadingAll,
  mergeMembers,
  SetMembers,
  type TakePart,
} from "../../../../state/keyspace/index.ts";
import type { Args } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
} from "../command.ts";
import { keyAt, keysAt } from "../key-specs.ts";
import { inPlaceOf, noteStored } from "../sorted-sets/combined-in-place.ts";
import { expectCombined } from "../sorted-sets/combined-sources.ts";
import { ListedMembers } from "./integer-sets.ts";

type Sets = readonly SetMembers[];

export function setsOf({ database }: CommandContext, keys: Args): SetMembers[] {
  return keys.map((key) => new SetMembers(database.collection(key, "set")));
}

function smallestFirst(sets: Sets): Sets {
  return sets
    .map((set) => ({ set, size: set.size }))
    .sort((a, b) => a.size - b.size)
    .map(({ set }) => set);
}

/**
 * Shows the members of the result in the order of a set. A caller that only counts them gives a
 * `limit`, at which it may end.
 */
export function combineSets(
  { work }: CommandContext,
  sets: Sets,
  algebra: Algebra,
  take: TakePart,
  limit?: number,
): void {
  const ordered = algebra === "intersection" ? smallestFirst(sets) : sets;
  if (algebra === "union" || (!Number.isFinite(limit) && isWorthReadingAll(work, ordered))) {
    mergeMembers(
      ordered.map(({ collection }) => collection),
      algebra,
      take,
    );
    return;
  }
  const [first, ...others] = ordered as [SetMembers, ...SetMembers[]];
  const isShared = algebra === "intersection";
  let count = 0;
  for (const member of isShared || limit !== undefined ? first.walk() : first.all()) {
    if (others.every((set) => set.has(member) === isShared)) {
      take(member, 0, member.length);
      if (++count === limit) {
        return;
      }
    }
  }
}

function store(context: CommandContext, [key, ...keys]: Args, name: string, algebra: Algebra) {
  const target = key as Uint8Array;
  const sets = setsOf(context, keys);
  const members = new ByteRun();
  const inPlace = inPlaceOf(algebra, target, keys, sets);
  if (inPlace !== undefined) {
    const { own, others } = inPlace;
    combineSets(context, others, "union", members.add);
    if (algebra === "union") {
      own.addAll(members);
    } else {
      own.deleteAll(members);
    }
    noteStored(context, "s", name, target);
    return own.size;
  }
  expectCombined(context, algebra, sets, 1);
  combineSets(context, sets, algebra, members.add);
  const wasThere = context.database.delete(target);
  const [set] = setsOf(context, [target]) as [SetMembers];
  set.fill(members);
  if (members.count > 0) {
    context.notify("s", name, target);
  } else if (wasThere) {
    context.notify("g", "del", target);
  }
  return members.count;
}

function commandsOf(name: string, algebra: Algebra): CommandDefinition[] {
  return [
    {
      name,
      arity: -2,
      flags: ["readonly"],
      keys: [keysAt(1, -1, "RO access")],
      tips: ["nondeterministic_output_order"],
      execute(context, keys) {
        const members = new ListedMembers(context);
        combineSets(context, setsOf(context, keys), algebra, members.add);
        return members.reply;
      },
    },
    {
      name: `${name}store`,
      arity: -3,
      flags: ["write", "denyoom"],
      keys: [keyAt(1, "OW update"), keysAt(2, -1, "RO access")],
      execute: (context, args) => store(context, args, `${name}store`, algebra),
    },
  ];
}

export const setAlgebraCommands: readonly Command[] = defineCommands("set", [
  ...commandsOf("sinter", "intersection"),
  ...commandsOf("sunion", "union"),
  ...commandsOf("sdiff", "difference"),
]);
