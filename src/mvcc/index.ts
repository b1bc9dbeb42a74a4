// mvcc: the keys with all their versions since the last compaction.
//
// Nothing is overwritten. Every change is an event at a position (revision, sub), and every
// revision can be read until it is compacted. Most of the data stays on disk.
//
//   history   the events, encoded once, in blocks                 history-block.ts, history.ts
//   keys      key -> its newest event, in pages                   page.ts, key-entry.ts
//   leases    lease + key, in pages                               attachments.ts
//   blocks    first position of a block -> size, dead bytes       block-entry.ts
//   trees     pages under a directory of counts, for the last 3   page-tree.ts, directory.ts
//   patches   changed entries of a page, in the data store        page-parts.ts
//
// Rules:
// - The store is synchronous and pure and never calls the engine. An operation that needs a record
//   from disk throws MissingRecords. The caller loads the record and runs the operation again. The
//   first attempt has changed nothing (transaction.ts undoes it). The caller may also supply
//   records in the middle of an operation (reader.ts).
// - History is written at every checkpoint. Pages are an index of it and are written later, whole
//   groups at a time (checkpoint.ts). When a store is opened, the newer events are applied to its
//   pages (recovery.ts), in parts if these do not fit into memory (redo-plan.ts).
// - References name the version of the record they mean: pages and groups by the checkpoint that
//   wrote them, blocks by their length. A record of another version, or none, is a CorruptionError
//   with the record's name. The engine verifies checksums.
// - Events and pairs are views of their block, encoded when they were written. Blocks in memory are
//   only appended to, so views stay valid.
// - Results depend only on the commands that were applied, not on caches, checkpoints or the
//   progress of compaction. So members can compare their stores by hash (hash.ts).
//
// Costs:
//   put            search of two directory levels and a page, one append, one entry overwritten; a
//                  key that the transaction has looked at is not searched again (located-keys.ts);
//                  those of several commands are searched together (upcoming-keys.ts)
//   new keys       of one collection: an append for each, then whole pages at once (new-keys.ts)
//   long deletion  an event and a tombstone for each key, written page by page (bulk-deletion.ts)
//   point read     the same search, then a block; the newest pair of a key that was read before is
//                  found without a search (known-pairs.ts)
//   count          sums of the directory, and the two pages at the borders; at an old revision also
//                  the pages in which keys were created or deleted since
//   range          pages up to the limit, and the blocks of the returned pairs (range.ts,
//                  plain-range.ts), or joined copies where ranges read often (joined-pairs.ts)
//   search         for a value: the pages, and the blocks of those that have changed (search.ts)
//   tombstones     skipped by a bitmap of the page and by sums of its group (visible-slots.ts)
//   old version    at most 8 events on each of 7 levels, however many versions (versions.ts)
//   compaction     proportional to the compacted changes, in steps (compaction.ts)
//   opening        the directory's records, and a bounded piece of history
//   memory         about 65 bytes for a cached key of 20 bytes; in all up to the budget, but
//                  not for old history in which all is replaced (outdated-blocks.ts), and only
//                  a share of it for history that nobody reads (cache-share.ts)
//
// Limits:
// - An operation needs all records that it touches in memory at once, whatever the budget. Callers
//   read long ranges in pieces, those of data types on a pinned revision (pinned-revision.ts).
// - Group headers stay in memory, one for some ten thousand keys. Opening reads all of them.
//
// Read next: contract.ts, page.ts, page-tree.ts, history-block.ts, store.ts. In test/mvcc: the
// scripts first, then test/mvcc/workload.ts.

export { blockName as positionName } from "./block-cache.ts";
export { MissingRecords, numberMark } from "./contract.ts";
export { HistoryImport } from "./import.ts";
export type { ImportedEvent } from "./import.ts";
export { Recovery } from "./recovery.ts";
export { type RedoPart, RedoPlan } from "./redo-plan.ts";
export { dataRecords, isDataRecord, mainRecords, nameOfRecord } from "./record-keys.ts";
export { storeConfigDefault, type StoreConfig } from "./state.ts";
