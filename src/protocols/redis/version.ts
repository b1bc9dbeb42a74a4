/** The version of Redis whose commands and replies clients find here. */
export const redisVersion = "7.4.0";

/** Clients ask for these modules before they use JSON and Bloom filters. */
export const modules = [
  { name: "ReJSON", version: 80_000 },
  { name: "bf", version: 80_000 },
] as const;
