// Expiry of keys: the EXPIRE and TTL commands, and PERSIST.

import { fromUtf8 } from "../../../../base/index.ts";
import { toUnixMs } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf } from "../arguments/arguments.ts";
import { deadlineOf, timeOptions, type TimeUnit } from "../arguments/deadline.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
} from "../command.ts";

type Condition = "NX" | "XX" | "GT" | "LT";

function parseConditions(args: Args): ReadonlySet<Condition> {
  const conditions = new Set<Condition>();
  for (const arg of args) {
    const option = optionOf(arg);
    if (option !== "NX" && option !== "XX" && option !== "GT" && option !== "LT") {
      throw new ErrorReply(`ERR Unsupported option ${fromUtf8(arg.subarray(0, 128))}`);
    }
    conditions.add(option);
  }
  if (conditions.has("NX") && conditions.size > 1) {
    throw new ErrorReply("ERR NX and XX, GT or LT options at the same time are not compatible");
  }
  if (conditions.has("GT") && conditions.has("LT")) {
    throw new ErrorReply("ERR GT and LT options at the same time are not compatible");
  }
  return conditions;
}

/** No deadline counts as one that is infinitely late. */
function areMet(
  conditions: ReadonlySet<Condition>,
  oldDeadlineMs: number,
  deadlineMs: number,
): boolean {
  const hasOld = oldDeadlineMs !== 0;
  return !(
    (conditions.has("NX") && hasOld) ||
    (conditions.has("XX") && !hasOld) ||
    (conditions.has("GT") && (!hasOld || deadlineMs <= oldDeadlineMs)) ||
    (conditions.has("LT") && hasOld && deadlineMs >= oldDeadlineMs)
  );
}

function expire(name: string, unit: TimeUnit): CommandDefinition {
  return {
    name,
    arity: -3,
    flags: ["write", "fast"],
    execute(context: CommandContext, args: Args): Reply {
      const { database, nowMs, notify } = context;
      const [key, time] = args as [Uint8Array, Uint8Array];
      const conditions = parseConditions(args.slice(2));
      const deadlineMs = deadlineOf(time, unit, context, name);
      if (!database.has(key) || !areMet(conditions, database.deadlineOf(key), deadlineMs)) {
        return 0;
      }
      if (deadlineMs <= nowMs) {
        database.delete(key);
        notify("g", "del", key);
      } else {
        database.setDeadline(key, deadlineMs);
        notify("g", "expire", key);
      }
      return 1;
    },
  };
}

/** -2 when there is no such key, -1 when it has no deadline. */
function deadline(name: string, { milliseconds, isAbsolute }: TimeUnit): CommandDefinition {
  return {
    name,
    arity: 2,
    flags: ["readonly", "fast"],
    tips: isAbsolute ? [] : ["nondeterministic_output"],
    keyUse: "lookup",
    execute({ database, keySpace, nowMs }, [key]) {
      if (database.typeAlone(key as Uint8Array) === undefined) {
        return -2;
      }
      const deadlineMs = database.deadlineOf(key as Uint8Array);
      // A key is there for some milliseconds after its deadline.
      const timeMs = isAbsolute ? toUnixMs(keySpace, deadlineMs) : Math.max(0, deadlineMs - nowMs);
      return deadlineMs === 0 ? -1 : Math.round(timeMs / Number(milliseconds));
    },
  };
}

function persist({ database, notify }: CommandContext, args: Args): Reply {
  const [key] = args as [Uint8Array];
  if (database.deadlineOf(key) === 0) {
    return 0;
  }
  database.setDeadline(key, 0);
  notify("g", "persist", key);
  return 1;
}

const units = timeOptions as Readonly<Record<"EX" | "PX" | "EXAT" | "PXAT", TimeUnit>>;

export const expiryCommands: readonly Command[] = defineCommands("generic", [
  expire("expire", units.EX),
  expire("pexpire", units.PX),
  expire("expireat", units.EXAT),
  expire("pexpireat", units.PXAT),
  deadline("ttl", units.EX),
  deadline("pttl", units.PX),
  deadline("expiretime", units.EXAT),
  deadline("pexpiretime", units.PXAT),
  {
    name: "persist",
    arity: 2,
    flags: ["write", "fast"],
    execute: persist,
  },
]);
