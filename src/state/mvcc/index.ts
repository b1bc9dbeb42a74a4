// mvcc: the keys with all their versions since the last compaction.
//
// Nothing is overwritten. Every change is an event at a position (revision, sub), and every
// revision can be read until it is compacted. Most of the data stays on disk.
//
//   history      the events, encoded once, in blocks
//   tree         pages under a directory of counts. There are three trees: key -> its newest event,
//                lease + key, and first position of a block -> its size and dead bytes
//   cache        which blocks stay in memory
//   transaction  writes, and their undo log
//   range        etcd's ranges
//   values       reads by key and rank, for the data store of release 0.2 until it is migrated
//   compaction   marks dead events, and sweeps their blocks
//   recovery     checkpoints, and the redo at a start
//   backup       export, import and hashes
//
// Rules:
// - The store is synchronous and pure and never calls the engine. An operation that needs a record
//   from disk throws MissingRecords. The caller loads the record and runs the operation again. The
//   first attempt has changed nothing (transaction/transaction.ts undoes it). The caller may also
//   supply records in the middle of an operation (reader.ts).
// - History is written at every checkpoint. Pages are an index of it and are written later, whole
//   groups at a time (recovery/checkpoint.ts). When a store is opened, the newer events are applied
//   to its pages (recovery/recovery.ts), in parts if these do not fit into memory
//   (recovery/redo-plan.ts).
// - References name the version of the record they mean: pages and groups by the checkpoint that
//   wrote them, blocks by their length. A record of another version, or none, is a CorruptionError
//   with the record's name. The engine verifies checksums.
// - Events and pairs are views of their block, encoded when they were written. Blocks in memory are
//   only appended to, so views stay valid.
// - Results depend only on the commands that were applied, not on caches, checkpoints or the
//   progress of compaction. So members can compare their stores by hash (backup/hash.ts).
//
// Costs:
// - Put: a search of two directory levels and a page, one append, one entry overwritten. A key that
//   the transaction has read is not searched again (transaction/located-keys.ts).
// - Long deletion: an event and a tombstone for each key, written page by page.
// - Point read: the same search, then a block. The newest pair of a key that was read before is
//   found without a search (cache/known-pairs.ts).
// - Count: sums of the directory, and the two pages at the borders. At an old revision also the
//   pages in which keys were created or deleted since.
// - Range: pages up to the limit and the blocks of the returned pairs, or joined copies where
//   ranges read often (range/joined-pairs.ts).
// - Tombstones are skipped by a bitmap of the page and by sums of its group.
// - Old version: at most 8 events on each of 7 levels, however many versions (history/versions.ts).
// - Compaction: proportional to the compacted changes, in chunks.
// - Opening: the directory's records, and a bounded part of history.
// - Memory: about 65 bytes for a cached key of 20 bytes, in all up to the budget. Blocks whose
//   pairs are all replaced are dropped (cache/outdated-blocks.ts), and history that nobody reads
//   gets only a share (cache/cache-share.ts).
//
// Limits:
// - An operation needs all records that it touches in memory at once, whatever the budget. Callers
//   read long ranges in pieces, those of data types on a pinned revision
//   (values/pinned-revision.ts).
// - Group headers stay in memory, one for some ten thousand keys. Opening reads all of them.
//
// Read next: contract.ts, tree/page.ts, tree/page-tree.ts, history/history-block.ts, store.ts. In
// test/state/mvcc: the scripts first, then test/state/mvcc/support/workload.ts.

export { blockName as positionName } from "./cache/block-cache.ts";
export { HistoryImport } from "./backup/import.ts";
export type { ImportedEvent } from "./backup/import.ts";
export { Recovery } from "./recovery/recovery.ts";
export { type RedoPart, RedoPlan } from "./recovery/redo-plan.ts";
export { dataRecords, isDataRecord, mainRecords } from "./recovery/record-keys.ts";
export { storeConfigDefault, type StoreConfig } from "./state.ts";
