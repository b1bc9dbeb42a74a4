// Feature levels version the replicated behaviour, one level for each release. A cluster raises its
// level through the log once every member knows it, and never lowers it.
//
//    0  release 0.1: etcd's commands only
//   31  release 0.2: the data store of Redis and Memcached, and a bound on what a txn reads
//   32  release 0.3: all that it executes differently from release 0.2
//
// A cluster of release 0.2 could stay at level 1, 5 or 17 for a while. What its log may hold from
// then is in state/apply/release-0-2.

export const release02Level = 31;
/** Every change of replicated behaviour since release 0.2 shares this one. */
export const release03Level = 32;
/** The highest level that this version knows. */
export const newestFeatureLevel: number = release03Level;
