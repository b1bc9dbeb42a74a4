// The key range that a user with roles must be permitted to read to subscribe to a channel. For a
// pattern it covers all channels with the pattern's literal prefix.

import { prefixEnd } from "../../../base/index.ts";
import type { KeyRange } from "../../../node/handle.ts";
import { rangeOfChannel } from "../commands/permissions/roles.ts";
import type { SubscriptionKind } from "../executor/contract.ts";

/** What ends the literal prefix: a star, `?`, `[` or a backslash. */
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
