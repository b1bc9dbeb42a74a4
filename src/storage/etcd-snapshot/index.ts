// etcd-snapshot: writes and reads etcd's backup files without etcd.
//
// Such a file is etcd's backend, a bbolt database (a B+tree in pages, bbolt-format.ts), followed by
// the SHA-256 of all of it. schema.ts lists what etcd keeps in which bucket. `writeSnapshot` writes
// a state to a file. `EtcdSnapshot` reads the files of Quorate and of etcd 3.0 to 3.6.
//
// Rules:
// - Memory is limited in both directions, whatever the size. Keys are written in their order, and
//   each page as soon as it is full. Pages are read one at a time.
// - Everything that is read is validated before it is used. Invalid data is a DecodeError that
//   names the page. No page can be reached twice.
// - Nothing here accesses a disk: files are passed in as ByteSource and ByteSink.
//
// Limits: written files have no free pages and no inline buckets, but both can be read. Page sizes
// are those that bbolt can have, 1 to 64 KiB.
//
// Read next: bbolt-writer.ts, then bbolt-reader.ts.

export { countingReads } from "./bytes.ts";
export type { ByteSink, ByteSource } from "./bytes.ts";
export { snapshotHashBytes } from "./checked-file.ts";
export type { SnapshotMember } from "./schema.ts";
export { EtcdSnapshot } from "./snapshot-reader.ts";
export type { SnapshotEvent, SnapshotLease, SnapshotStatus } from "./snapshot-reader.ts";
export { writeSnapshot } from "./snapshot-writer.ts";
export type { HistoryRow, SnapshotContents } from "./snapshot-writer.ts";
