// Commands on the connection and the member, not on data: what one is, and those that have
// subcommands.

import { fromUtf8 } from "../../../base/index.ts";
import { optionOf } from "../commands/arguments/arguments.ts";
import type { Command } from "../commands/command.ts";
import type { Session } from "../session/session.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { Services } from "./services.ts";

export type SessionCommandGroup =
  "connection" | "server" | "transactions" | "pubsub" | "cluster" | "sentinel";

/** As COMMAND tells them. `no_auth`: also for clients that have not logged in. */
export type SessionCommandFlag =
  /** Among users with roles, for root alone. */
  | "admin"
  | "blocking"
  | "pubsub"
  | "noscript"
  | "loading"
  | "stale"
  | "fast"
  | "no_auth"
  | "no_multi"
  | "movablekeys"
  | "allow_busy";

export interface SessionCommand {
  /** In lower case. */
  readonly name: string;
  /** With the name; negative for "at least". */
  readonly arity: number;
  readonly group: SessionCommandGroup;
  readonly flags: readonly SessionCommandFlag[];
  /** As those of commands on data. */
  readonly keys?: readonly [first: number, last: number, step: number];
  readonly subcommands?: readonly Subcommand[];
  /** `args` are without the name. May throw ErrorReply. */
  execute(
    session: Session,
    args: readonly Uint8Array[],
    context: Context,
  ): Answer | Promise<Answer>;
}

export interface Subcommand {
  readonly name: string;
  /** With the names of the command and of the subcommand. */
  readonly arity: number;
  /** What follows the name, as HELP shows it. */
  readonly usage?: string;
  /** A sentence for HELP. */
  readonly doc: string;
  /** As those of a command, counted from its name. */
  readonly keys?: readonly [first: number, last: number, step: number];
  /** Among users with roles, for root alone. */
  readonly isForRoot?: boolean;
  /** `args` are without both names. */
  execute(
    session: Session,
    args: readonly Uint8Array[],
    context: Context,
  ): Answer | Promise<Answer>;
}

export interface CommandEntry {
  readonly name: string;
  readonly arity: number;
  readonly subcommands: Command["subcommands"];
  /** Undefined for a command on data, which `onData` is then. */
  readonly onSession: SessionCommand | undefined;
  readonly onData: Command | undefined;
}

export interface CommandLookup {
  readonly entries: readonly CommandEntry[];
  get(name: Uint8Array): CommandEntry | undefined;
}

/** What handlers are called with. */
export interface Context extends Services {
  readonly commands: CommandLookup;
}

export function wrongArity(name: string): ErrorReply {
  return new ErrorReply(`ERR wrong number of arguments for '${name}' command`);
}

export function notPermitted({ access: { user } }: Session, name: string): ErrorReply {
  return new ErrorReply(`NOPERM User ${user} has no permissions to run the '${name}' command`);
}

/** Whether `count` arguments, with the name, are as many as the arity asks for. */
export function fitsArity(arity: number, count: number): boolean {
  return arity < 0 ? count >= -arity : count === arity;
}

/** A command that does nothing itself, save for its subcommands. */
export function container(
  name: string,
  group: SessionCommandGroup,
  flags: readonly SessionCommandFlag[],
  given: readonly Subcommand[],
): SessionCommand {
  const help: Subcommand = {
    name: "help",
    arity: 2,
    doc: "Print this help.",
    execute: () => helpOf(name, subcommands),
  };
  const subcommands = [...given, help];
  const byName = new Map(subcommands.map((each) => [each.name, each]));
  return {
    name,
    arity: -2,
    group,
    flags,
    subcommands,
    execute: (session, [first = new Uint8Array(0), ...rest], context) => {
      const subcommand = byName.get(optionOf(first).toLowerCase());
      if (subcommand === undefined) {
        const upper = name.toUpperCase();
        const typed = fromUtf8(first.subarray(0, 128));
        throw new ErrorReply(`ERR unknown subcommand '${typed}'. Try ${upper} HELP.`);
      }
      if (!fitsArity(subcommand.arity, rest.length + 2)) {
        throw wrongArity(`${name}|${subcommand.name}`);
      }
      if (subcommand.isForRoot === true && !session.access.mayAdminister(name, [first])) {
        throw notPermitted(session, `${name}|${subcommand.name}`);
      }
      session.lastCommand = `${name}|${subcommand.name}`;
      return subcommand.execute(session, rest, context);
    },
  };
}

function helpOf(name: string, subcommands: readonly Subcommand[]): Reply {
  const head = `${name.toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`;
  const lines = subcommands.flatMap((each) => [
    `${each.name.toUpperCase()}${each.usage === undefined ? "" : ` ${each.usage}`}`,
    `    ${each.doc}`,
  ]);
  return [head, ...lines];
}
