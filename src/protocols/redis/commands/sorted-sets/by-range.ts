// The ZRANGE, ZCOUNT and ZREMRANGE commands, by rank, score or name.

import { allScores, ScoredRun } from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Args, parseCount } from "../arguments/arguments.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
} from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { memberListingOf } from "../collections/listing.ts";
import { listedBy, replyOf } from "../long-reads.ts";
import { notifyRemoval, scoredMembers, storeMembers } from "./access.ts";
import {
  countPart,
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
  const { range, offset, limit } = query.find(members);
  const { listing, take } = memberListingOf(context, query.withScores);
  const visit = members.visitOf(range, offset, limit, query.isReverse, take);
  return replyOf(context, listedBy(visit, listing));
}

function zrangestore(context: CommandContext, [target, source, ...rest]: Args): Reply {
  const query = parseRangeQuery(rest, { isStored: true });
  const members = scoredMembers(context.database, source as Uint8Array);
  const { range, offset, limit } = query.find(members);
  members.expectCopy(range, offset, limit);
  const part = new ScoredRun();
  members.visitOf(range, offset, limit, query.isReverse, part.add).run();
  return storeMembers(context, target as Uint8Array, part, "zrangestore");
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

/** A further argument limits their number (../release-0-2/partial-removals.ts). */
export function removalCommand(name: string, kind: RangeKind): CommandDefinition {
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
    execute: zrangestore,
  },
  countCommand("zcount", "score"),
  countCommand("zlexcount", "name"),
  removalCommand("zremrangebyrank", "rank"),
  removalCommand("zremrangebyscore", "score"),
  removalCommand("zremrangebylex", "name"),
]);
