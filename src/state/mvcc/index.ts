// mvcc: the keys with all their versions since the last compaction.
//
// Nothing is overwritten. Every change is an event at a position (revision, sub), and every
// revision can be read until it is compacted. Most of the data stays on disk.
//
//   history   the events, encoded once, in blocks                 history/history-block.ts,
//   history/history.ts keys      key -> its newest event, in pages                   tree/page.ts,
//   tree/key-entry.ts leases    lease + key, in pages
//   tree/attachments.ts blocks    first position of a block -> size, dead bytes
//   tree/block-entry.ts trees     pages under a directory of counts, for the last 3
//   tree/page-tree.ts, tree/directory.ts patches   changed entries of a page, in the data store
//      tree/page-parts.ts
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
//   put            search of two directory levels and a page, one append, one entry overwritten; a
//                  key that the transaction has looked at is not searched again
//                  (transaction/located-keys.ts)
//   new keys       of one collection: an append for each, then whole pages at once
//   (transaction/new-keys.ts) long deletion  an event and a tombstone for each key, written page by
//   page (tree/bulk-deletion.ts) point read     the same search, then a block; the newest pair of a
//   key that was read before is
//                  found without a search (cache/known-pairs.ts)
//   count          sums of the directory, and the two pages at the borders; at an old revision also
//                  the pages in which keys were created or deleted since
//   range          pages up to the limit, and the blocks of the returned pairs (range/range.ts,
//                  range/plain-range.ts), or joined copies where ranges read often
//                  (range/joined-pairs.ts)
//   search         for a value: the pages, and the blocks of those that have changed
//   (range/search.ts) tombstones     skipped by a bitmap of the page and by sums of its group
//   (tree/visible-slots.ts) old version    at most 8 events on each of 7 levels, however many
//   versions (history/versions.ts) compaction     proportional to the compacted changes, in steps
//   (history/compaction.ts) opening        the directory's records, and a bounded piece of history
//   memory         about 65 bytes for a cached key of 20 bytes; in all up to the budget, but
//                  not for old history in which all is replaced (cache/outdated-blocks.ts), and
//                  only a share of it for history that nobody reads (cache/cache-share.ts)
//
// Limits:
// - An operation needs all records that it touches in memory at once, whatever the budget. Callers
//   read long ranges in pieces, those of data types on a pinned revision
//   (range/pinned-revision.ts).
// - Group headers stay in memory, one for some ten thousand keys. Opening reads all of them.
//
// Read next: contract.ts, tree/page.ts, tree/page-tree.ts, history/history-block.ts, store.ts. In
// test/state/mvcc: the scripts first, then test/state/mvcc/support/workload.ts.

export { blockName as positionName } from "./cache/block-cache.ts";
export { MissingRecords, numberMark } from "./contract.ts";
export { HistoryImport } from "./backup/import.ts";
export type { ImportedEvent } from "./backup/import.ts";
export { Recovery } from "./recovery/recovery.ts";
export { type RedoPart, RedoPlan } from "./recovery/redo-plan.ts";
export { dataRecords, isDataRecord, mainRecords, nameOfRecord } from "./recovery/record-keys.ts";
export { storeConfigDefault, type StoreConfig } from "./state.ts";
