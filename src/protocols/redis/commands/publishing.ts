// PUBLISH and SPUBLISH among commands on data, in one entry of the log with them. How many have
// heard a message is for the member of its client to tell.

import { totalLength } from "../../../base/index.ts";
import type { RedisMessage } from "../../../wire/index.ts";
import { type Args, latin1 } from "./arguments/arguments.ts";
import { type Command, defineCommand, type ScriptSurroundings } from "./command.ts";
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
  surroundings: ScriptSurroundings,
  args: Args,
  isSharded: boolean,
): RedisMessage {
  const [channel, text] = args as [Uint8Array, Uint8Array];
  const message = { channel, text, isSharded };
  surroundings.work.keep(1, totalLength(args));
  surroundings.publish(message);
  return message;
}

/** The forms that the log has. Those for clients are derived from them. */
export const publishingCommands: readonly Command[] = [
  definePublishing("publish", false),
  definePublishing("spublish", true),
];

/** Undefined for the name of another command. */
export function publishingCommandOf(name: string): Command | undefined {
  return publishingCommands.find((command) => command.name === name);
}

export function isPublishing({ channels }: CommandSpec): boolean {
  return channels?.use === "publish";
}

export function usesShardChannels({ channels }: CommandSpec): boolean {
  return channels?.kind === "shardChannels";
}
