// COMMAND: what commands there are. Clients ask which arguments are keys.

import { ownValue, utf8 } from "../../../base/index.ts";
import { latin1, lowerCase, optionOf, syntaxError } from "../commands/arguments/arguments.ts";
import { categoriesOf, namesOf } from "../commands/categories.ts";
import type { Command } from "../commands/command.ts";
import { withFlags } from "../commands/key-access.ts";
import type { Session } from "../session/session.ts";
import { checkPatternLength, Glob } from "../glob.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply, MapReply, nullArray, type Reply, SetReply } from "../resp/reply.ts";
import {
  type CommandEntry,
  type CommandLookup,
  container,
  type Context,
  fitsArity,
  type SessionCommand,
  type Subcommand,
} from "./command.ts";
import { keysAmong, noKeys } from "./command-table.ts";
import { tipsOf } from "./command-tips.ts";
import { keySpecificationsOf, shardChannelPositions } from "./key-specifications.ts";

type Parts = Pick<Context, "commands">;

const unknownCommand = "ERR Invalid command specified";
const verticalBar = 0x7c;
/** Far more than there are. The description of one takes kilobytes. */
const describedMax = 4_096;

/** In Redis the subcommands are an array only if there are any. */
const none = new SetReply([]);

/** A subcommand has the flags of its command, but "denyoom" only if it is refused. */
function flagsOf({ onData, onSession }: CommandEntry, subcommand?: string): readonly string[] {
  const flags = onData?.flags ?? onSession?.flags ?? [];
  const isTaken = subcommand !== undefined && onData?.isTakenWhenFull?.([utf8(subcommand)]);
  return isTaken === true ? flags.filter((flag) => flag !== "denyoom") : flags;
}

/** `subcommand` is one of `entry.subcommands`. */
function describe(entry: CommandEntry, subcommand?: string): Reply {
  const { name, arity, onData, onSession, subcommands = {} } = entry;
  const keys = onData?.keys ?? onSession?.keys ?? shardChannelPositions.get(name) ?? noKeys;
  const flags = new SetReply([...flagsOf(entry, subcommand)]);
  const fullName = subcommand === undefined ? name : `${name}|${subcommand.toLowerCase()}`;
  const categories = new SetReply(categoriesOf(fullName).map((category) => `@${category}`));
  if (subcommand === undefined) {
    const rows = Object.keys(subcommands).map((each) => describe(entry, each));
    const tipsAndKeys = tipsAndKeysOf(name, rows.length === 0 ? keys : noKeys);
    return [
      utf8(name),
      arity,
      flags,
      ...keys,
      categories,
      ...tipsAndKeys,
      rows.length === 0 ? none : rows,
    ];
  }
  const own = subcommand.toLowerCase();
  const ownKeys = onSession?.subcommands?.find((each) => each.name === own)?.keys ?? keys;
  const positions = own === "help" ? noKeys : ownKeys;
  const head = [utf8(fullName), subcommands[subcommand] as number, flags];
  return [...head, ...positions, categories, ...tipsAndKeysOf(fullName, positions), none];
}

function tipsAndKeysOf(name: string, positions: Command["keys"]): Reply[] {
  return [tipsOf(name), keySpecificationsOf(name, positions)];
}

/** Of a command, or of a subcommand such as "client|list". */
function describeNamed(commands: CommandLookup, name: Uint8Array): Reply {
  const at = name.indexOf(verticalBar);
  const entry = commands.get(at < 0 ? name : name.subarray(0, at));
  const subcommand = at < 0 ? undefined : optionOf(name.subarray(at + 1));
  const isKnown = subcommand === undefined || Object.hasOwn(entry?.subcommands ?? {}, subcommand);
  return entry !== undefined && isKnown ? describe(entry, subcommand) : nullArray;
}

/** The keys among the arguments of a command, which begin with its name. Throws ErrorReply. */
function findKeys(commands: CommandLookup, [name, ...args]: readonly Uint8Array[]) {
  const entry = name === undefined ? undefined : commands.get(name);
  if (entry === undefined) {
    throw new ErrorReply(unknownCommand);
  }
  const arity = ownValue(entry.subcommands ?? {}, optionOf(args[0])) ?? entry.arity;
  if (!fitsArity(arity, args.length + 1)) {
    throw new ErrorReply("ERR Invalid number of arguments specified for command");
  }
  const keys = keysAmong(entry, args);
  // A script may do without.
  if (keys.length === 0 && entry.onData?.group !== "scripting") {
    throw new ErrorReply("ERR The command has no key arguments");
  }
  return { name: entry.name, args, keys };
}

function getKeysAndFlags(
  _session: Session,
  words: readonly Uint8Array[],
  { commands }: Parts,
): Answer {
  const { name, args, keys } = findKeys(commands, words);
  return withFlags(name, args, keys).map(([key, flags]) => [key, new SetReply(flags)]);
}

function listNames(_session: Session, args: readonly Uint8Array[], { commands }: Parts): Answer {
  const [filter, kind, value] = args;
  let isListed: Filter = () => true;
  if (filter !== undefined) {
    if (optionOf(filter) !== "FILTERBY" || value === undefined || args.length > 3) {
      throw new ErrorReply(syntaxError);
    }
    isListed = filterOf(optionOf(kind), value);
  }
  return commands.entries.flatMap(namesOf).filter(isListed).map(utf8);
}

/** `name` is that of the command or of a subcommand. */
type Filter = (name: string) => boolean;

function filterOf(kind: string, value: Uint8Array): Filter {
  switch (kind) {
    case "PATTERN": {
      checkPatternLength(value);
      const glob = new Glob(lowerCase(value));
      return (name) => glob.matches(utf8(name));
    }
    case "ACLCAT":
      return (name) => categoriesOf(name).includes(latin1(value).toLowerCase());
    case "MODULE":
      return () => false;
    default:
      throw new ErrorReply(syntaxError);
  }
}

function describeMany(
  _session: Session,
  names: readonly Uint8Array[],
  { commands }: Parts,
): Answer {
  if (names.length === 0) {
    return commands.entries.map((entry) => describe(entry));
  }
  if (names.length > describedMax) {
    throw new ErrorReply(`ERR more than ${describedMax} commands`);
  }
  return names.map((name) => describeNamed(commands, name));
}

/** Without names redis-cli asks for its help. At an error it shows its own, which tells more. */
function documentation(
  _session: Session,
  names: readonly Uint8Array[],
  { commands }: Parts,
): Answer {
  if (names.length === 0) {
    throw new ErrorReply("ERR name the commands of which you want to know");
  }
  const entries = names.map((name) => commands.get(name)).filter((each) => each !== undefined);
  return new MapReply(
    entries.flatMap(({ name, onData, onSession }) => {
      const group = onData?.group ?? onSession?.group ?? "generic";
      const shown = group === "sortedset" ? "sorted-set" : group;
      return [utf8(name), new MapReply([utf8("group"), utf8(shown)])];
    }),
  );
}

const subcommands: readonly Subcommand[] = [
  {
    name: "count",
    arity: 2,
    doc: "Return the number of commands.",
    execute: (_session, _args, { commands }) => commands.entries.length,
  },
  {
    name: "info",
    arity: -2,
    usage: "[<command-name> ...]",
    doc: "Return arity, flags and positions of keys.",
    execute: describeMany,
  },
  {
    name: "docs",
    arity: -2,
    usage: "<command-name> ...",
    doc: "Return the groups that commands belong to.",
    execute: documentation,
  },
  {
    name: "list",
    arity: -2,
    usage: "[FILTERBY (MODULE|ACLCAT|PATTERN) <value>]",
    doc: "Return the names of commands.",
    execute: listNames,
  },
  {
    name: "getkeys",
    arity: -3,
    usage: "<full-command>",
    doc: "Return the keys among the arguments of a command.",
    execute: (_session, words, { commands }) => findKeys(commands, words).keys,
  },
  {
    name: "getkeysandflags",
    arity: -3,
    usage: "<full-command>",
    doc: "Return the keys among the arguments of a command, and what it does with each.",
    execute: getKeysAndFlags,
  },
];

const withSubcommand = container("command", "server", ["loading", "stale"], subcommands);

export const commandCommand: SessionCommand = {
  ...withSubcommand,
  arity: -1,
  execute: (session, args, context) =>
    args.length === 0
      ? describeMany(session, [], context)
      : withSubcommand.execute(session, args, context),
};
