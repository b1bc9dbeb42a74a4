// The metadata that every command has, and what is derived from it. A definition says each fact
// once; nothing else lists commands by name.
//
// Scripts see flags, keys and ACL categories (`redis.acl_check_cmd`), so changing those of a
// released command needs a feature level.

import { fromUtf8 } from "../../../base/index.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { type Args, optionOf } from "./arguments/arguments.ts";
import {
  fixedPositionsOf,
  keyAt,
  type KeyFlags,
  type KeyPositions,
  keysBySpec,
  type KeySpec,
} from "./key-specs.ts";

export type CommandGroup =
  | "generic"
  | "string"
  | "bitmap"
  | "hash"
  | "list"
  | "set"
  | "sortedset"
  | "hyperloglog"
  | "geo"
  | "stream"
  | "json"
  | "bloom"
  | "scripting"
  | "pubsub"
  | "connection"
  | "transactions"
  | "server"
  | "cluster"
  | "sentinel";

/** As COMMAND reports them. */
export type CommandFlag =
  | "write"
  | "readonly"
  /** Refused at the quota. */
  | "denyoom"
  /** Among users with roles, for root alone. */
  | "admin"
  | "pubsub"
  | "noscript"
  | "blocking"
  | "loading"
  | "stale"
  | "fast"
  /** Needs no login, and no ACL rule. */
  | "no_auth"
  | "no_multi"
  | "movablekeys"
  | "allow_busy";

/** Flags that COMMAND does not report. */
export type Trait =
  /** Only members send it, in the log. */
  | "internal"
  /** It exists only to answer with an error that says what to do instead. */
  | "refused"
  /** ACL rules see its subcommands as plain arguments, as Redis does for DEBUG. */
  | "opaqueSubcommands"
  /** It only reports, so a transaction whose replies grow too large may leave it out. */
  | "report"
  /** Subscribers may send it in RESP2. */
  | "allowedWhileSubscribed"
  /** Executed at once after MULTI. */
  | "notQueued"
  /** It executes the queued commands, which are checked and recorded one by one. */
  | "executesQueue"
  /** Within a transaction it decides the database of the commands behind it. */
  | "selectsDatabase"
  /** It ends MONITOR before the connection could see it there. */
  | "endsMonitor"
  /** The choice of CLIENT CACHING outlasts it. */
  | "keepsCachingChoice"
  /**
   * Taken beyond the rate limit. Clients pipeline further commands behind it, which would run
   * outside their transaction, unguarded, or in another database.
   */
  | "notRateLimited"
  /** CLIENT PAUSE never stops it. */
  | "notPaused"
  /** CLIENT PAUSE WRITE stops it although it only reads. */
  | "pausedAsWrite"
  /**
   * It never waits, and neither depends on earlier commands of a batch nor changes their effect.
   */
  | "independent"
  /** It takes as long as its client asks, so it is not logged as slow. */
  | "sleeps"
  /** Refused after SCRIPT DEBUG YES. */
  | "debuggable"
  /** As a read it looks scripts up by their SHA-1. */
  | "readsScriptCache";

/** In Redis' order. */
export const allCategories = [
  "keyspace",
  "read",
  "write",
  "set",
  "sortedset",
  "list",
  "hash",
  "string",
  "bitmap",
  "hyperloglog",
  "geo",
  "stream",
  "pubsub",
  "admin",
  "fast",
  "slow",
  "blocking",
  "dangerous",
  "connection",
  "transaction",
  "scripting",
  "json",
  "bloom",
] as const;

export type Category = (typeof allCategories)[number];

/** Clients decide by tips which replies to cache, where to send a command, and how to merge. */
export type Tip =
  | "nondeterministic_output"
  | "nondeterministic_output_order"
  | `request_policy:${"all_nodes" | "all_shards" | "multi_shard" | "special"}`
  | `response_policy:${"all_succeeded" | "one_succeeded" | "special"}`
  | `response_policy:agg_${"sum" | "min" | "logical_and"}`;

/**
 * What a definition says beside its body. Functions get the arguments behind the command's name,
 * so those of a subcommand begin with its own. They take any arguments without throwing.
 */
export interface Metadata {
  /** In lower case. */
  readonly name: string;
  /** Counts the name, and that of a subcommand too. Negative for "at least". */
  readonly arity: number;
  /** A subcommand has those of its container as well. "movablekeys" follows from `keys`. */
  readonly flags?: readonly CommandFlag[];
  /** A subcommand has those of its container as well. */
  readonly traits?: readonly Trait[];
  /** Flags alone stand for one key in the first argument. */
  readonly keys?: KeyFlags | readonly KeySpec[];
  /** For keys that no index leads to. All but the first get the flags of the last spec. */
  readonly findKeys?: (args: Args) => Args;
  /** Where options make it use its keys less than `keys` says. */
  readonly keyFlags?: (args: Args) => KeyFlags;
  /** To publish it names a channel first. Otherwise all its arguments are channels or patterns. */
  readonly channels?: {
    readonly use: "publish" | "subscribe" | "unsubscribe";
    readonly kind: "channels" | "patterns" | "shardChannels";
  };
  /** In place of the category of its group. Those that its flags imply are added. */
  readonly categories?: readonly Category[];
  readonly tips?: readonly Tip[];
  /** Members below this level do not know it. */
  readonly featureLevel?: number;
  /** The arguments as MONITOR and SLOWLOG show them: without passwords. */
  readonly redact?: (args: Args) => Args;
  /** For HELP: what follows the name of a subcommand, and a sentence about it. */
  readonly usage?: string;
  readonly doc?: string;
}

interface Derived {
  /** As "client|list" for a subcommand. */
  readonly fullName: string;
  readonly group: CommandGroup;
  readonly flags: readonly CommandFlag[];
  readonly traits: readonly Trait[];
  readonly keys: readonly KeySpec[];
  readonly keyPositions: KeyPositions;
  readonly categories: readonly Category[];
  readonly tips: readonly Tip[];
}

/** A definition with its defaults filled in. */
export type Resolved<Definition> = Omit<Definition, keyof Derived> & Derived;

export interface CommandSpec extends Resolved<Metadata> {
  /** By their names in upper case. */
  readonly subcommands?: ReadonlyMap<string, CommandSpec>;
}

/** A command that consists of subcommands. HELP is added to them. */
export interface ContainerMetadata extends Omit<Metadata, "arity"> {
  /** -2 unless told. */
  readonly arity?: number;
}

const categoriesOfFlags: Readonly<Partial<Record<CommandFlag, readonly Category[]>>> = {
  write: ["write"],
  readonly: ["read"],
  admin: ["admin", "dangerous"],
  pubsub: ["pubsub"],
  blocking: ["blocking"],
};

const categoriesOfGroups: Readonly<Partial<Record<CommandGroup, readonly Category[]>>> = {
  generic: ["keyspace"],
  transactions: ["transaction"],
  // Its commands have the flag instead.
  pubsub: [],
};

function categoriesOf(
  group: CommandGroup,
  flags: readonly CommandFlag[],
  given = categoriesOfGroups[group] ?? allCategories.filter((category) => category === group),
): Category[] {
  // What a script reads or writes is decided by the commands that it calls.
  const implied = group === "scripting" ? [] : flags.flatMap((flag) => categoriesOfFlags[flag]);
  const all = [...given, ...implied, flags.includes("fast") ? "fast" : "slow"];
  return allCategories.filter((category) => all.includes(category));
}

export function resolveCommand<Definition extends Metadata>(
  group: CommandGroup,
  definition: Definition,
): Resolved<Definition> {
  const { name, flags = [], traits = [], tips = [], keys: given = [] } = definition;
  const keys = typeof given === "string" ? [keyAt(1, given)] : given;
  const fixed = keys.map(fixedPositionsOf).filter((positions) => positions !== undefined);
  const [first = 0, , step = 0] = fixed[0] ?? [];
  return {
    ...definition,
    fullName: name,
    group,
    flags: fixed.length < keys.length ? [...flags, "movablekeys"] : flags,
    traits,
    keys,
    keyPositions: [first, fixed.at(-1)?.[1] ?? 0, step],
    categories: categoriesOf(group, flags, definition.categories),
    tips,
  };
}

/** `bodyOf` makes the body of HELP from its reply. */
export function resolveContainer<Container extends ContainerMetadata, Body>(
  group: CommandGroup,
  container: Container,
  definitions: readonly (Metadata & Body)[],
  bodyOf: (help: Reply) => Body,
): Resolved<{ arity: number } & Container> & {
  readonly subcommands: ReadonlyMap<string, Resolved<Metadata & Body>>;
} {
  const own = resolveCommand(group, { arity: -2, ...container });
  const isOpaque = own.traits.includes("opaqueSubcommands");
  const help = {
    name: "help",
    arity: 2,
    keys: [],
    traits: ["report"],
    doc: "Print this help.",
  } as const;
  const all = [...definitions, { ...help, ...bodyOf(helpOf(own.name, [...definitions, help])) }];
  const subcommands = all.map((definition: Metadata & Body) => {
    const flags = [...new Set([...own.flags, ...(definition.flags ?? [])])];
    const implying = isOpaque || definition.name !== help.name ? flags : [];
    return {
      ...resolveCommand(group, { keys: own.keys, ...definition, flags } as Metadata & Body),
      fullName: `${own.name}|${definition.name}`,
      traits: [...own.traits, ...(definition.traits ?? [])],
      categories: categoriesOf(group, implying, definition.categories ?? container.categories),
    };
  });
  return {
    ...own,
    categories: isOpaque ? own.categories : categoriesOf(group, [], container.categories ?? []),
    subcommands: new Map(subcommands.map((each) => [each.name.toUpperCase(), each])),
  };
}

function helpOf(container: string, subcommands: readonly Metadata[]): Reply {
  return [
    `${container.toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`,
    ...subcommands.flatMap(({ name, usage, doc = "" }) => [
      usage === undefined ? name.toUpperCase() : `${name.toUpperCase()} ${usage}`,
      ...doc.split("\n").map((line) => `    ${line}`),
    ]),
  ];
}

/** Whether there are as many arguments behind the command's name as its arity asks for. */
export function fitsArity({ arity }: Pick<Metadata, "arity">, args: readonly unknown[]): boolean {
  return arity < 0 ? args.length + 1 >= -arity : args.length + 1 === arity;
}

export function wrongArity(name: string): ErrorReply {
  return new ErrorReply(`ERR wrong number of arguments for '${name}' command`);
}

/** The subcommand that `args` choose, or else the command itself. */
export function calledCommand<Spec extends { readonly subcommands?: ReadonlyMap<string, Spec> }>(
  command: Spec,
  args: Args,
): Spec {
  return command.subcommands?.get(optionOf(args[0])) ?? command;
}

/** Throws ErrorReply for an unknown subcommand, and for a wrong number of arguments. */
export function parseSubcommand<Spec extends CommandSpec>(
  container: string,
  subcommands: ReadonlyMap<string, Spec>,
  args: Args,
): Spec {
  const subcommand = subcommands.get(optionOf(args[0]));
  if (subcommand === undefined) {
    const typed = quoted(args[0] as Uint8Array);
    throw new ErrorReply(`ERR unknown subcommand ${typed}. Try ${container.toUpperCase()} HELP.`);
  }
  if (!fitsArity(subcommand, args)) {
    throw wrongArity(subcommand.fullName);
  }
  return subcommand;
}

/** What a client has typed, as error replies show it. */
export function quoted(typed: Uint8Array): string {
  return `'${fromUtf8(typed.subarray(0, 128))}'`;
}

/** For arguments that a subcommand does not have. `args` begin with its name. */
export function subcommandSyntaxError(container: string, args: Args): ErrorReply {
  const typed = quoted(args[0] as Uint8Array);
  return new ErrorReply(
    `ERR unknown subcommand or wrong number of arguments for ${typed}. Try ${container} HELP.`,
  );
}

function keyOwnerOf(command: CommandSpec, args: Args): CommandSpec {
  const called = calledCommand(command, args);
  return called.keys.length > 0 ? called : command;
}

/** The keys among the arguments. */
export function keysOf(command: CommandSpec, args: Args): Args {
  const { keys, findKeys } = keyOwnerOf(command, args);
  if (findKeys !== undefined) {
    return findKeys(args);
  }
  return keys.length === 1
    ? keysBySpec(keys[0] as KeySpec, args)
    : keys.flatMap((spec) => keysBySpec(spec, args));
}

/** The same, each with what the command does to it. */
export function keysWithFlags(
  command: CommandSpec,
  args: Args,
): readonly (readonly [key: Uint8Array, flags: KeyFlags])[] {
  const { keys, findKeys, keyFlags } = keyOwnerOf(command, args);
  const pairOf = (key: Uint8Array, { flags }: KeySpec) => [key, keyFlags?.(args) ?? flags] as const;
  return (
    findKeys?.(args).map((key, at) => pairOf(key, keys.at(at === 0 ? 0 : -1) as KeySpec)) ??
    keys.flatMap((spec) => keysBySpec(spec, args).map((key) => pairOf(key, spec)))
  );
}

/** The channels or patterns among the arguments that its caller must be permitted. */
export function channelsOf({ channels }: CommandSpec, args: Args): Args {
  return channels?.use === "subscribe" ? args : args.slice(0, channels?.use === "publish" ? 1 : 0);
}

/** The arguments as other people may see them. */
export function shownArguments(command: CommandSpec, args: Args): Args {
  return (calledCommand(command, args).redact ?? command.redact)?.(args) ?? args;
}
