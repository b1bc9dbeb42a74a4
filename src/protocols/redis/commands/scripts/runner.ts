// Executes the calls of a running script as commands of the same transaction, and checks their
// arity, flags and permissions.

import { emptyBytes, totalLength } from "../../../../base/index.ts";
import type { Work } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { latin1, notAnInteger, parseInteger } from "../arguments/arguments.ts";
import type { Command, CommandDefinition, ScriptClient, ScriptEnvironment } from "../command.ts";
import { numberedKeys } from "../key-specs.ts";
import { abortAt, commandNameBytesMax } from "../limits.ts";
import { missingCommands } from "../permissions/missing-commands.ts";
import { rangeOfChannel, refusalOf } from "../permissions/roles.ts";
import { calledCommand, type CommandSpec, fitsArity } from "../spec.ts";
import type { ScriptHost } from "./engine.ts";
import { notAllowed, unknownCommand, unsupported, wrongArityInScript } from "./errors.ts";
import type { ScriptLoads } from "./load-costs.ts";

export const writeInReadOnlyScript: ErrorReply = new ErrorReply(
  "ERR Write commands are not allowed from read-only scripts.",
);
export const outOfMemory: ErrorReply = new ErrorReply(
  "OOM command not allowed when used memory > 'maxmemory'.",
);

export const noFollowers: ErrorReply = new ErrorReply(
  "NOREPLICAS Not enough good replicas to write.",
);

const keyDenied = new ErrorReply("ERR ACL failure in script: No permissions to access a key");
const channelDenied = new ErrorReply(
  "ERR ACL failure in script: No permissions to access a channel",
);

/**
 * The definition of a command that runs a script or a function. That may use keys which the command
 * does not name, so each of its calls is checked.
 */
export function scriptCommand(
  name: string,
  isReadOnly: boolean,
  bodyOf: (isReadOnly: boolean) => Command["execute"],
): CommandDefinition {
  return {
    name,
    arity: -3,
    flags: [isReadOnly ? "readonly" : "write", "noscript"],
    keys: [numberedKeys(2, isReadOnly ? "RO access" : "RW access update")],
    execute: bodyOf(isReadOnly),
  };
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
  { isFull, lacksFollowers }: Pick<ScriptEnvironment, "isFull" | "lacksFollowers">,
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

/** The flags of a command, cached for each call. */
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

/** The host of one running script. */
class ScriptCalls implements ScriptHost, ScriptClient {
  readonly environment: ScriptEnvironment;
  readonly isReadOnly: boolean;
  /** The script may choose another one for what it calls. */
  databaseIndex: number;
  /** Once it has written, a script is not stopped half-way. */
  #mayAdd: boolean;
  /** What MEMORY USAGE calls for its answer needs no rule. */
  #isInConnectionCommand = false;
  readonly #callees: Map<string, Callee>;

  constructor(environment: ScriptEnvironment, databaseIndex: number, mode: ScriptMode) {
    this.environment = environment;
    this.databaseIndex = databaseIndex;
    this.isReadOnly = mode.isReadOnly;
    this.#mayAdd = mode.ignoresQuota || !environment.isFull;
    this.#callees = calleesByLevel[environment.work.featureLevel] ??= new Map();
  }

  get random(): () => number {
    return this.environment.random;
  }

  get work(): Work {
    return this.environment.work;
  }

  get loads(): ScriptLoads {
    return this.environment.loads;
  }

  knows(name: Uint8Array): boolean {
    const text = name.length > commandNameBytesMax ? "" : latin1(name).toLowerCase();
    return this.#specOf(text) !== undefined;
  }

  #specOf(name: string): CommandSpec | undefined {
    return this.environment.commandOf(name) ?? this.environment.connectionCommandOf(name);
  }

  call(name: string, args: readonly Uint8Array[], usesReply = true): Reply {
    this.work.read(args.length, totalLength(args));
    const callee = this.#callees.get(name) ?? this.#firstCallee(name);
    if (callee === undefined) {
      return this.#callOnConnection(name, args, usesReply);
    }
    const { command, writes } = callee;
    const refusal = this.#refusalOf(callee, args);
    if (refusal !== undefined) {
      return this.#reject(calledCommand(command, args).fullName, refusal);
    }
    this.#mayAdd ||= writes;
    const { environment, databaseIndex } = this;
    environment.called.add(
      command.name,
      databaseIndex,
      args,
      calledCommand(command, args).fullName,
    );
    if (callee.onlyReads) {
      environment.called.reads.add(command, args);
    }
    return environment.runInScript(databaseIndex, command, args);
  }

  permits(name: Uint8Array, args: readonly Uint8Array[]): boolean {
    this.work.read(args.length, totalLength(args));
    const command = this.#specOf(latin1(name).toLowerCase()) as CommandSpec;
    return this.#missingPermission(command, args) === undefined;
  }

  #missingPermission(spec: CommandSpec, args: readonly Uint8Array[]): ErrorReply | undefined {
    const { acl, permissions, work } = this.environment;
    if (acl !== undefined) {
      return this.#isInConnectionCommand ? undefined : acl.denialInScript(spec, args, work);
    }
    if (permissions === undefined) {
      return undefined;
    }
    const command = this.environment.commandOf(spec.name);
    if (command !== undefined) {
      return refusalOf(permissions, command, this.databaseIndex, args) && keyDenied;
    }
    if (spec.channels?.use !== "publish") {
      return undefined;
    }
    const { key, rangeEnd } = rangeOfChannel(args[0] ?? emptyBytes);
    return permissions.write(key, rangeEnd) && channelDenied;
  }

  #refusalOf(callee: Callee, args: readonly Uint8Array[]): ErrorReply | undefined {
    if (!fitsArity(callee.command, args)) {
      return wrongArityInScript;
    }
    if (!callee.isAllowed) {
      return notAllowed;
    }
    const denial = this.#missingPermission(callee.command, args);
    if (denial !== undefined) {
      return denial;
    }
    if (this.isReadOnly && callee.writes) {
      return writeInReadOnlyScript;
    }
    if (callee.writes && this.environment.lacksFollowers) {
      return noFollowers;
    }
    if (this.#mayAdd || !callee.addsData) {
      return undefined;
    }
    return callee.command.isTakenWhenFull?.(args) === true ? undefined : outOfMemory;
  }

  #reject(name: string | undefined, refusal: ErrorReply): ErrorReply {
    this.environment.called.reject(name, refusal);
    return refusal;
  }

  /** `name` is the text that callers have: it is found without being compared. */
  #firstCallee(name: string): Callee | undefined {
    const command = this.environment.commandOf(name);
    return command && this.#callees.getOrInsert(name, calleeOf(command));
  }

  #callOnConnection(name: string, args: readonly Uint8Array[], usesReply: boolean): Reply {
    const command = this.environment.connectionCommandOf(name);
    const callee = command && (command.inScript ? command : calledCommand(command, args));
    if (command === undefined || callee?.inScript === undefined) {
      if (
        command === undefined
          ? missingCommands.has(name) && !name.includes("|")
          : !command.flags.includes("noscript")
      ) {
        abortAt(unsupported, this.work.featureLevel);
      }
      return this.#reject(command?.name, command === undefined ? unknownCommand : notAllowed);
    }
    if (!fitsArity(callee, args) || args.length > (callee.scriptArgsMax ?? args.length)) {
      return this.#reject(name, wrongArityInScript);
    }
    const denial = this.#missingPermission(command, args);
    if (denial !== undefined) {
      return this.#reject(name, denial);
    }
    const { called } = this.environment;
    called.add(name, this.databaseIndex, args);
    let reply: Reply;
    try {
      this.#isInConnectionCommand = true;
      reply = callee.inScript(this, callee === command ? args : args.slice(1), usesReply);
    } catch (error) {
      if (!(error instanceof ErrorReply)) {
        throw error;
      }
      reply = error;
    } finally {
      this.#isInConnectionCommand = false;
    }
    if (reply instanceof ErrorReply) {
      abortAt(reply, this.work.featureLevel);
      called.fail(name, reply);
    }
    return reply;
  }

  took(steps: number): void {
    this.environment.took(steps);
  }
}

/** For a script whose commands belong to the same transaction as its own. */
export function hostFor(
  environment: ScriptEnvironment,
  databaseIndex: number,
  mode: ScriptMode,
): ScriptHost {
  return new ScriptCalls(environment, databaseIndex, mode);
}
