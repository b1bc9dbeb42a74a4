// storage: everything on disk. No other folder accesses it.
//
// - The write-ahead log (wal/wal-contract.ts) makes entries and votes durable. An entry may be
//   acknowledged only after its `append` has resolved. Codec: wal/wal-codec.ts, wal/wal-scan.ts;
//   files: wal/wal-segments.ts, wal/file-wal.ts; recovery: wal/wal-reader.ts, wal/open-wal.ts,
//   wal/log-image.ts; reading for lagging members: wal/wal-archive.ts.
// - The engine (engine/engine.ts) holds the state. It lags behind the log and catches up at a
//   start. It runs on LevelDB (engine/level-engine.ts) or in memory (engine/memory-engine.ts), and
//   one test suite covers both. Large values that rarely change are in files beside LevelDB
//   (engine/value-log.ts).
// - data-directory.ts is a member's directory with both of them, owned by one process.
//   memory-disk.ts is the same without files (disk-contract.ts). inspect-directory.ts examines a
//   directory without changing it.
// - incarnations.ts identifies this directory and remembers those of the other members.
// - snapshot-stream.ts sends a whole state to another member. byte-files.ts holds backups, and
//   engine/overlay.ts what is written to a view while one is made.
//
// Rules:
// - After the first failed write or sync everything fails with StorageError, and the node stops.
//   Nothing is written again: after a failed sync the kernel may consider its cached pages clean.
// - Durable data that cannot be read back is a CorruptionError. Damaged values are found by their
//   checksums, lost batches by the links between batches, and lost log records by their chain.
// - A new file gets its name only when it is complete and synced; then its directory is synced.
// - Directories have mode 0700, files 0600. LevelDB's own files follow the umask, inside such a
//   directory.
//
// Limits:
// - Damage to the last write of a log that was not closed in order cannot be told from an
//   interrupted write. It is cut off. Acknowledged entries are on a majority's disks.
// - Links cover the newest 64 MiB of batches. Rows that disappear from older tables are found when
//   mvcc looks for them, or by comparing members.
// - The newest batches of the engine can get lost unnoticed. So whoever opens log and engine
//   compares the applied index with the log's snapshot mark, which is only written for synced
//   batches.

export { checksum } from "./checksum.ts";
export { createScratchFile, openFile } from "./byte-files.ts";
export type { ReadableFile, ScratchFile } from "./byte-files.ts";
export {
  createDataDirectory,
  diskAt,
  hasDataDirectory,
  openDataDirectory,
  wasFounded,
} from "./data-directory.ts";
export type {
  DataDirectory,
  MemberDisk,
  NewDataDirectory,
  ReceivedState,
} from "./disk-contract.ts";
export { Incarnations } from "./incarnations.ts";
export type {
  Incarnation,
  IncarnationRecord,
  IncarnationStore,
  OwnIncarnation,
  PeerIncarnation,
} from "./incarnations.ts";
export { describeIdentity, inspectDirectory, problemOf } from "./inspect-directory.ts";
export type { Finding, InspectedDirectory, Report } from "./inspect-directory.ts";
export { createLevelEngine, engineMemoryBytes, openLevelEngine } from "./engine/level-engine.ts";
export { DanglingRowError } from "./engine/level-reader.ts";
export { LogImage } from "./wal/log-image.ts";
export { MemoryDisk } from "./memory-disk.ts";
export { createMemoryEngine } from "./engine/memory-engine.ts";
export { type CreateScratchFile, Overlay } from "./engine/overlay.ts";
export { createWal, openWal } from "./wal/open-wal.ts";
export type { WalBeginning, WalOptions } from "./wal/open-wal.ts";
export { fillFromSnapshot, streamSnapshot } from "./snapshot-stream.ts";
export type { SnapshotHeader } from "./snapshot-stream.ts";
export { currentFormat } from "./state-pointer.ts";
export type { Shadow } from "./engine/shadow.ts";
export { WalArchive } from "./wal/wal-archive.ts";
export {
  BatchEncoder,
  batchSizeBytes,
  logStart,
  markSizeBytes,
  segmentHeaderBytes,
} from "./wal/wal-codec.ts";
export type { SegmentHeader, SegmentVersion, WritePosition } from "./wal/wal-codec.ts";
export { judgeDamagedStart, readSegmentStart, scanSegment } from "./wal/wal-scan.ts";
export type { SegmentEnd, SegmentStart } from "./wal/wal-scan.ts";
export type { ReadLog } from "./wal/wal-reader.ts";
export type { WalRecord } from "./wal/wal-records.ts";
export type * from "./engine/engine.ts";
export type * from "./wal/wal-contract.ts";
export { readPointer } from "./state-pointer.ts";
