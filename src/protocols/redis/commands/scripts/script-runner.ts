// Runs scripts inside of an execution: what they call are commands of the same transaction.

import { abortAt, commandNameBytesMax } from "../limits.ts";
import { emptyBytes, release03Level, totalLength, utf8 } from "../../../../base/index.ts";
import { type KeySpace, toUnixMs, type Work } from "../../../../state/keyspace/index.ts";
import type { RedisMessage } from "../../../../wire/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import {
  integerOf,
  latin1,
  notAnInteger,
  optionOf,
  parseInteger,
  syntaxError,
} from "../arguments/arguments.ts";
import type { CalledCommands } from "./called-commands.ts";
import type { Command } from "../command.ts";
import type { MemberQueries } from "./member-queries.ts";
import { parseSamples, usageOf } from "../keys/memory-usage.ts";
import { numberedKeysAt } from "../arguments/numbered-keys.ts";
import { type KeyRights, rangeOfChannel, rangesOfKeys, refusalOf } from "../rights.ts";
import type { ScriptEngine, ScriptHost } from "./script-engine.ts";
import {
  notAllowed,
  unknown,
  unsupported,
  unsupportedCommands,
  wrongArity,
} from "./script-errors.ts";
import type { ScriptLoads } from "./script-loads.ts";
import { askFollowers, askReceivers, infoInScript, pubsubInScript } from "./script-queries.ts";
import { calledNameOf } from "../subcommands.ts";
import { waitForDisks, waitForFollowers } from "../wait.ts";

const isReadOnly = new ErrorReply("ERR Write commands are not allowed from read-only scripts.");
export const outOfMemory: ErrorReply = new ErrorReply(
  "OOM command not allowed when used memory > 'maxmemory'.",
);

export const noFollowers: ErrorReply = new ErrorReply(
  "NOREPLICAS Not enough good replicas to write.",
);

const noKeyRight = new ErrorReply("ERR ACL failure in script: No permissions to access a key");
const noChannelRight = new ErrorReply(
  "ERR ACL failure in script: No permissions to access a channel",
);

/**
 * What all commands have in common that run a script or a function. It may use keys that they do
 * not name, so each of its calls is checked.
 */
export const runsScript: Omit<Command, "name" | "flags" | "execute"> = {
  arity: -3,
  group: "scripting",
  keys: [0, 0, 0],
  keysOf: numberedKeysAt(1),
  rangesOf: (databaseIndex, args) => rangesOfKeys(databaseIndex, numberedKeysAt(1)(args)),
};

/** Commands that are not on data, and which scripts may not call. */
const others = new Set(
  (
    "acl asking auth client cluster command config debug discard exec hello info latency memory " +
    "module monitor multi psubscribe psync punsubscribe quit readonly readwrite replicaof reset " +
    "role save sentinel shutdown slaveof slowlog ssubscribe subscribe sunsubscribe swapdb sync " +
    "unsubscribe unwatch wait waitaof watch"
  ).split(" "),
);

/** The rules of a user of ACL SETUSER. */
export interface ScriptAcl {
  denialInScript(name: string, args: readonly Uint8Array[], work: Work): ErrorReply | undefined;
}

/** What scripts share with the commands before and after them. */
export interface ScriptSurroundings {
  readonly engine: ScriptEngine;
  readonly loads: ScriptLoads;
  readonly keySpace: KeySpace;
  readonly nowMs: number;
  readonly random: () => number;
  readonly work: Work;
  /** Of the caller; undefined where everything is permitted. */
  readonly rights: KeyRights | undefined;
  /** Takes the place of `rights`. */
  readonly acl: ScriptAcl | undefined;
  /** Of those that all members know. */
  commandOf(name: string): Command | undefined;
  /** The quota is reached: scripts do not add to the data, unless their flags allow it. */
  readonly isFull: boolean;
  /** The cluster has fewer followers than demanded: scripts do not write. */
  readonly lacksFollowers: boolean;
  /** Takes note of what scripts call. */
  readonly called: CalledCommands;
  publish(message: RedisMessage): void;
  /** Takes the texts that a read would have stored, by their SHA-1. */
  readonly unknownScripts: Map<string, Uint8Array>;
  readonly queries: MemberQueries;
  /** As the member of the client has counted them unasked; undefined if it has not. */
  receiversOf(message: RedisMessage): number | undefined;
  /** Hears how many steps each script, or loading a library, has taken. */
  took(steps: number): void;
  runInScript(databaseIndex: number, command: Command, args: readonly Uint8Array[]): Reply;
}

/** What a script may do. */
export interface ScriptMode {
  readonly isReadOnly: boolean;
  readonly ignoresQuota: boolean;
}

/**
 * By the flags of the script, undefined when it tells none, and the command that runs it. Throws
 * ErrorReply when it may not run.
 */
export function scriptModeOf(
  flags: ReadonlySet<string> | undefined,
  isReadOnlyCommand: boolean,
  { isFull, lacksFollowers }: Pick<ScriptSurroundings, "isFull" | "lacksFollowers">,
): ScriptMode {
  if (flags === undefined) {
    return { isReadOnly: isReadOnlyCommand, ignoresQuota: false };
  }
  const writesNothing = flags.has("no-writes");
  if (isReadOnlyCommand && !writesNothing) {
    throw new ErrorReply("ERR Can not execute a script with write flag using *_ro command.");
  }
  if (lacksFollowers && !writesNothing) {
    throw noFollowers;
  }
  const ignoresQuota = flags.has("allow-oom");
  if (isFull && !writesNothing && !ignoresQuota) {
    throw new ErrorReply(
      "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'",
    );
  }
  return { isReadOnly: writesNothing, ignoresQuota };
}

export interface ScriptArguments {
  readonly keys: readonly Uint8Array[];
  readonly args: readonly Uint8Array[];
}

/** `args` begin with the number of keys. Throws ErrorReply. */
export function parseScriptArguments(
  args: readonly Uint8Array[],
  fault: string = notAnInteger,
): ScriptArguments {
  const count = parseInteger(args[0] as Uint8Array, fault);
  if (count > args.length - 1) {
    throw new ErrorReply("ERR Number of keys can't be greater than number of args");
  }
  if (count < 0n) {
    throw new ErrorReply("ERR Number of keys can't be negative");
  }
  const end = Number(count) + 1;
  return { keys: args.slice(1, end), args: args.slice(end) };
}

/** Commands for scripts that are not on data, and have other names than those. */
type OwnCommand = (calls: ScriptCalls, args: readonly Uint8Array[], usesReply: boolean) => Reply;

interface OwnEntry {
  readonly parameters: number;
  /** Those that may be left out. */
  readonly optional?: number;
  /** Any number may follow. */
  readonly isVariadic?: boolean;
  /** Below it there is no such entry. */
  readonly featureLevel?: number;
  /** For one of `others`, of which scripts may call a part. */
  readonly isAllowed?: (surroundings: ScriptSurroundings, args: readonly Uint8Array[]) => boolean;
  readonly execute: OwnCommand;
}

/** What is asked of a command at each call. */
interface Callee {
  readonly command: Command;
  readonly isAllowed: boolean;
  readonly writes: boolean;
  readonly onlyReads: boolean;
  readonly addsData: boolean;
}

/** Those that were called, by their names. Each feature level has its own definitions. */
const calleesByLevel: Map<string, Callee>[] = [];

function calleeOf(command: Command): Callee {
  const { flags } = command;
  return {
    command,
    isAllowed: !flags.includes("noscript"),
    writes: flags.includes("write"),
    onlyReads: flags.includes("readonly"),
    addsData: flags.includes("denyoom"),
  };
}

/** What one script calls. */
class ScriptCalls implements ScriptHost {
  readonly surroundings: ScriptSurroundings;
  readonly isReadOnly: boolean;
  /** The script may choose another one for what it calls. */
  databaseIndex: number;
  /** Once it has written, a script is not stopped half-way. */
  #mayAdd: boolean;
  /** What MEMORY USAGE calls for its answer needs no rule. */
  #isInOwnCommand = false;
  readonly #callees: Map<string, Callee>;

  constructor(surroundings: ScriptSurroundings, databaseIndex: number, mode: ScriptMode) {
    this.surroundings = surroundings;
    this.databaseIndex = databaseIndex;
    this.isReadOnly = mode.isReadOnly;
    this.#mayAdd = mode.ignoresQuota || !surroundings.isFull;
    this.#callees = calleesByLevel[surroundings.work.featureLevel] ??= new Map();
  }

  get random(): () => number {
    return this.surroundings.random;
  }

  get work(): Work {
    return this.surroundings.work;
  }

  get loads(): ScriptLoads {
    return this.surroundings.loads;
  }

  knows(name: Uint8Array): boolean {
    const text = name.length > commandNameBytesMax ? "" : latin1(name).toLowerCase();
    const isOwn = this.#ownEntry(text) !== undefined;
    return this.surroundings.commandOf(text) !== undefined || isOwn || others.has(text);
  }

  #ownEntry(name: string): OwnEntry | undefined {
    const own = ownCommands.get(name);
    return this.work.featureLevel >= (own?.featureLevel ?? 0) ? own : undefined;
  }

  call(name: string, args: readonly Uint8Array[], usesReply = true): Reply {
    this.work.read(args.length, totalLength(args));
    const callee = this.#callees.get(name) ?? this.#firstCallee(name);
    if (callee === undefined) {
      return this.#callOwn(name, args, usesReply);
    }
    const { command, writes } = callee;
    const refusal = this.#refusalOf(callee, args);
    if (refusal !== undefined) {
      return this.#reject(calledNameOf(command, args), refusal);
    }
    this.#mayAdd ||= writes;
    const { surroundings, databaseIndex } = this;
    surroundings.called.add(command.name, databaseIndex, args, calledNameOf(command, args));
    if (callee.onlyReads) {
      surroundings.called.reads.add(command, args);
    }
    return surroundings.runInScript(databaseIndex, command, args);
  }

  permits(name: Uint8Array, args: readonly Uint8Array[]): boolean {
    this.work.read(args.length, totalLength(args));
    return this.#lackingRight(latin1(name).toLowerCase(), args) === undefined;
  }

  #lackingRight(name: string, args: readonly Uint8Array[]): ErrorReply | undefined {
    const { acl, rights, work } = this.surroundings;
    if (acl !== undefined) {
      return this.#isInOwnCommand ? undefined : acl.denialInScript(name, args, work);
    }
    if (rights === undefined) {
      return undefined;
    }
    const command = this.surroundings.commandOf(name);
    if (command !== undefined) {
      return refusalOf(rights, command, this.databaseIndex, args) && noKeyRight;
    }
    if (name !== "publish" && name !== "spublish") {
      return undefined;
    }
    const { key, rangeEnd } = rangeOfChannel(args[0] ?? emptyBytes);
    return rights.write(key, rangeEnd) && noChannelRight;
  }

  #refusalOf(callee: Callee, args: readonly Uint8Array[]): ErrorReply | undefined {
    const wordCount = args.length + 1;
    const { arity } = callee.command;
    if (arity < 0 ? wordCount < -arity : wordCount !== arity) {
      return wrongArity;
    }
    if (!callee.isAllowed) {
      return notAllowed;
    }
    const lacking = this.#lackingRight(callee.command.name, args);
    if (lacking !== undefined) {
      return lacking;
    }
    if (this.isReadOnly && callee.writes) {
      return isReadOnly;
    }
    if (callee.writes && this.surroundings.lacksFollowers) {
      return noFollowers;
    }
    if (this.#mayAdd || !callee.addsData) {
      return undefined;
    }
    return callee.command.isTakenWhenFull?.(args) === true ? undefined : outOfMemory;
  }

  #reject(name: string | undefined, refusal: ErrorReply): ErrorReply {
    this.surroundings.called.reject(name, refusal);
    return refusal;
  }

  /** `name` is the text that callers have: it is found without being compared. */
  #firstCallee(name: string): Callee | undefined {
    const command = this.surroundings.commandOf(name);
    return command && this.#callees.getOrInsert(name, calleeOf(command));
  }

  #callOwn(name: string, args: readonly Uint8Array[], usesReply: boolean): Reply {
    const own = this.#ownEntry(name);
    if (own === undefined || own.isAllowed?.(this.surroundings, args) === false) {
      if (unsupportedCommands.has(name)) {
        abortAt(unsupported, this.work.featureLevel);
      }
      return others.has(name) ? this.#reject(name, notAllowed) : this.#reject(undefined, unknown);
    }
    const missing = own.parameters - args.length;
    if ((missing < 0 && own.isVariadic !== true) || missing > (own.optional ?? 0)) {
      return this.#reject(name, wrongArity);
    }
    const lacking = this.#lackingRight(name, args);
    if (lacking !== undefined) {
      return this.#reject(name, lacking);
    }
    const { called } = this.surroundings;
    called.add(name, this.databaseIndex, args);
    let reply: Reply;
    try {
      this.#isInOwnCommand = true;
      reply = own.execute(this, args, usesReply);
    } catch (error) {
      if (!(error instanceof ErrorReply)) {
        throw error;
      }
      reply = error;
    } finally {
      this.#isInOwnCommand = false;
    }
    if (reply instanceof ErrorReply) {
      abortAt(reply, this.work.featureLevel);
      called.fail(name, reply);
    }
    return reply;
  }

  took(steps: number): void {
    this.surroundings.took(steps);
  }
}

function publish(isSharded: boolean): OwnCommand {
  return ({ surroundings, isReadOnly: readsOnly }, args, usesReply) => {
    if (readsOnly) {
      return isReadOnly;
    }
    const [channel, text] = args;
    surroundings.work.keep(1, totalLength(args));
    const message = { channel: channel as Uint8Array, text: text as Uint8Array, isSharded };
    surroundings.publish(message);
    if (!usesReply) {
      // Asking would cost a second entry of the log.
      return 0;
    }
    return (
      surroundings.receiversOf(message) ?? askReceivers(surroundings, message.channel, isSharded)
    );
  };
}

const memoryUsage: OwnEntry = {
  parameters: 4,
  optional: 2,
  isAllowed: (_, [name]) => optionOf(name) === "USAGE",
  execute(calls, [, key = emptyBytes, ...options]) {
    const type = options.length === 1 ? new ErrorReply(syntaxError) : calls.call("type", [key]);
    if (type instanceof ErrorReply) {
      return type;
    }
    const database = calls.surroundings.keySpace.database(calls.databaseIndex);
    return usageOf(database, key, parseSamples(options));
  },
};

function query(parameters: number, answer: typeof infoInScript): OwnEntry {
  const execute: OwnCommand = ({ surroundings }, args) => answer(surroundings, args);
  return { parameters, isVariadic: true, execute };
}

function waiting(parameters: number, wait: typeof waitForFollowers): OwnEntry {
  const execute: OwnCommand = ({ surroundings }, args, usesReply) =>
    wait(args, () => (usesReply ? askFollowers(surroundings) : 0));
  return { parameters, featureLevel: release03Level, execute };
}

const ownCommands: ReadonlyMap<string, OwnEntry> = new Map<string, OwnEntry>([
  ["echo", { parameters: 1, execute: (_, [text]) => text as Uint8Array }],
  ["info", query(0, infoInScript)],
  ["pubsub", query(1, pubsubInScript)],
  ["memory", memoryUsage],
  ["wait", waiting(2, waitForFollowers)],
  ["waitaof", waiting(3, waitForDisks)],
  ["ping", { parameters: 1, optional: 1, execute: (_, [text]) => text ?? "PONG" }],
  ["publish", { parameters: 2, execute: publish(false) }],
  ["spublish", { parameters: 2, execute: publish(true) }],
  [
    "select",
    {
      parameters: 1,
      execute: (calls, [index]) => {
        const wanted = integerOf(index as Uint8Array);
        if (wanted === undefined) {
          return new ErrorReply(notAnInteger);
        }
        if (wanted < 0n || wanted >= 16n) {
          return new ErrorReply("ERR DB index is out of range");
        }
        calls.databaseIndex = Number(wanted);
        return "OK";
      },
    },
  ],
  [
    "time",
    {
      parameters: 0,
      execute: ({ surroundings: { keySpace, nowMs } }) => {
        const unixMs = toUnixMs(keySpace, nowMs);
        return [utf8(String(Math.floor(unixMs / 1000))), utf8(String((unixMs % 1000) * 1000))];
      },
    },
  ],
]);

/** For a script whose commands belong to the same transaction as its own. */
export function hostFor(
  surroundings: ScriptSurroundings,
  databaseIndex: number,
  mode: ScriptMode,
): ScriptHost {
  return new ScriptCalls(surroundings, databaseIndex, mode);
}
