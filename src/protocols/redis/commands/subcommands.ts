// Commands on data that consist of subcommands: "SCRIPT LOAD", "XGROUP CREATE".

import { fromUtf8 } from "../../../base/index.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import { optionOf } from "./arguments/arguments.ts";
import type { Command, CommandContext } from "./command.ts";

type Args = readonly Uint8Array[];

interface Named {
  readonly name: string;
  readonly subcommands?: Command["subcommands"];
}

/** What a client has typed, as error replies show it. */
export function quoted(typed: Uint8Array): string {
  return `'${fromUtf8(typed.subarray(0, 128))}'`;
}

/**
 * The name in upper case. `arities` count the names of command and subcommand; negative for "at
 * least". Throws ErrorReply for an unknown one and a wrong number of arguments.
 */
export function parseSubcommand(
  command: string,
  args: Args,
  arities: Readonly<Record<string, number>>,
): string {
  const [typed] = args as [Uint8Array];
  const name = optionOf(typed);
  const arity = arities[name];
  if (arity === undefined) {
    throw new ErrorReply(`ERR unknown subcommand ${quoted(typed)}. Try ${command} HELP.`);
  }
  const size = args.length + 1;
  if (arity < 0 ? size < -arity : size !== arity) {
    const fullName = `${command}|${name}`.toLowerCase();
    throw new ErrorReply(`ERR wrong number of arguments for '${fullName}' command`);
  }
  return name;
}

/** As "xgroup|create" for a subcommand that exists. */
export function calledNameOf({ name, subcommands }: Named, args: Args): string {
  if (subcommands === undefined) {
    return name;
  }
  const subcommand = optionOf(args[0]);
  return Object.hasOwn(subcommands, subcommand) ? `${name}|${subcommand.toLowerCase()}` : name;
}

/** For arguments that the subcommand does not have. */
export function subcommandSyntaxError(command: string, typed: Uint8Array): ErrorReply {
  return new ErrorReply(
    `ERR unknown subcommand or wrong number of arguments for ${quoted(typed)}. Try ${command} HELP.`,
  );
}

export interface Subcommand {
  /** As for `parseSubcommand`. */
  readonly arity: number;
  readonly writes?: boolean;
  /** `args` are without both names, and `typed` is that of the subcommand. */
  execute(context: CommandContext, args: Args, typed: Uint8Array): Reply;
}

/** By their names in upper case. The command names no keys. */
export function commandOf(
  name: string,
  subcommands: Readonly<Record<string, Subcommand>>,
): Pick<Command, "name" | "arity" | "keys" | "subcommands" | "writes" | "execute"> {
  const entries = Object.entries(subcommands);
  const arities = Object.fromEntries(entries.map(([each, { arity }]) => [each, arity]));
  return {
    name,
    arity: -2,
    keys: [0, 0, 0],
    subcommands: arities,
    writes: ([given]) => subcommands[optionOf(given)]?.writes === true,
    execute(context, args) {
      const chosen = parseSubcommand(name.toUpperCase(), args, arities);
      const [typed, ...others] = args as [Uint8Array, ...Uint8Array[]];
      return (subcommands[chosen] as Subcommand).execute(context, others, typed);
    },
  };
}
