// SINTER, SUNION, SDIFF and their STORE forms.

import { utf8 } from "../../../../base/index.ts";
import {
  type Algebra,
  isWorthMerging,
  MergedMembers,
  SetMembers,
  unionOf,
} from "../../../../state/keyspace/index.ts";
import type { ReadSteps } from "../../../../state/records/contract.ts";
import { type Reply, SetReply } from "../../resp/reply.ts";
import { type Args, latin1 } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
  type ReadSnapshot,
} from "../command.ts";
import { keyAt, keysAt } from "../key-specs.ts";
import { filledBy } from "../long-reads.ts";
import { inPlaceOf, noteStored } from "../sorted-sets/combined-in-place.ts";
import { expectCombined } from "../sorted-sets/combined-sources.ts";
import { inListedOrder, ListedMembers } from "./integer-sets.ts";

type Sets = readonly SetMembers[];
type Combine = (sets: Sets) => Uint8Array[];

const scanOptions = [utf8("COUNT"), utf8("1024")];

export function setsOf({ database }: CommandContext, keys: Args): SetMembers[] {
  return keys.map((key) => new SetMembers(database.collection(key, "set")));
}

function smallestFirst(sets: Sets): Sets {
  return sets
    .map((set) => ({ set, size: set.size }))
    .sort((a, b) => a.size - b.size)
    .map(({ set }) => set);
}

/** Looks the members of the smallest set up in the others. */
export function intersection(
  sets: readonly SetMembers[],
  limit: number = Number.POSITIVE_INFINITY,
): Uint8Array[] {
  const [smallest, ...others] = smallestFirst(sets);
  const shared: Uint8Array[] = [];
  for (const member of (smallest as SetMembers).walk()) {
    if (others.every((set) => set.has(member)) && shared.push(member) === limit) {
      break;
    }
  }
  return shared;
}

function difference([first, ...others]: readonly SetMembers[]): Uint8Array[] {
  return (first as SetMembers).all().filter((member) => !others.some((set) => set.has(member)));
}

/** Receives the members of a result one by one. */
export type FoundMembers = Pick<ListedMembers, "add" | "replyAfter">;

/**
 * Combines large sets outside the log, in chunks if need be. Undefined where `Combine` does as
 * well.
 */
export function readLarge(
  context: CommandContext,
  keys: Args,
  sets: Sets,
  algebra: Algebra,
  makeFound: () => FoundMembers = () => new ListedMembers(),
): Reply | undefined {
  if (context.isInScript || !sets.some((set) => set.isVisitable)) {
    return undefined;
  }
  const named = sets.map((set, at) => ({ set, size: set.size, key: keys[at] as Uint8Array }));
  if (algebra === "intersection") {
    named.sort((a, b) => a.size - b.size);
  }
  const ordered = named.map(({ set }) => set);
  const members = makeFound();
  if (algebra === "union" || isWorthMerging(ordered)) {
    const merged = new MergedMembers(ordered, algebra);
    return filledBy(context, merged.visits, () => members.replyAfter(merged.show(members.add)));
  }
  const { deferring } = context;
  const elementCount = named[0]?.size ?? 0;
  if (deferring === undefined || elementCount <= deferring.elementsAtOnceMax) {
    return undefined;
  }
  const orderedKeys = named.map(({ key }) => key);
  return deferring.defer({
    elementCount,
    chunks: (snapshot) =>
      members.replyAfter(
        lookUp(snapshot, orderedKeys, algebra === "intersection" ? 1 : 0, members),
      ),
  });
}

/** Adds the members of the first set for which SISMEMBER of all others is `wanted`. */
function* lookUp(
  snapshot: ReadSnapshot,
  [first, ...others]: Args,
  wanted: 0 | 1,
  found: FoundMembers,
): ReadSteps<void> {
  let cursor = utf8("0");
  do {
    const scanned = yield* snapshot.run("sscan", [first as Uint8Array, cursor, ...scanOptions]);
    let members: Args;
    [cursor, members] = scanned as [Uint8Array, Args];
    for (const key of others) {
      const answers = (yield* snapshot.run("smismember", [key, ...members])) as readonly number[];
      members = members.filter((_, at) => answers[at] === wanted);
    }
    members.forEach((member) => found.add(member, 0, member.length));
  } while (latin1(cursor) !== "0");
}

function commandsOf(name: string, combine: Combine, algebra: Algebra): CommandDefinition[] {
  const read: CommandDefinition = {
    name,
    arity: -2,
    flags: ["readonly"],
    keys: [keysAt(1, -1, "RO access")],
    tips: ["nondeterministic_output_order"],
    execute(context, keys) {
      const sets = setsOf(context, keys);
      const large = readLarge(context, keys, sets, algebra);
      return large === undefined ? new SetReply(inListedOrder(context, combine(sets))) : large;
    },
  };
  const store: CommandDefinition = {
    name: `${name}store`,
    arity: -3,
    flags: ["write", "denyoom"],
    keys: [keyAt(1, "OW update"), keysAt(2, -1, "RO access")],
    result: (context, [target, ...keys]) => ({
      target: target as Uint8Array,
      targetIndex: context.databaseIndex,
      type: "set",
      event: ["s", store.name],
      elements: read.execute(context, keys),
    }),
    execute(context, [target, ...keys]) {
      const sets = setsOf(context, keys);
      const inPlace = inPlaceOf(algebra, target as Uint8Array, keys, sets);
      if (inPlace !== undefined) {
        const { own, others } = inPlace;
        if (algebra === "union") {
          own.addAll(unionOf(others));
        } else {
          own.deleteAll(unionOf(others));
        }
        noteStored(context, "s", store.name, target as Uint8Array);
        return own.size;
      }
      expectCombined(context, algebra, sets, 1);
      const members = combine(sets);
      const wasThere = context.database.delete(target as Uint8Array);
      const [set] = setsOf(context, [target as Uint8Array]) as [SetMembers];
      set.fill(members);
      if (members.length > 0) {
        context.notify("s", store.name, target as Uint8Array);
      } else if (wasThere) {
        context.notify("g", "del", target as Uint8Array);
      }
      return members.length;
    },
  };
  return [read, store];
}

export const setAlgebraCommands: readonly Command[] = defineCommands("set", [
  ...commandsOf("sinter", (sets) => intersection(sets), "intersection"),
  ...commandsOf("sunion", unionOf, "union"),
  ...commandsOf("sdiff", difference, "difference"),
]);
