// The definition of a command on data, and the context in which it is executed. Every member
// executes a write on the same state and must come to the same result, so `execute` is a pure
// function of its arguments.
//
// To add a command, give it an entry in the `defineCommands` of its family, with the `featureLevel`
// of the coming release, and a test.

import { release03Level } from "../../../base/index.ts";
import type { PermissionChecker } from "../../../node/handle.ts";
import type { Database, Deletion, KeySpace, Visit, Work } from "../../../state/keyspace/index.ts";
import type { KeyRange } from "../../../state/mvcc/contract.ts";
import type { RedisMessage } from "../../../wire/index.ts";
import type { ErrorReply } from "../resp/reply.ts";
import { type Reply } from "../resp/reply.ts";
import { type Args, latin1, optionOf } from "./arguments/arguments.ts";
import type { KeyFlags } from "./key-specs.ts";
import type { CalledCommands } from "./scripts/called-commands.ts";
import type { MemberQueries } from "./scripts/member-queries.ts";
import type { ScriptEngine } from "./scripts/engine.ts";
import type { ScriptLoads } from "./scripts/load-costs.ts";
import {
  type CommandGroup,
  type CommandSpec,
  type ContainerMetadata,
  keysWithFlags,
  type Metadata,
  parseSubcommand,
  resolveCommand,
  resolveContainer,
} from "./spec.ts";

/**
 * The classes of `notify-keyspace-events`: generic, string, list, set, hash, sorted set, stream,
 * JSON and Bloom filter, expired, evicted, new key, key miss. Subscribers do not hear of "-": any
 * key may have changed. In place of a key, its event "swapdb" has the two databases.
 */
export type EventClass =
  "g" | "$" | "l" | "s" | "h" | "z" | "t" | "d" | "x" | "e" | "n" | "m" | "-";

export interface CommandContext {
  /** The selected database. */
  readonly database: Database;
  readonly databaseIndex: number;
  readonly keySpace: KeySpace;
  /**
   * Counts the keys, elements and bytes that were used. A command that does more with them adds
   * that.
   */
  readonly work: Work;
  /** By the clock of the state, as all stored times. Clients use Unix time (expiry/clock.ts). */
  readonly nowMs: number;
  /** From 0 to below 1; the same on every member. */
  readonly random: () => number;
  /** As streams/trimming.ts takes them. */
  readonly streamNodeEntries: number;
  readonly streamNodeBytes: number;
  /** That of the cluster in the log, and the newest one in reads. */
  readonly featureLevel: number;
  /** That of the cluster in reads too, for a reply that clients may take to another member. */
  readonly clusterLevel: number;
  /**
   * Reports a changed key to subscribers of keyspace events and to blocked clients. To be called
   * once the command has succeeded, for each key and event as Redis does.
   */
  readonly notify: Notify;
  /** Of the caller of a write; empty without authentication. */
  readonly user: string;
  /** Whether a script has called the command. */
  readonly isInScript: boolean;
  /** Whether a master of Redis has executed it before, and passed it on (replica.ts). */
  readonly isReplicated: boolean;
  /** Undefined where the reply must be made at once: in scripts, and in the log. */
  readonly deferring: Deferring | undefined;
  /** For scripts, whose commands belong to the same transaction. */
  readonly scripts: ScriptEnvironment;
}

/** `databaseIndex` is that of the selected database unless told. */
export type Notify = (
  eventClass: EventClass,
  event: string,
  key: Uint8Array,
  databaseIndex?: number,
) => void;

/** How a client blocks when its command has found nothing. */
export interface Wait {
  /** Milliseconds; Infinity for no limit. */
  readonly timeoutMs: number;
  /** One of them must get something. */
  readonly keys: readonly Uint8Array[];
  /** What the keys must hold to end the wait. */
  readonly type: "list" | "zset" | "stream";
  /** How many elements the command takes at most; 1 unless told. */
  readonly wanted?: number;
  /**
   * For a command on a list that takes `wanted` elements or none. Its clients have a wait queue for
   * that number, where they hold up nobody who would take fewer.
   */
  readonly isExact?: boolean;
  /**
   * For entries that are given to one consumer of a group: the group, one character for each byte
   * of its name. Each group has its own wait queue. Without it, every client gets all entries of a
   * stream.
   */
  readonly consumerGroup?: string | undefined;
  /** For a consumer that also takes pending entries: for how long they must have been idle. */
  readonly idleMsMin?: number | undefined;
  /** The arguments for another attempt on some of the keys. */
  readonly argsFor: (keys: readonly Uint8Array[]) => readonly Uint8Array[];
  /**
   * For arguments such as "$" that mean "from now on": the commands that resolve them, and the wait
   * that follows from their replies.
   */
  readonly fromNow?: {
    readonly questions: readonly (readonly [name: string, ...args: Uint8Array[]])[];
    readonly fixed: (replies: readonly Reply[]) => Wait;
  };
}

/** Pages of a database, which are read one after the other. */
export interface Pages {
  /** About as many elements as all of them have. Asking may cost a read. */
  readonly elementCount: number;
  /**
   * Reads the next one, and changes nothing, since it may be called again. What it returns takes
   * the page over, and tells whether another one is wanted.
   */
  read(database: Database): () => boolean;
}

/**
 * The body of a command whose reading may be long (long-reads.ts). Once it has yielded, it reads
 * only by what it yields.
 */
export type Reading<Result = Reply> = Generator<Visit | Pages, Result, undefined>;

/** What is left of a `Reading`. */
export interface LongRead {
  readonly elementCount: number;
  readonly next: Visit | Pages;
  readonly rest: Reading;
}

export interface Deferring {
  /** A command that looks at no more elements is executed at once. */
  readonly elementsAtOnceMax: number;
  /** Returns a placeholder. The command returns it, and the result of `read` replaces it. */
  defer(read: LongRead): Reply;
}

export type KeyPermissions = Pick<PermissionChecker, "read" | "write">;

/** The rules of a user of ACL SETUSER. */
export interface ScriptAcl {
  denialInScript(
    command: CommandSpec,
    args: readonly Uint8Array[],
    work: Work,
  ): ErrorReply | undefined;
}

/** What scripts share with the commands before and after them. */
export interface ScriptEnvironment {
  readonly engine: ScriptEngine;
  readonly loads: ScriptLoads;
  readonly keySpace: KeySpace;
  readonly nowMs: number;
  readonly random: () => number;
  readonly work: Work;
  /** Of the caller; undefined where everything is permitted. */
  readonly permissions: KeyPermissions | undefined;
  /** Takes the place of `permissions`. */
  readonly acl: ScriptAcl | undefined;
  /** A command on data, if all members know it. */
  commandOf(name: string): Command | undefined;
  connectionCommandOf(name: string): ConnectionCommandSpec | undefined;
  /** The quota is reached: scripts do not add to the data, unless their flags allow it. */
  readonly isFull: boolean;
  /** The cluster has fewer followers than demanded: scripts do not write. */
  readonly lacksFollowers: boolean;
  /** Records what scripts call. */
  readonly called: CalledCommands;
  publish(message: RedisMessage): void;
  /** Collects the scripts that a read would have stored, by their SHA-1. */
  readonly unknownScripts: Map<string, Uint8Array>;
  readonly queries: MemberQueries;
  /** As the client's member has counted them in advance; undefined if it has not. */
  receiversOf(message: RedisMessage): number | undefined;
  /** Adds the work of a script, or of loading a library. */
  took(steps: number): void;
  runInScript(databaseIndex: number, command: Command, args: readonly Uint8Array[]): Reply;
}

/**
 * "lookup" counts as a hit or miss, and leaves the key as old as it is. "silentLookup" is the same
 * without the event `keymiss`. "fetch" is a write that answers the value, and counts too.
 */
export type UseKind = "none" | "lookup" | "silentLookup" | "read" | "write" | "fetch";

/**
 * `args` as for the functions of `Metadata`; for those that execute, their number fits the arity.
 */
interface Behavior {
  /**
   * For a command with the flag "write" that changes something only with some options. Without them
   * it is executed as a read, and costs no log entry.
   */
  readonly writes?: (args: Args) => boolean;
  /** For a command with the flag "denyoom" that may also free space: it runs at the quota then. */
  readonly isTakenWhenFull?: (args: Args) => boolean;
  /**
   * The key ranges that a role needs, where these are not just its keys in the selected database.
   */
  readonly rangesOf?: (databaseIndex: number, args: Args) => readonly KeyRange[];
  /**
   * Its first argument that leads to keys which it does not name. Its caller needs all keys then.
   */
  readonly keyPattern?: (args: Args) => Uint8Array | undefined;
  /** For statistics and eviction. "write" or "read" unless told. */
  readonly keyUse?: UseKind | ((args: Args) => UseKind);
  /** The keys of a write that count as hits or misses. Unless told, those with the flag RO. */
  readonly sourceKeys?: (args: Args) => Args;
  /** About how many records it may touch, beyond one for each argument. Batches are sized by it. */
  readonly cost?: (args: Args) => number;
  /**
   * For a blocking command. `execute` never blocks: it answers null when it finds nothing, and the
   * client's member has it executed again when there may be something. Throws ErrorReply.
   */
  readonly waits?: (args: Args) => Wait | undefined;
  /** About how many elements it adds to its last key, for which blocked clients may wait. */
  readonly addedCount?: (args: Args) => number;
  /**
   * For a blocking pop whose reply no client has received. `popped` follows the key in that reply.
   * For each element, the outermost first: a command that adds it, and its arguments behind the
   * key.
   */
  readonly putBack?: (args: Args, popped: readonly Reply[]) => readonly Args[];
  /**
   * For a command that delivers a backlog: its arguments for at most `countMax` elements. One that
   * is too much work is tried again with these, or its client would never catch up.
   */
  readonly withFewer?: (args: Args, countMax: number) => Args;
  /**
   * Throws ErrorReply before it changes anything, and WrongTypeError likewise. MissingRecords must
   * pass through.
   */
  execute(context: CommandContext, args: Args): Reply;
}

/**
 * Without `keys`, the first argument is a key that it reads ("RO access") or, with the flag
 * "write", updates ("RW update"). The flag "blocking" follows from `waits`.
 */
export interface CommandDefinition extends Metadata, Behavior {}

export interface Command extends CommandSpec, Behavior {
  readonly subcommands?: ReadonlyMap<string, Command>;
}

export function defineCommand(group: CommandGroup, definition: CommandDefinition): Command {
  const { flags = [], waits } = definition;
  const command = resolveCommand<CommandDefinition>(group, {
    keys: flags.includes("write") ? "RW update" : "RO access",
    ...definition,
    flags: waits === undefined ? flags : [...flags, "blocking"],
  });
  const { keys } = command;
  const isSource = (keyFlags: KeyFlags): boolean => keyFlags.startsWith("RO");
  const sourceKeys = (args: Args): Args =>
    keysWithFlags(command, args).flatMap(([key, keyFlags]) => (isSource(keyFlags) ? [key] : []));
  return {
    // What a script calls counts by itself.
    ...((group === "scripting" || keys.length === 0) && { keyUse: "none" }),
    ...(keys.length > 1 && keys.some((spec) => isSource(spec.flags)) && { sourceKeys }),
    ...command,
  };
}

export function defineCommands(
  group: CommandGroup,
  definitions: readonly CommandDefinition[],
): readonly Command[] {
  return definitions.map((definition) => defineCommand(group, definition));
}

/** It has the flags "write" and "denyoom" if one of its subcommands has. */
export function defineContainer(
  group: CommandGroup,
  metadata: ContainerMetadata & Pick<Behavior, "keyUse">,
  definitions: readonly CommandDefinition[],
): Command {
  const container = resolveContainer(
    group,
    metadata,
    definitions,
    (help): Behavior => ({
      execute: () => help,
    }),
  );
  const { name, subcommands, keys } = container;
  const flagsOf = ([chosen]: Args) => subcommands.get(optionOf(chosen))?.flags ?? [];
  return {
    ...(keys.length === 0 && { keyUse: "none" }),
    ...container,
    flags: [...new Set([...subcommands.values()].flatMap(({ flags }) => flags))],
    writes: (args) => flagsOf(args).includes("write"),
    isTakenWhenFull: (args) => !flagsOf(args).includes("denyoom"),
    execute: (context, args) => parseSubcommand(name, subcommands, args).execute(context, args),
  };
}

export function isWrite(command: Command, args: Args): boolean {
  return command.flags.includes("write") && command.writes?.(args) !== false;
}

/** What the trash tells of a flush. Release 0.2 has no trash. */
export function deletionBy(context: CommandContext, command: string): Deletion | undefined {
  const { featureLevel, user, nowMs } = context;
  return featureLevel < release03Level ? undefined : { command, user, clockMs: nowMs };
}

/** For `cost`: the count that a pop has behind its key. */
export function countBehindKey(args: Args): number {
  return costOfCount(args[1]);
}

/** For `cost`: the count behind the option COUNT or EXACTLY. */
export function countOption(args: Args): number {
  const at = args.findIndex((arg) => /^(?:COUNT|EXACTLY)$/.test(optionOf(arg)));
  return at < 0 ? 0 : costOfCount(args[at + 1]);
}

function costOfCount(count: Uint8Array | undefined): number {
  return count === undefined ? 0 : Math.max(0, Number(latin1(count)) || 0);
}

/** What a script has in place of a connection. */
export interface ScriptClient {
  readonly environment: ScriptEnvironment;
  readonly isReadOnly: boolean;
  databaseIndex: number;
  /** Calls a command on data, which needs no ACL rule. */
  call(name: string, args: Args): Reply;
}

/** A command on the connection or the member, as scripts see it. */
export interface ConnectionCommandSpec extends CommandSpec {
  /**
   * Its body in scripts, which like that of a command on data must give the same on every member.
   * `args` follow the name of a subcommand. Without it a script is refused the command, and rolled
   * back unless that has the flag "noscript", since Redis would have executed it.
   */
  readonly inScript?: (client: ScriptClient, args: Args, usesReply: boolean) => Reply;
  /** Scripts may give it no more arguments than these, although its arity is open. */
  readonly scriptArgsMax?: number;
  readonly subcommands?: ReadonlyMap<string, ConnectionCommandSpec>;
}

/** What scripts need from outside the deterministic core. Every member must have the same. */
export interface ScriptRuntime {
  readonly engine: ScriptEngine;
  /** By name. */
  readonly connectionCommands: ReadonlyMap<string, ConnectionCommandSpec>;
}
