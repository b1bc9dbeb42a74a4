// Expiry of hash fields: the HEXPIRE and HTTL commands, HPERSIST, HGETEX, HSETEX and HGETDEL.

import { type HashField, type HashFields, toUnixMs } from "../../../../state/keyspace/index.ts";
import type { Reply } from "../../resp/reply.ts";
import { type Args, optionOf } from "../arguments/arguments.ts";
import { timeOptions, type TimeUnit } from "../arguments/deadline.ts";
import {
  type Command,
  type CommandContext,
  type CommandDefinition,
  defineCommands,
} from "../command.ts";
import { changedHash, hashOf, notifyRemoval } from "./access.ts";
import {
  type ChoiceSyntax,
  fieldDeadlineOf,
  type FieldOptions,
  type FieldSyntax,
  parseFieldOptions,
  parseFields,
} from "./field-options.ts";

/** Answers for a field. */
const noSuchField = -2;
const noDeadline = -1;
const conditionNotMet = 0;
const changed = 1;
const deleted = 2;

const secondsFromNow = timeOptions["EX"] as TimeUnit;
const millisecondsFromNow = timeOptions["PX"] as TimeUnit;
const secondsSince1970 = timeOptions["EXAT"] as TimeUnit;
const millisecondsSince1970 = timeOptions["PXAT"] as TimeUnit;

/** Collects changes of fields, so that each event is emitted once. */
class FieldChanges {
  readonly #context: CommandContext;
  readonly #key: Uint8Array;
  readonly #hash: HashFields;
  #hasMoved = false;
  #hasDeleted = false;

  constructor(context: CommandContext, key: Uint8Array, hash: HashFields) {
    this.#context = context;
    this.#key = key;
    this.#hash = hash;
  }

  /** A deadline that has passed deletes the field; 0 is for none. */
  setDeadline({ field, value }: HashField, deadlineMs: number): number {
    if (deadlineMs !== 0 && deadlineMs <= this.#context.nowMs) {
      this.#hash.delete(field);
      this.#hasDeleted = true;
      return deleted;
    }
    this.#hash.set(field, value, deadlineMs);
    this.#hasMoved = true;
    return changed;
  }

  notify(event: string): void {
    if (this.#hasMoved) {
      this.#context.notify("h", event, this.#key);
    }
    if (this.#hasDeleted) {
      notifyRemoval(this.#context, "hdel", this.#key);
    }
  }
}

/** `oldMs` is 0 for a field without a deadline, which counts as later than any. */
function isMet(condition: string | undefined, oldMs: number, newMs: number): boolean {
  switch (condition) {
    case "NX":
      return oldMs === 0;
    case "XX":
      return oldMs !== 0;
    case "GT":
      return oldMs !== 0 && newMs > oldMs;
    case "LT":
      return oldMs === 0 || newMs < oldMs;
    default:
      return true;
  }
}

const conditions: ChoiceSyntax = {
  options: ["NX", "XX", "GT", "LT"],
  fault: "ERR Multiple condition flags specified",
};

export const expireSyntax: Omit<FieldSyntax, "command"> = {
  choices: [conditions],
  hasTime: false,
  argsPerField: 1,
  badCount: "ERR Parameter `numFields` should be greater than 0",
};

/** Takes them in any order, as Redis 8 does, and refuses others in the words of 7.4. */
function parseExpireOptions(
  args: Args,
  syntax: FieldSyntax,
  context: CommandContext,
): FieldOptions {
  try {
    return parseFieldOptions(args, syntax, context);
  } catch (error) {
    parseFields(
      args.slice(conditions.options.includes(optionOf(args[0])) ? 1 : 0),
      syntax.badCount,
    );
    throw error;
  }
}

function expire(name: string, unit: TimeUnit): CommandDefinition {
  const syntax: FieldSyntax = { command: name, ...expireSyntax };
  const execute = (context: CommandContext, [key, time, ...rest]: Args): Reply => {
    const deadlineMs = fieldDeadlineOf(time as Uint8Array, unit, context, name);
    const { chosen, fields } = parseExpireOptions(rest, syntax, context);
    const hash = changedHash(context, key as Uint8Array);
    const changes = new FieldChanges(context, key as Uint8Array, hash);
    const replies = fields.map((name) => {
      const field = hash.get(name);
      if (field === undefined) {
        return noSuchField;
      }
      return isMet(chosen[0], field.deadlineMs, deadlineMs)
        ? changes.setDeadline(field, deadlineMs)
        : conditionNotMet;
    });
    changes.notify("hexpire");
    return replies;
  };
  // As EXPIRE, and as in Redis 8.8. The flag is that of 7.4.
  return {
    name,
    arity: -6,
    flags: ["write", "denyoom", "fast"],
    isTakenWhenFull: () => true,
    execute,
  };
}

/** The time left, or the deadline itself. Parts of a second count as a whole one. */
function timeToLive(name: string, { milliseconds, isAbsolute }: TimeUnit): CommandDefinition {
  const execute: Command["execute"] = (context, [key, ...rest]) => {
    const hash = hashOf(context, key);
    return parseFields(rest).map((field) => {
      const deadlineMs = hash.get(field)?.deadlineMs;
      if (deadlineMs === undefined || deadlineMs === 0) {
        return deadlineMs === undefined ? noSuchField : noDeadline;
      }
      const time = isAbsolute
        ? toUnixMs(context.keySpace, deadlineMs)
        : Math.max(0, deadlineMs - context.nowMs);
      return Math.ceil(time / Number(milliseconds));
    });
  };
  const tips = isAbsolute ? [] : (["nondeterministic_output"] as const);
  return { name, arity: -5, flags: ["readonly", "fast"], tips, execute };
}

function hpersist(context: CommandContext, [key, ...rest]: Args): Reply {
  const fields = parseFields(rest);
  const hash = changedHash(context, key as Uint8Array);
  const changes = new FieldChanges(context, key as Uint8Array, hash);
  const replies = fields.map((name) => {
    const field = hash.get(name);
    if (field === undefined || field.deadlineMs === 0) {
      return field === undefined ? noSuchField : noDeadline;
    }
    return changes.setDeadline(field, 0);
  });
  changes.notify("hpersist");
  return replies;
}

const hgetexSyntax: FieldSyntax = {
  command: "hgetex",
  choices: [
    {
      options: ["PERSIST"],
      fault: "ERR Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified",
    },
  ],
  hasTime: true,
  argsPerField: 1,
  badCount: "ERR invalid number of fields",
};

function hgetex(context: CommandContext, [key, ...rest]: Args): Reply {
  const { chosen, deadlineMs = 0, fields } = parseFieldOptions(rest, hgetexSyntax, context);
  const hash = changedHash(context, key as Uint8Array);
  const changes = new FieldChanges(context, key as Uint8Array, hash);
  const values = fields.map((name) => {
    const field = hash.get(name);
    if (field !== undefined && chosen[0] !== undefined && field.deadlineMs !== deadlineMs) {
      changes.setDeadline(field, deadlineMs);
    }
    return field?.value ?? null;
  });
  changes.notify(deadlineMs === 0 ? "hpersist" : "hexpire");
  return values;
}

const hsetexSyntax: FieldSyntax = {
  command: "hsetex",
  choices: [
    {
      options: ["KEEPTTL"],
      fault: "ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified",
    },
    {
      options: ["FNX", "FXX"],
      fault: "ERR Only one of FXX or FNX arguments can be specified",
    },
    // As in Valkey: for the key.
    { options: ["NX", "XX"], fault: "ERR Only one of NX or XX arguments can be specified" },
  ],
  hasTime: true,
  argsPerField: 2,
  badCount: "ERR invalid number of fields",
};

function hsetex(context: CommandContext, [key, ...rest]: Args): Reply {
  const { chosen, deadlineMs, fields } = parseFieldOptions(rest, hsetexSyntax, context);
  const [time, condition, keyCondition] = chosen;
  const hash = changedHash(context, key as Uint8Array);
  const names = fields.filter((_, at) => at % 2 === 0);
  const isRefused =
    (keyCondition !== undefined && (hash.size === 0) === (keyCondition === "XX")) ||
    (condition !== undefined &&
      names.some((name) => (hash.get(name) === undefined) === (condition === "FXX")));
  if (isRefused) {
    return 0;
  }
  const changes = new FieldChanges(context, key as Uint8Array, hash);
  names.forEach((field, at) => {
    const value = fields[2 * at + 1] as Uint8Array;
    if (deadlineMs === undefined) {
      hash.set(field, value, time === "KEEPTTL" ? (hash.get(field)?.deadlineMs ?? 0) : 0);
    } else {
      changes.setDeadline({ field, value, deadlineMs: 0 }, deadlineMs);
    }
  });
  context.notify("h", "hset", key as Uint8Array);
  changes.notify("hexpire");
  return 1;
}

function hgetdel(context: CommandContext, [key, ...rest]: Args): Reply {
  const fields = parseFields(rest);
  const hash = changedHash(context, key as Uint8Array);
  const values = fields.map((name) => {
    const field = hash.get(name);
    hash.delete(name);
    return field?.value ?? null;
  });
  if (values.some((value) => value !== null)) {
    notifyRemoval(context, "hdel", key as Uint8Array);
  }
  return values;
}

export const fieldExpiryCommands: readonly Command[] = defineCommands("hash", [
  expire("hexpire", secondsFromNow),
  expire("hpexpire", millisecondsFromNow),
  expire("hexpireat", secondsSince1970),
  expire("hpexpireat", millisecondsSince1970),
  timeToLive("httl", secondsFromNow),
  timeToLive("hpttl", millisecondsFromNow),
  timeToLive("hexpiretime", secondsSince1970),
  timeToLive("hpexpiretime", millisecondsSince1970),
  { name: "hpersist", arity: -5, flags: ["write", "fast"], execute: hpersist },
  {
    name: "hgetex",
    arity: -5,
    flags: ["write", "fast"],
    keys: "RW access update",
    execute: hgetex,
  },
  { name: "hsetex", arity: -6, flags: ["write", "denyoom", "fast"], execute: hsetex },
  {
    name: "hgetdel",
    arity: -5,
    flags: ["write", "fast"],
    keys: "RW access delete",
    execute: hgetdel,
  },
]);
