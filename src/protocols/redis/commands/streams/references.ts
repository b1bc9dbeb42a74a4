// Deletes entries with regard to the consumer groups that refer to them: XDELEX, XACKDEL, and the
// same options of XADD and XTRIM.

import {
  GroupCosts,
  type StreamEntries,
  type StreamGroup,
  type StreamId,
  streamIdMax,
} from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommands } from "../command.ts";
import { parseIdList, parseStreamId, type Stream, streamOf } from "./access.ts";

/**
 * With KEEPREF a deleted entry stays in the pending lists, and DELREF removes it there. ACKED
 * deletes only entries that all groups have read and acknowledged.
 */
export type ReferencePolicy = "KEEPREF" | "DELREF" | "ACKED";

export function isReferencePolicy(option: string): option is ReferencePolicy {
  return option === "KEEPREF" || option === "DELREF" || option === "ACKED";
}

const outcomes = { missing: -1, deleted: 1, referenced: 2 };

/** A range of more entries is judged by counting, or halved. */
const listedMax = 128;

function isReferenced(groups: readonly StreamGroup[], id: StreamId): boolean {
  return groups.some((group) => id > group.position.lastId || group.pending(id) !== undefined);
}

/** Deletes the first `count` entries, and all references to them. */
export function trimWithReferences({ entries, groups }: Stream, count: number): number {
  const [first, last] = [entries.firstId, entries.idAt(count - 1, 0n)];
  for (const group of groups.all()) {
    new GroupCosts(group).expectTrimming(count, last);
    for (const { id } of [...group.walkPending(first, undefined, last)]) {
      if (entries.has(id)) {
        group.acknowledge(id);
      }
    }
  }
  entries.trim(count);
  return count;
}

/** Deletes up to `count` entries that no group needs, none behind `lastMax`. Returns how many. */
export function trimAcknowledged(
  stream: Stream,
  count: number,
  lastMax: StreamId = streamIdMax,
): number {
  const { entries } = stream;
  const groups = stream.groups.all();
  const last = groups.reduce((id, { position }) => lowerOf(id, position.lastId), lastMax);
  const { firstId } = entries;
  const firstKept = groups.reduce(
    (id, group) => lowerOf(id, group.edgeOfPending(false, firstId) ?? id),
    last + 1n,
  );
  // These go at once, however many they are.
  let deleted = Math.min(count, entries.count(0n, firstKept - 1n));
  entries.trim(deleted);
  if (deleted < count && firstKept <= last) {
    for (const id of acknowledgedIn(entries, groups, firstKept, last)) {
      entries.trimEntry(id);
      if (++deleted === count) {
        break;
      }
    }
  }
  return deleted;
}

function lowerOf(one: StreamId, other: StreamId): StreamId {
  return one < other ? one : other;
}

/**
 * Passes over a backlog of pending entries by counting, or each XADD would walk through it. Where
 * pending entries were deleted, as many acknowledged ones may be passed over with them.
 */
function* acknowledgedIn(
  entries: StreamEntries,
  groups: readonly StreamGroup[],
  first: StreamId,
  last: StreamId,
): Generator<StreamId, void> {
  const count = entries.count(first, last);
  if (count <= listedMax) {
    yield* entries.ids(first, last).filter((id) => !isReferenced(groups, id));
  } else if (!groups.some((group) => group.pendingCount(undefined, first, last) >= count)) {
    const middle = entries.idAt(Math.floor(count / 2), first);
    // A dry run does not find one that is on disk.
    if (middle > first) {
      yield* acknowledgedIn(entries, groups, first, middle - 1n);
      yield* acknowledgedIn(entries, groups, middle, last);
    }
  }
}

const idListFaults = {
  count: "ERR Number of IDs must be a positive integer",
  tooFew: "ERR The `numids` parameter must match the number of arguments",
};

/** Throws ErrorReply. */
function parseDeletion(options: Args): { policy: ReferencePolicy; names: Args } {
  let policy: ReferencePolicy | undefined;
  let names: Args | undefined;
  for (let at = 0; at < options.length; at++) {
    const option = optionOf(options[at]);
    if (policy === undefined && isReferencePolicy(option)) {
      policy = option;
    } else if (option === "IDS" && at + 1 < options.length) {
      names = parseIdList(options, at + 1, idListFaults);
      at += 1 + names.length;
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  // The arity leaves more words than one policy.
  return { policy: policy ?? "KEEPREF", names: names as Args };
}

/** With `groupName`, only entries that are pending in this group, which acknowledges them. */
function deleteEntries(
  { database, notify }: CommandContext,
  key: Uint8Array,
  groupName: Uint8Array | undefined,
  options: Args,
): Reply {
  const { entries, groups } = streamOf(database, key);
  const { policy, names } = parseDeletion(options);
  const own = groupName && groups.get(groupName);
  if (groupName === undefined ? !entries.exists : own === undefined) {
    return names.map(() => outcomes.missing);
  }
  const ids = names.map((name) => parseStreamId(name));
  const regarded = policy === "KEEPREF" ? [] : groups.all();
  let isChanged = false;
  const replies = ids.map((id) => {
    if (own?.acknowledge(id) === false) {
      return outcomes.missing;
    }
    if (policy === "DELREF") {
      regarded.forEach((each) => each.acknowledge(id));
    } else if (isReferenced(regarded, id)) {
      return outcomes.referenced;
    }
    const isDeleted = entries.delete(id);
    isChanged ||= isDeleted;
    return isDeleted || own !== undefined ? outcomes.deleted : outcomes.missing;
  });
  if (isChanged) {
    notify("t", "xdel", key);
  }
  return replies;
}

export const referenceCommands: readonly Command[] = defineCommands("stream", [
  {
    name: "xdelex",
    arity: -5,
    flags: ["write", "fast"],
    keys: "RW delete",
    execute: (context, [key, ...rest]) =>
      deleteEntries(context, key as Uint8Array, undefined, rest),
  },
  {
    name: "xackdel",
    arity: -6,
    flags: ["write", "fast"],
    keys: "RW update delete",
    execute: (context, [key, name, ...rest]) =>
      deleteEntries(context, key as Uint8Array, name, rest),
  },
]);
