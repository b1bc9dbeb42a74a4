// records: the data store of Redis, Memcached and DynamoDB.
//
// It is a counted B+ tree whose leaves hold the records, behind a write-back cache
// (docs/decisions/data-store.md).
//
//   page, branch, leaf   the formats
//   block-cache, frames  the pages and large values in memory, and what a checkpoint must write
//   snapshots            which of them a pinned reader still needs
//   tree-reader, scans   look-ups, ranges, counts and ranks
//   tree-difference      what has changed between two pins
//   tree-writer          changes of the tree: copying on write, splits and merges
//   transaction          the undo log
//   totals, deletions    sizes, the digest by which members are compared, and deleted keys
//
// Rules:
// - It is synchronous and pure (paging/index.ts).
// - A checkpoint has every change, so opening reads only the root. The Raft log is the redo log.
// - Results depend only on the commands that were applied. The shape of the tree does not: it
//   differs between members, and nothing may tell it.
//
// Costs: a look-up or a write visits one leaf, and a count the two at its borders. A change costs a
// page at the next checkpoint, together with all other changes of that page.

export { numberMark } from "./contract.ts";
export { isStoreKey, metaKeys, retiredRange } from "./engine-keys.ts";
export {
  RecordStore,
  type RecordStoreConfig,
  recordStoreConfigDefault,
  type StoredRecords,
} from "./record-store.ts";
export { DigestCheck } from "./digest-check.ts";
