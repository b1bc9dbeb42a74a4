// ACL: who the client is and which users there are. They are Quorate's users, and are changed by
// its own tools.

import { randomBytes } from "node:crypto";
import { concatBytes, fromUtf8, utf8 } from "../../base/index.ts";
import { optionOf, parseCount } from "../commands/arguments.ts";
import { parseSubcommand, quoted } from "../commands/subcommands.ts";
import { ErrorReply, mapReplyOf, nullArray, type Reply, SetReply } from "../reply.ts";
import { channelPatterns, keyPatterns } from "./acl-patterns.ts";
import { type Answer, container, fitsArity, type Subcommand, wrongArity } from "./command.ts";
import { categoriesOf } from "./command-command.ts";
import { missingRight } from "./missing-right.ts";
import type { Session } from "./session.ts";

const rootRole = "root";
const deniedShownDefault = 10;
const passwordBitsDefault = 256;
const passwordBitsMax = 4_096;

interface ShownUser {
  readonly hasPassword: boolean;
  /** Rules of Redis' ACL, with a character for each byte. */
  readonly keys: string;
  readonly channels: string;
  readonly commands: string;
}

const allRights = { keys: "~*", channels: "&*", commands: "+@all" };

function userOf({ member }: Session, name: string): ShownUser | undefined {
  const { auth } = member.requests.handle;
  if (!auth.enabled) {
    return name === "default" ? { hasPassword: false, ...allRights } : undefined;
  }
  const user = auth.user(name);
  if (user === undefined || user.roles.includes(rootRole)) {
    return user && { hasPassword: true, ...allRights };
  }
  const permissions = user.roles.flatMap((role) => auth.role(role)?.permissions ?? []);
  return {
    hasPassword: true,
    keys: keyPatterns(permissions).join(" "),
    channels: channelPatterns(permissions).join(" "),
    commands: "+@all -@admin",
  };
}

function bytesOf(rules: string): Uint8Array {
  return Buffer.from(rules, "latin1");
}

function userNames({ member }: Session): string[] {
  const { auth } = member.requests.handle;
  return auth.enabled ? auth.userNames() : ["default"];
}

function list(session: Session): Reply {
  return userNames(session).map((name) => {
    const { hasPassword, keys, channels, commands } = userOf(session, name) as ShownUser;
    const rules = [
      hasPassword ? "" : "nopass",
      keys,
      channels === allRights.channels ? "" : "resetchannels",
      channels,
      commands,
    ];
    const text = rules.filter((rule) => rule !== "").join(" ");
    return concatBytes([utf8(`user ${name} on `), bytesOf(text)]);
  });
}

function getUser(session: Session, [name = new Uint8Array(0)]: readonly Uint8Array[]): Answer {
  const user = userOf(session, fromUtf8(name));
  if (user === undefined) {
    return nullArray;
  }
  const flags = user.hasPassword ? ["on"] : ["on", "nopass"];
  return mapReplyOf({
    flags: new SetReply(flags),
    passwords: [],
    commands: utf8(user.commands),
    keys: bytesOf(user.keys),
    channels: bytesOf(user.channels),
    selectors: [],
  });
}

function dryRun(session: Session, words: readonly Uint8Array[]): Answer {
  const [userName, name, ...args] = words as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const { commands, requests } = session.member;
  const user = fromUtf8(userName);
  if (userOf(session, user) === undefined) {
    throw notFound("User", userName);
  }
  const entry = commands.get(name);
  if (entry === undefined) {
    throw notFound("Command", name);
  }
  if (!fitsArity(entry.arity, args.length + 1)) {
    throw wrongArity(entry.name);
  }
  if (entry.subcommands !== undefined && args.length > 0) {
    parseSubcommand(entry.name.toUpperCase(), args, entry.subcommands);
  }
  const caller = { user, authRevision: requests.handle.auth.revision };
  const missing = missingRight(session, caller, entry, args);
  if (missing === undefined) {
    return "OK";
  }
  const verb = missing.reason === "command" ? "run" : "access";
  const head = utf8(`This user has no permissions to ${verb} the '`);
  return concatBytes([head, missing.name, utf8(`' ${missing.reason}`)]);
}

function notFound(kind: string, name: Uint8Array): ErrorReply {
  return new ErrorReply(`ERR ${kind} ${quoted(name)} not found`);
}

function listCategory({ member }: Session, [category]: readonly Uint8Array[]): Answer {
  const { entries } = member.commands;
  if (category === undefined) {
    return [...new Set(entries.flatMap(categoriesOf))].map(utf8);
  }
  const asked = optionOf(category).toLowerCase();
  const found = entries.filter((entry) => categoriesOf(entry).includes(asked));
  if (found.length === 0) {
    throw new ErrorReply(`ERR Unknown category '${fromUtf8(category)}'`);
  }
  return found.map(({ name }) => utf8(name));
}

function makePassword(_session: Session, [bits]: readonly Uint8Array[]): Answer {
  const count = bits === undefined ? passwordBitsDefault : parseCount(bits);
  if (count < 1 || count > passwordBitsMax) {
    throw new ErrorReply(
      "ERR ACL GENPASS argument must be the number of bits for the output password, a positive " +
        `number up to ${passwordBitsMax}`,
    );
  }
  const digits = Math.ceil(count / 4);
  return utf8(
    randomBytes(Math.ceil(digits / 2))
      .toString("hex")
      .slice(0, digits),
  );
}

function log({ member }: Session, args: readonly Uint8Array[]): Answer {
  const [count] = args;
  if (optionOf(count) === "RESET") {
    member.denials.clear();
    return "OK";
  }
  const shown = count === undefined ? deniedShownDefault : Math.max(0, parseCount(count));
  return member.denials.list(shown, member.clock.wallMs());
}

function refused(name: string): Subcommand {
  return {
    name,
    arity: -2,
    doc: "Refused: users are changed with quoratectl or etcd's API.",
    execute: () => {
      throw new ErrorReply("ERR users are those of Quorate: change them with quoratectl user");
    },
  };
}

export const aclCommand = container(
  "acl",
  "server",
  ["noscript", "loading", "stale"],
  [
    {
      name: "whoami",
      arity: 2,
      doc: "Return the user of the current connection.",
      execute: (session) => utf8(session.user),
    },
    {
      name: "users",
      isForRoot: true,
      arity: 2,
      doc: "Return the names of all users.",
      execute: (session) => userNames(session).map(utf8),
    },
    {
      name: "list",
      isForRoot: true,
      arity: 2,
      doc: "Return all users in the form of Redis' files.",
      execute: list,
    },
    {
      name: "getuser",
      isForRoot: true,
      arity: 3,
      usage: "<username>",
      doc: "Return what a user may do.",
      execute: getUser,
    },
    {
      name: "dryrun",
      isForRoot: true,
      arity: -4,
      usage: "<username> <command> [<arg> ...]",
      doc: "Return whether a user may run a command in the selected database, without running it.",
      execute: dryRun,
    },
    {
      name: "cat",
      arity: -2,
      usage: "[<category>]",
      doc: "Return the categories of commands, or the commands of one.",
      execute: listCategory,
    },
    {
      name: "genpass",
      arity: -2,
      usage: "[<bits>]",
      doc: "Return a random password.",
      execute: makePassword,
    },
    {
      name: "log",
      isForRoot: true,
      arity: -2,
      usage: "[<count> | RESET]",
      doc: "Return the logins and commands that this member has denied lately.",
      execute: log,
    },
    refused("setuser"),
    refused("deluser"),
  ],
);
