// PUBLISH and SPUBLISH as the log has them, in one entry with commands on data. The client's member
// counts the receivers.

import { totalLength } from "../../../base/index.ts";
import type { RedisMessage } from "../../../wire/index.ts";
import { type Args, latin1 } from "./arguments/arguments.ts";
import { type Command, defineCommand, type ScriptEnvironment } from "./command.ts";
import type { CommandSpec } from "./spec.ts";

/** Tells channels apart, those of SPUBLISH from the others too. */
export function channelKey({ channel, isSharded }: Omit<RedisMessage, "text">): string {
  return `${isSharded} ${latin1(channel)}`;
}

const countedChannelBytesMax = 512;
/** The script, and the number of its keys. */
const leadingCount = 2;

/** Those of the first `count` keys and arguments of a script that may well be channels. */
export function likelyChannels(args: readonly Uint8Array[], count: number): Uint8Array[] {
  const words = args.slice(leadingCount, leadingCount + count);
  return words.filter(({ length }) => length <= countedChannelBytesMax);
}

function definePublishing(name: string, isSharded: boolean): Command {
  return defineCommand("pubsub", {
    name,
    arity: 3,
    flags: ["write"],
    traits: ["internal"],
    keys: [],
    channels: { use: "publish", kind: isSharded ? "shardChannels" : "channels" },
    execute({ scripts }, args) {
      publishAmongCommands(scripts, args, isSharded);
      return 0;
    },
  });
}

/** `args` are the channel and the text. */
export function publishAmongCommands(
  environment: ScriptEnvironment,
  args: Args,
  isSharded: boolean,
): RedisMessage {
  const [channel, text] = args as [Uint8Array, Uint8Array];
  const message = { channel, text, isSharded };
  environment.work.keep(1, totalLength(args));
  environment.publish(message);
  return message;
}

/** The forms that the log has. Those for clients are derived from them. */
export const publishingCommands: readonly Command[] = [
  definePublishing("publish", false),
  definePublishing("spublish", true),
];

const publishingByName = new Map(publishingCommands.map((command) => [command.name, command]));

/** Undefined for the name of another command. */
export function publishingCommandOf(name: string): Command | undefined {
  return publishingByName.get(name);
}

export function isPublishing({ channels }: CommandSpec): boolean {
  return channels?.use === "publish";
}

export function usesShardChannels({ channels }: CommandSpec): boolean {
  return channels?.kind === "shardChannels";
}
