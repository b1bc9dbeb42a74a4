// PUBLISH and SPUBLISH among commands on data, in one entry of the log with them. How many have
// heard a message is for the member of its client to tell.

import { totalLength } from "../../../base/index.ts";
import type { RedisMessage } from "../../../wire/index.ts";
import { latin1 } from "./arguments/arguments.ts";
import type { Command } from "./command.ts";

export function isPublishing(name: string | undefined): boolean {
  return name === "publish" || name === "spublish";
}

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

export const publishingCommands: readonly Command[] = ["publish", "spublish"].map((name) => ({
  name,
  arity: 3,
  group: "pubsub",
  flags: ["write"],
  keys: [0, 0, 0],
  execute({ scripts, work }, args) {
    const [channel, text] = args as [Uint8Array, Uint8Array];
    work.keep(1, totalLength(args));
    scripts.publish({ channel, text, isSharded: name === "spublish" });
    return 0;
  },
}));
