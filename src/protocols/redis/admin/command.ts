// The definition of a command that acts on the connection or the member, not on data.
//
// To add one, give it an entry in the `defineSessionCommands` of its subject, with the
// `featureLevel` of the coming release, since scripts can tell whether it exists.

import { utf8 } from "../../../base/index.ts";
import { type Args, optionOf } from "../commands/arguments/arguments.ts";
import type { Command, ConnectionCommandSpec } from "../commands/command.ts";
import {
  type CommandGroup,
  type CommandSpec,
  type ContainerMetadata,
  type Metadata,
  parseSubcommand,
  resolveCommand,
  resolveContainer,
} from "../commands/spec.ts";
import type { DataCommand } from "../executor/contract.ts";
import type { Answer } from "../resp/answer.ts";
import { ErrorReply } from "../resp/reply.ts";
import type { Session } from "../session/session.ts";
import type { Services } from "./services.ts";

interface Behavior extends Pick<ConnectionCommandSpec, "inScript" | "scriptArgsMax"> {
  /** Redis queues it after MULTI, and answers this error at EXEC. */
  readonly refusalInTransaction?: string;
  /**
   * For a "report" that also changes something with some options, and must not be left out then.
   */
  readonly hasEffect?: (args: Args) => boolean;
  /** For a command that logs in: the user that it names, for ACL LOG. */
  readonly loginName?: (args: Args) => Uint8Array | undefined;
  /** `args` follow the name, and that of a subcommand. May throw ErrorReply. */
  execute(session: Session, args: Args, context: Context): Answer | Promise<Answer>;
}

export interface SessionCommandDefinition extends Metadata, Behavior {}

export interface Subcommand extends SessionCommandDefinition {
  readonly doc: string;
}

interface ContainerDefinition extends ContainerMetadata, Pick<Behavior, "inScript"> {
  readonly subcommands: readonly Subcommand[];
}

export interface SessionCommand extends ConnectionCommandSpec, Behavior {
  readonly subcommands?: ReadonlyMap<string, SessionCommand>;
}

/** Answers some calls of a command on data by itself, outside of transactions and scripts. */
export interface Interceptor {
  readonly command: Command;
  /** Undefined for a call that is left to the command. */
  bodyFor(
    args: Args,
  ):
    | ((session: Session, sent: DataCommand, context: Context) => Answer | Promise<Answer>)
    | undefined;
}

export interface CommandEntry {
  readonly spec: CommandSpec;
  /** One of these two is the same as `spec`. */
  readonly onSession: SessionCommand | undefined;
  readonly onData: Command | undefined;
  readonly interceptor: Interceptor | undefined;
}

export interface CommandLookup {
  readonly entries: readonly CommandEntry[];
  /** Commands and subcommands, by their full names. */
  readonly specs: ReadonlyMap<string, CommandSpec>;
  get(name: Uint8Array): CommandEntry | undefined;
  /** For a body that checks its own permission again. */
  named(name: string): CommandSpec;
}

/** What handlers are called with. */
export interface Context extends Services {
  readonly commands: CommandLookup;
}

export function notPermitted({ access: { user } }: Session, name: string): ErrorReply {
  return new ErrorReply(`NOPERM User ${user} has no permissions to run the '${name}' command`);
}

export function defineSessionCommand(
  group: CommandGroup,
  definition: SessionCommandDefinition | ContainerDefinition,
): SessionCommand {
  if (!("subcommands" in definition)) {
    return resolveCommand(group, definition);
  }
  const container = resolveContainer(
    group,
    definition,
    definition.subcommands,
    (help): Behavior => ({ execute: () => help }),
  );
  return {
    ...container,
    execute(session, args, context) {
      const subcommand = parseSubcommand(container.name, container.subcommands, args);
      if (subcommand.flags.includes("admin") && !session.access.mayAdminister(container, args)) {
        throw notPermitted(session, subcommand.fullName);
      }
      session.lastCommand = subcommand.fullName;
      return subcommand.execute(session, args.slice(1), context);
    },
  };
}

export function defineSessionCommands(
  group: CommandGroup,
  definitions: readonly (SessionCommandDefinition | ContainerDefinition)[],
): readonly SessionCommand[] {
  return definitions.map((definition) => defineSessionCommand(group, definition));
}

/** For `redact`. */
export const redacted: Uint8Array = utf8("(redacted)");

/** Hides so many arguments behind each occurrence of the option. */
export function redactBehind(args: Args, option: string, count: number): Args {
  let lastAt = -1;
  return args.map((arg, at) => {
    const isSecret = at <= lastAt;
    lastAt = optionOf(arg) === option ? at + count : lastAt;
    return isSecret ? redacted : arg;
  });
}
