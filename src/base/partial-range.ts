// etcd's API limits a range by keys, so a client that pages cannot know how large a reply will be.

/**
 * Metadata of a Range call. With "true" the answer may end before its limit, after some megabytes,
 * and tells so by `more`. etcd ignores it.
 */
export const partialRangeMetadata = "quorate-partial-range";
