// The kinds of subscriptions, and the memory that they take.

import type { SubscriptionKind } from "../executor/contract.ts";

/** Members name them to each other by their indexes here. */
export const subscriptionKinds = ["channels", "patterns", "shardChannels"] as const;

/** About what a name takes on a member, with the tables of a pattern that has been tried. */
export function nameBytes(kind: SubscriptionKind, name: string): number {
  return kind === "patterns" ? 3_000 + 48 * name.length : 600 + 2 * name.length;
}

/** And each of its subscribers, or each other member that has some. */
export function subscriberBytes(name: string): number {
  return 100 + name.length;
}
