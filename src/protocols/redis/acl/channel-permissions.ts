// Who may subscribe: whoever may read the channel's name among the keys of a role. With a pattern a
// client may hear all channels that begin like it.

import { prefixEnd } from "../../../base/index.ts";
import type { KeyRange } from "../../../node/handle.ts";
import { rangeOfChannel } from "../commands/rights.ts";
import type { SubscriptionKind } from "../executor/contract.ts";

/** Where a pattern stops to be the text itself: at a star, `?`, `[` or a backslash. */
const wildcards = new Set([0x2a, 0x3f, 0x5b, 0x5c]);

export function rangeOfSubscription(kind: SubscriptionKind, name: Uint8Array): KeyRange {
  const at = kind === "patterns" ? name.findIndex((byte) => wildcards.has(byte)) : -1;
  if (at < 0) {
    return rangeOfChannel(name);
  }
  const { key } = rangeOfChannel(name.subarray(0, at));
  // It begins with text, so there is an end.
  return { key, rangeEnd: prefixEnd(key) as Uint8Array };
}
