// IMPORT, which Redis does not have, and REPLICAOF NO ONE: quoratectl keeps databases as a replica
// of another server (docs/decisions/replicas.md).

import { DecodeError, isUnavailable } from "../../../base/index.ts";
import { commonDatabase } from "../../../state/keyspace/index.ts";
import { type RedisCommand, RedisTransaction } from "../../../wire/index.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../commands/arguments/arguments.ts";
import { commands } from "../commands/index.ts";
import { publishingCommandOf } from "../commands/publishing.ts";
import { stepName } from "../commands/replica.ts";
import { fitsArity } from "../commands/spec.ts";
import type { DataCommand } from "../executor/contract.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";
import { defineSessionCommand, defineSessionCommands, type SessionCommand } from "./command.ts";
import type { Services } from "./services.ts";

type Parts = Pick<Services, "executor">;

export const ownReplication = "ERR members replicate by themselves: see quoratectl member";

/** The rules of ACL users speak only of Redis' keys. */
export function refuseAclUser({ access }: Session): void {
  if (access.acl !== undefined) {
    throw new ErrorReply("NOPERM the data of other protocols needs the role root");
  }
}

/** In an entry of their own. Answers as the first one does. */
async function log(
  session: Session,
  { executor }: Parts,
  name: string,
  args: Args,
  following: readonly DataCommand[] = [],
): Promise<Reply> {
  const all = [{ databaseIndex: 0, name, args }, ...following];
  try {
    return (await executor.transactions.exec(session.caller, all, []))?.[0] ?? "OK";
  } catch (error) {
    throw isUnavailable(error) ? new ErrorReply("TRYAGAIN the outcome is unknown") : error;
  }
}

/** One argument has all commands, since a request may have fewer arguments than a transaction. */
function parseCommands(session: Session, encoded: Uint8Array): DataCommand[] {
  try {
    return RedisTransaction.decode(encoded).commands.map((sent) => commandOf(session, sent));
  } catch (error) {
    throw error instanceof DecodeError ? new ErrorReply(syntaxError) : error;
  }
}

function commandOf(session: Session, { databaseIndex, name, args }: RedisCommand): DataCommand {
  if (databaseIndex === commonDatabase) {
    refuseAclUser(session);
    return { databaseIndex: 0, name: "replicaitem", args };
  }
  const command = commands.get(name) ?? publishingCommandOf(name);
  if (command === undefined || !fitsArity(command, args) || databaseIndex > commonDatabase) {
    const shown = JSON.stringify(name.slice(0, 64).toUpperCase());
    throw new ErrorReply(`UNSUPPORTED the command ${shown} is not known`);
  }
  return session.access.checked<DataCommand>({ databaseIndex, name, args }, command, args);
}

const flags = ["admin", "noscript", "no_multi"] as const;

export const importCommands: readonly SessionCommand[] = [
  defineSessionCommand("server", {
    name: "import",
    flags,
    subcommands: [
      {
        name: "claim",
        arity: -4,
        usage: "<owner> <bits of databases> [FORCE]",
        doc: "Make databases a replica that only this owner writes, and return its position.",
        execute: (session, args, parts) => {
          const [owner, bits, ...options] = args as [Uint8Array, Uint8Array, ...Args];
          if (owner.length === 0 || options.some((option) => optionOf(option) !== "FORCE")) {
            throw new ErrorReply(syntaxError);
          }
          if (parseCount(bits) >= 2 ** commonDatabase) {
            refuseAclUser(session);
          }
          return log(session, parts, "replicaclaim", args);
        },
      },
      {
        name: "apply",
        arity: 7,
        usage: "<owner> <sequence> <unix-ms> <position> <RedisTransaction of proto/>",
        doc: "Execute commands as of that time: all or none, and once.",
        execute: (session, args, parts) => {
          args.slice(1, 3).forEach((word) => parseCount(word));
          const following = parseCommands(session, args[4] as Uint8Array);
          return log(session, parts, stepName, args.slice(0, 4), following);
        },
      },
      {
        name: "release",
        arity: 3,
        usage: "<owner>",
        doc: "Let others write. The position is kept until one does.",
        execute: (session, args, parts) => log(session, parts, "replicarelease", args),
      },
    ],
  }),
  ...defineSessionCommands(
    "server",
    ["replicaof", "slaveof"].map((name) => ({
      name,
      arity: 3,
      flags,
      execute: (session, args, parts) => {
        if (args.map(optionOf).join(" ") !== "NO ONE") {
          throw new ErrorReply(
            `${ownReplication}. quoratectl import --redis --follow follows Redis`,
          );
        }
        return log(session, parts, "replicarelease", []);
      },
    })),
  ),
];
