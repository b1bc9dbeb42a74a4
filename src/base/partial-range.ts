// Opts in to Range replies that are limited by size. etcd's API limits only the number of keys, so
// a client that pages cannot know how large a reply will be.

/**
 * gRPC metadata of a Range call. With "true" the reply may end before its limit, after some
 * megabytes, and sets `more`. etcd ignores it.
 */
export const partialRangeMetadata = "quorate-partial-range";
