// The ZRANGE, ZCOUNT and ZREMRANGE commands, by rank, score or name.

import { allScores, type ScoredMembers } from "../../../../state/keyspace/index.ts";
import { BulkStrings, listedMax } from "../../resp/bulk-strings.ts";
import { formatDouble } from "../../resp/doubles.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Args, parseCount } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
  type StoredResult,
} from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { filledBy } from "../long-reads.ts";
import {
  membersReply,
  membersResult,
  notifyRemoval,
  scoredMembers,
  storeMembers,
} from "./access.ts";
import { removeNamesInChunks, removeRanksInChunks, removeScoresInChunks } from "./chunked.ts";
import {
  countPart,
  listPart,
  parseRange,
  parseRangeQuery,
  type RangeForm,
  type RangeKind,
  type RangeQuery,
} from "./ranges.ts";

function rangeCommand(name: string, form: RangeForm): CommandDefinition {
  return {
    name,
    arity: -4,
    flags: ["readonly"],
    execute: (context, [key, ...rest]) =>
      listRange(context, key as Uint8Array, parseRangeQuery(rest, form)),
  };
}

function listRange(context: CommandContext, key: Uint8Array, query: RangeQuery): Reply {
  const members = scoredMembers(context.database, key);
  const written = context.isInScript ? undefined : writePart(context, members, query);
  return written === undefined ? membersReply(listPart(members, query), query.withScores) : written;
}

/** Undefined for a part that is small or must be listed. */
function writePart(
  context: CommandContext,
  members: ScoredMembers,
  query: RangeQuery,
): Reply | undefined {
  const { find, isReverse, withScores } = query;
  const part = members.isVisitable ? find(members) : undefined;
  if (part === undefined || countPart(members, part) <= listedMax) {
    return undefined;
  }
  const strings = new BulkStrings(withScores ? "scores" : "array");
  const visit = members.visitOf(
    part.range,
    part.offset,
    part.limit,
    isReverse,
    (name, start, end, score) => {
      strings.add(name, start, end);
      if (withScores) {
        strings.addText(formatDouble(score));
      }
    },
  );
  return filledBy(context, [visit], strings);
}

function zrangestore(context: CommandContext, [target, source, ...rest]: Args): Reply {
  const query = parseRangeQuery(rest, { isStored: true });
  const members = scoredMembers(context.database, source as Uint8Array);
  const { range, offset, limit } = query.find(members);
  members.expectCopy(range, offset, limit);
  const part = members.list(range, offset, limit, query.isReverse);
  return storeMembers(context, target as Uint8Array, part, "zrangestore");
}

function rangeResult(context: CommandContext, [target, source, ...rest]: Args): StoredResult {
  const query = { ...parseRangeQuery(rest, { isStored: true }), withScores: true };
  const members = listRange(context, source as Uint8Array, query);
  return membersResult(context, target as Uint8Array, members, "zrangestore");
}

function countCommand(name: string, kind: RangeKind): CommandDefinition {
  return {
    name,
    arity: 4,
    flags: ["readonly", "fast"],
    execute({ database }, args) {
      const [key, first, last] = args as [Uint8Array, Uint8Array, Uint8Array];
      const find = parseRange(kind, first, last);
      const members = scoredMembers(database, key);
      return countPart(members, find(members));
    },
  };
}

function removalCommand(name: string, kind: RangeKind): CommandDefinition {
  return {
    name,
    arity: 4,
    flags: ["write"],
    keys: "RW delete",
    execute(context, args) {
      const [key, first, last, limit] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array?];
      const countMax = limit === undefined ? Number.POSITIVE_INFINITY : parseCount(limit);
      const find = parseRange(kind, first, last);
      const members = scoredMembers(context.database, key);
      const part = find(members);
      const count = Math.min(countMax, countPart(members, part));
      if (count <= 0) {
        context.database.discardIfEmpty(key, members);
        return 0;
      }
      if (count === members.size) {
        context.database.delete(key);
      } else {
        const { start } = part.range;
        const before = members.count({ start: allScores.start, end: start });
        members.deleteRanks(before + part.offset, count);
      }
      notifyRemoval(context, key, name);
      return count;
    },
  };
}

export const rangeCommands: readonly Command[] = defineCommands("sortedset", [
  rangeCommand("zrange", {}),
  rangeCommand("zrevrange", { kind: "rank", isReverse: true }),
  rangeCommand("zrangebyscore", { kind: "score", isReverse: false }),
  rangeCommand("zrevrangebyscore", { kind: "score", isReverse: true }),
  rangeCommand("zrangebylex", { kind: "name", isReverse: false }),
  rangeCommand("zrevrangebylex", { kind: "name", isReverse: true }),
  {
    name: "zrangestore",
    arity: -5,
    flags: ["write", "denyoom"],
    keys: [keyAt(1, "OW update"), keyAt(2, "RO access")],
    result: rangeResult,
    execute: zrangestore,
  },
  countCommand("zcount", "score"),
  countCommand("zlexcount", "name"),
  { ...removalCommand("zremrangebyrank", "rank"), inChunks: removeRanksInChunks },
  { ...removalCommand("zremrangebyscore", "score"), inChunks: removeScoresInChunks },
  { ...removalCommand("zremrangebylex", "name"), inChunks: removeNamesInChunks },
  // With a limit as its last argument.
  {
    ...removalCommand("zremrangebyscore", "score"),
    name: "zremsomebyscore",
    arity: 5,
    traits: ["internal"],
  },
]);
