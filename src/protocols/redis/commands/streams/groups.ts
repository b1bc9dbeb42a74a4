// XGROUP: making and removing consumer groups and consumers.

import { fromUtf8 } from "../../../../base/index.ts";
import { GroupCosts, type StreamId } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { latin1, optionOf, parseCount } from "../arguments/arguments.ts";
import type { Command, CommandContext } from "../command.ts";
import { parseStreamBound, parseStreamId, type Stream, streamOf } from "./access.ts";
import { parseSubcommand, subcommandSyntaxError } from "../subcommands.ts";

type Args = readonly Uint8Array[];

const noStream =
  "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use " +
  "the MKSTREAM option to create an empty stream automatically.";

const help = [
  "XGROUP <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
  "CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
  "    Create a consumer group that reads what comes after <id>.",
  "CREATECONSUMER <key> <group> <consumer>",
  "    Create a consumer.",
  "DELCONSUMER <key> <group> <consumer>",
  "    Remove a consumer with its pending entries.",
  "DESTROY <key> <group>",
  "    Remove a consumer group.",
  "SETID <key> <group> <id|$> [ENTRIESREAD <count>]",
  "    Set the last entry that counts as read.",
  "HELP",
  "    Print this help.",
];

/** With the names of command and subcommand. */
const arities: Readonly<Record<string, number>> = {
  CREATE: -5,
  CREATECONSUMER: 5,
  DELCONSUMER: 5,
  DESTROY: 4,
  HELP: 2,
  SETID: -5,
};

interface GroupOptions {
  mayCreateStream: boolean;
  read: number | undefined;
}

function parseOptions(name: string, args: Args): GroupOptions {
  const options: GroupOptions = { mayCreateStream: false, read: undefined };
  for (let at = 4; at < args.length; at++) {
    const option = optionOf(args[at]);
    const value = args[at + 1];
    if (name === "CREATE" && option === "MKSTREAM") {
      options.mayCreateStream = true;
    } else if (option === "ENTRIESREAD" && value !== undefined) {
      const read = parseCount(value);
      if (read < -1) {
        throw new ErrorReply("ERR value for ENTRIESREAD must be positive or -1");
      }
      options.read = read === -1 ? undefined : read;
      at++;
    } else {
      throw subcommandSyntaxError("XGROUP", args[0] as Uint8Array);
    }
  }
  return options;
}

function positionOf({ entries }: Stream, id: Uint8Array, mayBeEnd: boolean): StreamId {
  const text = latin1(id.subarray(0, 2));
  if (text === "$") {
    return entries.state.lastId;
  }
  return mayBeEnd && (text === "-" || text === "+")
    ? parseStreamBound(id, false)
    : parseStreamId(id);
}

function create(
  { notify }: CommandContext,
  stream: Stream,
  [, key, name, id]: Args,
  read: number | undefined,
): Reply {
  const lastId = positionOf(stream, id as Uint8Array, false);
  if (stream.groups.get(name as Uint8Array) !== undefined) {
    throw new ErrorReply("BUSYGROUP Consumer Group name already exists");
  }
  stream.groups.create(name as Uint8Array, { lastId, read });
  notify("t", "xgroup-create", key as Uint8Array);
  return "OK";
}

function xgroup(context: CommandContext, args: Args): Reply {
  const subcommand = parseSubcommand("XGROUP", args, arities);
  if (subcommand === "HELP") {
    return help;
  }
  const [, key, name, argument] = args as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
  const hasOptions = subcommand === "CREATE" || subcommand === "SETID";
  const options = parseOptions(subcommand, hasOptions ? args : []);
  const { database, nowMs, notify } = context;
  const stream = streamOf(database, key);
  if (!stream.entries.exists && !options.mayCreateStream) {
    throw new ErrorReply(noStream);
  }
  if (subcommand === "CREATE") {
    return create(context, stream, args, options.read);
  }
  const group = stream.groups.get(name);
  if (subcommand === "DESTROY") {
    group?.destroy();
    if (group !== undefined) {
      notify("t", "xgroup-destroy", key);
    }
    return group === undefined ? 0 : 1;
  }
  if (group === undefined) {
    throw new ErrorReply(
      `NOGROUP No such consumer group '${fromUtf8(name)}' for key name '${fromUtf8(key)}'`,
    );
  }
  if (subcommand === "SETID") {
    group.position = { lastId: positionOf(stream, argument, true), read: options.read };
    notify("t", "xgroup-setid", key);
    return "OK";
  }
  const consumer = group.consumer(argument);
  if (subcommand === "CREATECONSUMER") {
    if (consumer !== undefined) {
      return 0;
    }
    group.addConsumer(argument, nowMs);
    notify("t", "xgroup-createconsumer", key);
    return 1;
  }
  if (consumer === undefined) {
    return 0;
  }
  const pending = group.pendingCount(consumer.number);
  new GroupCosts(group).expectRemovals(pending);
  group.removeConsumer(consumer);
  notify("t", "xgroup-delconsumer", key);
  return pending;
}

export const groupCommands: readonly Command[] = [
  {
    name: "xgroup",
    arity: -2,
    group: "stream",
    flags: ["write", "denyoom"],
    keys: [2, 2, 1],
    subcommands: arities,
    writes: ([subcommand]) => optionOf(subcommand) !== "HELP",
    isTakenWhenFull: ([subcommand]) => !optionOf(subcommand).startsWith("CREATE"),
    execute: xgroup,
  },
];
