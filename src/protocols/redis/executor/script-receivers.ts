// Precomputes the replies of PUBLISH in scripts. Every member runs the script and must get the
// same, so the counts go into the log with it. Its channels are not known beforehand, so its keys
// and arguments are counted. For any other channel it must query, and be proposed again.

import type { RedisCommand, RedisReceivers } from "../../../wire/index.ts";
import type { Command } from "../commands/command.ts";
import { loggedCommands } from "../commands/index.ts";
import { channelKey, likelyChannels } from "../commands/publishing.ts";
import type { Subscribers } from "./contract.ts";

/** For each call. Most scripts publish nothing, so this must be cheap. */
const wordsMax = 32;
const patternMatchesMax = 1_024;

/** How many arguments of each script are counted, given the number of subscribed patterns. */
export function countedWordsWith(patternCount: number): number {
  return Math.min(wordsMax, Math.floor(patternMatchesMax / patternCount));
}

/** Only channels with subscribers, each once. */
export function scriptReceivers(
  subscriptions: Pick<Subscribers, "allNameCount" | "allReceivers">,
  commands: readonly RedisCommand[],
): RedisReceivers[] {
  const counts = new Map<string, RedisReceivers>();
  const patternCount = subscriptions.allNameCount("patterns");
  for (const isSharded of [false, true]) {
    const patterns = isSharded ? 0 : patternCount;
    const names = patterns + subscriptions.allNameCount(isSharded ? "shardChannels" : "channels");
    const wordCount = countedWordsWith(patterns);
    for (const channel of names === 0 ? [] : commands.flatMap((each) => wordsOf(each, wordCount))) {
      const count = subscriptions.allReceivers({ channel, isSharded });
      if (count > 0) {
        counts.set(channelKey({ channel, isSharded }), { channel, isSharded, count });
      }
    }
  }
  return [...counts.values()];
}

function wordsOf({ name, args }: RedisCommand, count: number): readonly Uint8Array[] {
  const command = loggedCommands.get(name) as Command;
  const runsScript = command.group === "scripting" && command.keys.length > 0;
  return runsScript && command.flags.includes("write") ? likelyChannels(args, count) : [];
}
