// What PUBLISH answers in a script. Every member runs the script and must get the same, so the
// counts go into the log with it. It is not known before which channels it will use: those are
// counted that it is given, as keys or arguments.

import type { RedisCommand, RedisReceivers } from "../../wire/index.ts";
import { channelKey } from "../commands/publishing.ts";
import type { Subscriptions } from "./subscriptions.ts";

/** Of each call. Most scripts publish nothing, so this must cost little. */
const wordsMax = 32;
const patternMatchesMax = 1_024;
const channelBytesMax = 512;
/** The script, and the number of its keys. */
const leadingCount = 2;

const callers: ReadonlySet<string> = new Set(["eval", "evalsha", "fcall"]);

/** Only channels that somebody hears, each once. */
export function scriptReceivers(
  subscriptions: Pick<Subscriptions, "allNameCount" | "allReceivers">,
  commands: readonly RedisCommand[],
): RedisReceivers[] {
  const counts = new Map<string, RedisReceivers>();
  const patternCount = subscriptions.allNameCount("patterns");
  for (const isSharded of [false, true]) {
    const patterns = isSharded ? 0 : patternCount;
    const names = patterns + subscriptions.allNameCount(isSharded ? "shardChannels" : "channels");
    const wordCount = Math.min(wordsMax, Math.floor(patternMatchesMax / patterns));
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
  const words = callers.has(name) ? args.slice(leadingCount, leadingCount + count) : [];
  return words.filter(({ length }) => length <= channelBytesMax);
}
