// What PUBLISH answers in a script. Every member runs the script and must get the same, so the
// counts go into the log with it. It is not known before which channels it will use: those are
// counted that it is given, as keys or arguments.

import type { RedisCommand, RedisReceivers } from "../../wire/index.ts";
import { channelKey } from "../commands/publishing.ts";
import type { Subscriptions } from "./subscriptions.ts";

/** Of each call. The others cost nothing, however many patterns are subscribed to. */
const wordsMax = 32;
const channelBytesMax = 512;
/** The script, and the number of its keys. */
const leadingCount = 2;

const callers: ReadonlySet<string> = new Set(["eval", "evalsha", "fcall"]);

/** Only channels that somebody hears, each once. */
export function scriptReceivers(
  subscriptions: Pick<Subscriptions, "isAnybodyListening" | "allReceivers">,
  commands: readonly RedisCommand[],
): RedisReceivers[] {
  const counts = new Map<string, RedisReceivers>();
  for (const isSharded of [false, true]) {
    const calls = subscriptions.isAnybodyListening(isSharded) ? commands : [];
    for (const channel of calls.flatMap(wordsOf)) {
      const count = subscriptions.allReceivers({ channel, isSharded });
      if (count > 0) {
        counts.set(channelKey({ channel, isSharded }), { channel, isSharded, count });
      }
    }
  }
  return [...counts.values()];
}

function wordsOf({ name, args }: RedisCommand): readonly Uint8Array[] {
  const words = callers.has(name) ? args.slice(leadingCount, leadingCount + wordsMax) : [];
  return words.filter(({ length }) => length <= channelBytesMax);
}
