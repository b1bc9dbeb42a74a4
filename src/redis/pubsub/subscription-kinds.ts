/** Members name them to each other by their places here. */
export const subscriptionKinds = ["channels", "patterns", "shardChannels"] as const;

export type SubscriptionKind = (typeof subscriptionKinds)[number];
