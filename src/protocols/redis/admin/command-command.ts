// COMMAND: describes the commands from their definitions. Clients ask it which arguments are keys.

import { utf8 } from "../../../base/index.ts";
import { lowerCase, optionOf, syntaxError } from "../commands/arguments/arguments.ts";
import type { KeySpec } from "../commands/key-specs.ts";
import {
  calledCommand,
  type CommandSpec,
  fitsArity,
  keysOf,
  keysWithFlags,
} from "../commands/spec.ts";
import { checkPatternLength, Glob } from "../glob.ts";
import type { Answer } from "../resp/answer.ts";
import {
  ErrorReply,
  MapReply,
  mapReplyOf,
  nullArray,
  type Reply,
  SetReply,
} from "../resp/reply.ts";
import type { Session } from "../session/session.ts";
import {
  type CommandLookup,
  type Context,
  defineSessionCommand,
  type SessionCommand,
  type Subcommand,
} from "./command.ts";

type Parts = Pick<Context, "commands">;

const unknownCommand = "ERR Invalid command specified";
/** Far more than there are. The description of one takes kilobytes. */
const describedMax = 4_096;

/** In Redis the subcommands are an array only if there are any. */
const none = new SetReply([]);

function describeKeySpec({ flags, begin, find }: KeySpec, isVariable: boolean): Reply {
  const replyOf = ({ type, ...fields }: KeySpec["begin" | "find"]): Reply => {
    const spec = Object.entries<string | number>(fields).flatMap(([name, value]) => [
      utf8(name),
      typeof value === "string" ? utf8(value) : value,
    ]);
    return mapReplyOf({ type: utf8(type), spec: new MapReply(spec) });
  };
  return mapReplyOf({
    flags: new SetReply([...flags.split(" "), ...(isVariable ? ["variable_flags"] : [])]),
    begin_search: replyOf(begin),
    find_keys: replyOf(find),
  });
}

function describe(command: CommandSpec): Reply {
  const { subcommands, keyFlags } = command;
  const keys = subcommands === undefined ? command.keys : [];
  return [
    utf8(command.fullName),
    command.arity,
    new SetReply(command.flags),
    ...command.keyPositions,
    new SetReply(command.categories.map((category) => `@${category}`)),
    new SetReply(command.tips.map(utf8)),
    new SetReply(keys.map((spec) => describeKeySpec(spec, keyFlags !== undefined))),
    subcommands?.values().map(describe).toArray() ?? none,
  ];
}

/** The keys among the arguments of a command, which begin with its name. Throws ErrorReply. */
function findKeys(commands: CommandLookup, [name, ...args]: readonly Uint8Array[]) {
  const entry = name === undefined ? undefined : commands.get(name);
  if (entry === undefined) {
    throw new ErrorReply(unknownCommand);
  }
  const { spec } = entry;
  if (!fitsArity(calledCommand(spec, args), args)) {
    throw new ErrorReply("ERR Invalid number of arguments specified for command");
  }
  const keys = keysOf(spec, args);
  // A script may do without.
  if (keys.length === 0 && spec.group !== "scripting") {
    throw new ErrorReply("ERR The command has no key arguments");
  }
  return { spec, args, keys };
}

function getKeysAndFlags(
  _session: Session,
  words: readonly Uint8Array[],
  { commands }: Parts,
): Answer {
  const { spec, args } = findKeys(commands, words);
  return keysWithFlags(spec, args).map(([key, flags]) => [key, new SetReply(flags.split(" "))]);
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
  return commands.specs
    .values()
    .filter(isListed)
    .map(({ fullName }) => utf8(fullName))
    .toArray();
}

type Filter = (command: CommandSpec) => boolean;

function filterOf(kind: string, value: Uint8Array): Filter {
  switch (kind) {
    case "PATTERN": {
      checkPatternLength(value);
      const glob = new Glob(lowerCase(value));
      return ({ fullName }) => glob.matches(utf8(fullName));
    }
    case "ACLCAT":
      return ({ categories }) => categories.some((each) => each === optionOf(value).toLowerCase());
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
    return commands.entries.map(({ spec }) => describe(spec));
  }
  if (names.length > describedMax) {
    throw new ErrorReply(`ERR more than ${describedMax} commands`);
  }
  return names.map((name) => {
    const command = commands.specs.get(optionOf(name).toLowerCase());
    return command === undefined ? nullArray : describe(command);
  });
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
    entries.flatMap(({ spec: { name, group } }) => {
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
    tips: ["nondeterministic_output_order"],
    usage: "[<command-name> ...]",
    doc: "Return arity, flags and positions of keys.",
    execute: describeMany,
  },
  {
    name: "docs",
    arity: -2,
    tips: ["nondeterministic_output_order"],
    usage: "<command-name> ...",
    doc: "Return the groups that commands belong to.",
    execute: documentation,
  },
  {
    name: "list",
    arity: -2,
    tips: ["nondeterministic_output_order"],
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

const withSubcommand = defineSessionCommand("server", {
  name: "command",
  flags: ["loading", "stale"],
  arity: -1,
  traits: ["report"],
  categories: ["connection"],
  tips: ["nondeterministic_output_order"],
  subcommands,
});

export const commandCommand: SessionCommand = {
  ...withSubcommand,
  execute: (session, args, context) =>
    args.length === 0
      ? describeMany(session, [], context)
      : withSubcommand.execute(session, args, context),
};
