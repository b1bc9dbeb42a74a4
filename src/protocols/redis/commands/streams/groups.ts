// XGROUP: creates and removes consumer groups and consumers.

import { GroupCosts, type StreamId } from "../../../../state/keyspace/index.ts";
import { ErrorReply, type Reply } from "../../resp/reply.ts";
import { type Args, latin1, optionOf, parseCount } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineContainer } from "../command.ts";
import { keyAt } from "../key-specs.ts";
import { subcommandSyntaxError } from "../spec.ts";
import { groupIn, parseStreamBound, parseStreamId, type Stream, streamOf } from "./access.ts";

const noStream =
  "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use " +
  "the MKSTREAM option to create an empty stream automatically.";

interface GroupOptions {
  mayCreateStream: boolean;
  read: number | undefined;
}

function parseOptions(args: Args, isCreation: boolean): GroupOptions {
  const options: GroupOptions = { mayCreateStream: false, read: undefined };
  for (let at = 4; at < args.length; at++) {
    const option = optionOf(args[at]);
    const value = args[at + 1];
    if (isCreation && option === "MKSTREAM") {
      options.mayCreateStream = true;
    } else if (option === "ENTRIESREAD" && value !== undefined) {
      const read = parseCount(value);
      if (read < -1) {
        throw new ErrorReply("ERR value for ENTRIESREAD must be positive or -1");
      }
      options.read = read === -1 ? undefined : read;
      at++;
    } else {
      throw subcommandSyntaxError("XGROUP", args);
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

/** The subcommand, the key, the group, and an id or a consumer. */
type GroupArgs = readonly [Uint8Array, Uint8Array, Uint8Array, Uint8Array];

function existingStream({ database }: CommandContext, key: Uint8Array, mayCreate = false): Stream {
  const stream = streamOf(database, key);
  if (!stream.entries.exists && !mayCreate) {
    throw new ErrorReply(noStream);
  }
  return stream;
}

function create(context: CommandContext, args: Args): Reply {
  const [, key, name, id] = args as GroupArgs;
  const { mayCreateStream, read } = parseOptions(args, true);
  const stream = existingStream(context, key, mayCreateStream);
  const lastId = positionOf(stream, id, false);
  if (stream.groups.get(name) !== undefined) {
    throw new ErrorReply("BUSYGROUP Consumer Group name already exists");
  }
  stream.groups.create(name, { lastId, read });
  context.notify("t", "xgroup-create", key);
  return "OK";
}

function destroy(context: CommandContext, args: Args): Reply {
  const [, key, name] = args as GroupArgs;
  const group = existingStream(context, key).groups.get(name);
  if (group === undefined) {
    return 0;
  }
  group.destroy();
  context.notify("t", "xgroup-destroy", key);
  return 1;
}

function setId(context: CommandContext, args: Args): Reply {
  const [, key, name, id] = args as GroupArgs;
  const { read } = parseOptions(args, false);
  const stream = existingStream(context, key);
  const group = groupIn(stream, key, name);
  group.position = { lastId: positionOf(stream, id, true), read };
  context.notify("t", "xgroup-setid", key);
  return "OK";
}

function createConsumer(context: CommandContext, args: Args): Reply {
  const [, key, name, consumer] = args as GroupArgs;
  const group = groupIn(existingStream(context, key), key, name);
  if (group.consumer(consumer) !== undefined) {
    return 0;
  }
  group.addConsumer(consumer, context.nowMs);
  context.notify("t", "xgroup-createconsumer", key);
  return 1;
}

function deleteConsumer(context: CommandContext, args: Args): Reply {
  const [, key, name, consumerName] = args as GroupArgs;
  const group = groupIn(existingStream(context, key), key, name);
  const consumer = group.consumer(consumerName);
  if (consumer === undefined) {
    return 0;
  }
  const pending = group.pendingCount(consumer.number);
  new GroupCosts(group).expectRemovals(pending);
  group.removeConsumer(consumer);
  context.notify("t", "xgroup-delconsumer", key);
  return pending;
}

const container = defineContainer("stream", { name: "xgroup", keys: [keyAt(2, "RO access")] }, [
  {
    name: "create",
    arity: -5,
    flags: ["write", "denyoom"],
    keys: [keyAt(2, "RW insert")],
    usage: "<key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
    doc: "Create a consumer group that reads what comes after <id>.",
    execute: create,
  },
  {
    name: "createconsumer",
    arity: 5,
    flags: ["write", "denyoom"],
    keys: [keyAt(2, "RW insert")],
    usage: "<key> <group> <consumer>",
    doc: "Create a consumer.",
    execute: createConsumer,
  },
  {
    name: "delconsumer",
    arity: 5,
    flags: ["write"],
    keys: [keyAt(2, "RW delete")],
    usage: "<key> <group> <consumer>",
    doc: "Remove a consumer with its pending entries.",
    execute: deleteConsumer,
  },
  {
    name: "destroy",
    arity: 4,
    flags: ["write"],
    keys: [keyAt(2, "RW delete")],
    usage: "<key> <group>",
    doc: "Remove a consumer group.",
    execute: destroy,
  },
  {
    name: "setid",
    arity: -5,
    flags: ["write"],
    keys: [keyAt(2, "RW update")],
    usage: "<key> <group> <id|$> [ENTRIESREAD <count>]",
    doc: "Set the last entry that counts as read.",
    execute: setId,
  },
]);

export const groupCommand: Command = {
  ...container,
  // An unknown subcommand needs write permission too. Every member must decide that alike.
  writes: ([subcommand]) => optionOf(subcommand) !== "HELP",
};
