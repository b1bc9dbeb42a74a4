// ACL: reports the client's user, the users, their permissions and the denials.

import { randomBytes } from "node:crypto";
import { concatBytes, fromUtf8Exactly, nobody, utf8 } from "../../../../base/index.ts";
import type { AuthReader } from "../../../../node/handle.ts";
import { describeUser, listUsers, userNames, userOf } from "../../acl/acl-users.ts";
import { defaultUser } from "../../acl/client-access.ts";
import { aclOf } from "../../commands/permissions/acl.ts";
import { optionOf, parseCount } from "../../commands/arguments/arguments.ts";
import {
  allCategories,
  fitsArity,
  parseSubcommand,
  quoted,
  wrongArity,
} from "../../commands/spec.ts";
import type { Answer } from "../../resp/answer.ts";
import { ErrorReply } from "../../resp/reply.ts";
import type { Session } from "../../session/session.ts";
import {
  type Context,
  defineSessionCommand,
  notPermitted,
  redacted,
  type SessionCommand,
} from "../command.ts";
import type { Services } from "../services.ts";
import { deleteUsers, setUser } from "./acl-changes.ts";
import { missingPermission } from "./missing-permission.ts";

const deniedShownDefault = 10;
const passwordBitsDefault = 256;
const passwordBitsMax = 4_096;

/**
 * A linearizable read of the users. The changes that it brings may revoke the permission to ask.
 */
async function currentUsers(
  session: Session,
  subcommand: string,
  { node }: Pick<Services, "node">,
): Promise<AuthReader> {
  const users = await node.read(nobody, true, ({ auth }) => auth);
  if (!session.access.mayAdminister(aclCommand, [utf8(subcommand)])) {
    throw notPermitted(session, `acl|${subcommand}`);
  }
  return users;
}

async function getUser(
  session: Session,
  [name]: readonly Uint8Array[],
  services: Pick<Services, "node">,
): Promise<Answer> {
  const user = userOf(
    await currentUsers(session, "getuser", services),
    fromUtf8Exactly(name as Uint8Array),
  );
  return user === undefined ? null : describeUser(user);
}

async function dryRun(
  session: Session,
  words: readonly Uint8Array[],
  context: Pick<Context, "commands" | "node">,
): Promise<Answer> {
  const [userName, name, ...args] = words as [Uint8Array, Uint8Array, ...Uint8Array[]];
  const auth = await currentUsers(session, "dryrun", context);
  const user = fromUtf8Exactly(userName);
  if (userOf(auth, user) === undefined) {
    throw notFound("User", userName);
  }
  const entry = context.commands.get(name);
  if (entry === undefined) {
    throw notFound("Command", name);
  }
  const { spec } = entry;
  if (!fitsArity(spec, args)) {
    throw wrongArity(spec.name);
  }
  if (spec.subcommands !== undefined && args.length > 0) {
    parseSubcommand(spec.name, spec.subcommands, args);
  }
  const acl = auth.enabled || user !== defaultUser ? aclOf(auth, user) : undefined;
  const missing =
    acl === undefined
      ? missingPermission(
          auth,
          session.databaseIndex,
          { user, authRevision: auth.revision },
          entry,
          args,
        )
      : acl.missingPermission(spec, args);
  if (missing === undefined) {
    return "OK";
  }
  const verb = missing.reason === "command" ? "run" : "access";
  const head = utf8(`User ${user} has no permissions to ${verb} the '`);
  return concatBytes([head, missing.name, utf8(`' ${missing.reason}`)]);
}

function notFound(kind: string, name: Uint8Array): ErrorReply {
  return new ErrorReply(`ERR ${kind} ${quoted(name)} not found`);
}

function listCategory(
  _session: Session,
  [category]: readonly Uint8Array[],
  { commands }: Pick<Context, "commands">,
): Answer {
  if (category === undefined) {
    return allCategories.map(utf8);
  }
  const asked = allCategories.find((each) => each === optionOf(category).toLowerCase());
  if (asked === undefined) {
    throw new ErrorReply(`ERR Unknown category '${fromUtf8Exactly(category)}'`);
  }
  const listed = commands.specs.values().filter(({ categories }) => categories.includes(asked));
  return listed.map(({ fullName }) => utf8(fullName)).toArray();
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

function log(
  _session: Session,
  args: readonly Uint8Array[],
  { aclLog, clock }: Pick<Services, "aclLog" | "clock">,
): Answer {
  const [count] = args;
  if (optionOf(count) === "RESET") {
    aclLog.clear();
    return "OK";
  }
  const shown = count === undefined ? deniedShownDefault : Math.max(0, parseCount(count));
  return aclLog.list(shown, clock.wallMs());
}

export const aclCommand: SessionCommand = defineSessionCommand("server", {
  name: "acl",
  flags: ["noscript", "loading", "stale"],
  subcommands: [
    {
      name: "whoami",
      arity: 2,
      doc: "Return the user of the current connection.",
      execute: (session) => utf8(session.access.user),
    },
    {
      name: "users",
      flags: ["admin"],
      arity: 2,
      traits: ["report"],
      doc: "Return the names of all users.",
      execute: async (session, _args, services) =>
        userNames(await currentUsers(session, "users", services)).map(utf8),
    },
    {
      name: "list",
      flags: ["admin"],
      arity: 2,
      traits: ["report"],
      doc: "Return all users in the form of Redis' files.",
      execute: async (session, _args, services) =>
        listUsers(await currentUsers(session, "list", services)),
    },
    {
      name: "getuser",
      flags: ["admin"],
      arity: 3,
      traits: ["report"],
      usage: "<username>",
      doc: "Return what a user may do.",
      execute: getUser,
    },
    {
      name: "dryrun",
      flags: ["admin"],
      arity: -4,
      traits: ["report"],
      usage: "<username> <command> [<arg> ...]",
      doc: "Return whether a user may run a command in the selected database, without running it.",
      execute: dryRun,
    },
    {
      name: "cat",
      arity: -2,
      traits: ["report"],
      usage: "[<category>]",
      doc: "Return the categories of commands, or the commands of one.",
      execute: listCategory,
    },
    {
      name: "genpass",
      arity: -2,
      traits: ["report"],
      usage: "[<bits>]",
      doc: "Return a random password.",
      execute: makePassword,
    },
    {
      name: "log",
      flags: ["admin"],
      arity: -2,
      traits: ["report"],
      hasEffect: ([, option]) => optionOf(option) === "RESET",
      usage: "[<count> | RESET]",
      doc: "Return the logins and commands that this member has denied lately.",
      execute: log,
    },
    {
      name: "setuser",
      flags: ["admin"],
      arity: -3,
      redact: (args) => args.map((arg, at) => (at > 0 ? redacted : arg)),
      usage: "<username> [<rule> ...]",
      doc: "Make or change a user, on all members.",
      execute: setUser,
    },
    {
      name: "deluser",
      flags: ["admin"],
      arity: -3,
      usage: "<username> ...",
      doc: "Delete users and end their connections.",
      execute: deleteUsers,
    },
    {
      name: "save",
      flags: ["admin"],
      arity: 2,
      doc: "Do nothing: each change of a user is on disk already.",
      execute: () => "OK",
    },
    {
      name: "load",
      flags: ["admin"],
      arity: 2,
      doc: "Refused: there is no ACL file.",
      execute: () => {
        throw new ErrorReply("ERR This Redis instance is not configured to use an ACL file.");
      },
    },
  ],
});
