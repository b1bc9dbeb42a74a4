// keyspace: strings, hashes, lists, sets, sorted sets and streams under keys that may expire.
//
// They live in the data store: a second store beside that of etcd's keys, on the same engine and
// fed by the same log. Nothing here knows a protocol. Everything is a pure function of the store,
// since every member does the same with it.
//
// Read records.ts first (what is stored), then key-space.ts, database.ts and key-entry.ts (one key
// in a transaction), then collections/collection.ts, and what the elements of each type are in
// collections/hash-fields.ts, collections/list-elements.ts, collections/set-members.ts,
// collections/scored-members.ts, and the files named stream-*.ts.
//
// - A small collection is one record. Beyond a bound each element is one, under an id. Long strings
//   that are changed in places lie in such elements as well (strings/long-string.ts).
// - Deleting or replacing a key takes the same time whatever its size: what is left over is removed
//   bit by bit (expiry/maintenance.ts).
// - A transaction keeps the keys that it uses as objects and writes each once, in the end.
// - Elements and bytes are counted as they are used, so that a command can be bounded (work.ts).

export { ByteRun, sortedIndexes } from "./byte-run.ts";
export * from "./expiry/clock.ts";
export type {
  Collection,
  CollectionState,
  ElementSearch,
  Matches,
} from "./collections/collection.ts";
export { Database, type OnUse, WrongTypeError } from "./database.ts";
export type { ScannedKeys } from "./key-scan.ts";
export { cursorStep, hashOf, headsRange, nameOfHead, settingsKey } from "./records.ts";
export * from "./trash/restore-keys.ts";
export * from "./trash/trash-bin.ts";
export {
  hasDatabase,
  isOutdated,
  readReplica,
  removalClockMs,
  type Replica,
  tablesBit,
} from "./replica.ts";
export * from "./expiry/eviction.ts";
export * from "./expiry/expiring-keys.ts";
export type { DataReader, DataWriter, TakePart } from "./data-store.ts";
export type { HashField, HashFields } from "./collections/hash-fields.ts";
export {
  bloomType,
  type CollectionType,
  type DataType,
  dataTypes,
  jsonType,
} from "./key-record.ts";
export {
  roundingMs,
  commonDatabase,
  databasesMax,
  functionDatabase,
  KeySpace,
  scriptDatabase,
  transientDatabase,
} from "./key-space.ts";
export { KeySpaceCache } from "./key-space-cache.ts";
export { ListElements } from "./collections/list-elements.ts";
export { joinedBytesMax, stringChunkBytes, type StringPart } from "./strings/long-string.ts";
export * from "./expiry/maintenance.ts";
export { packedElementsMax } from "./collections/packed-map.ts";
export { anyHash, discardOf } from "./reservations.ts";
export * from "./collections/scored-members.ts";
export {
  type Algebra,
  isWorthReadingAll,
  mergeMembers,
} from "./collections/merged-members.ts";
export { SetMembers } from "./collections/set-members.ts";
export { ScoredRun, type TakeMember } from "./collections/scored-run.ts";
export { GroupCosts } from "./streams/stream-costs.ts";
export {
  encodeFields,
  fieldsBytes,
  type StreamEntry,
  StreamEntries,
  type StreamState,
} from "./streams/stream-entries.ts";
export * from "./streams/stream-groups.ts";
export {
  formatStreamId,
  type StreamId,
  streamId,
  streamIdMax,
  timeOfId,
} from "./streams/stream-ids.ts";
export * from "./streams/stream-producers.ts";
export type { Visit } from "./collections/visit.ts";
export { removedBytesMax } from "./expiry/removal-budget.ts";
export { ClockBehind, type ExpiryHorizon } from "./expiry/expiry-horizon.ts";
export { Abort } from "./abort.ts";
export { noWorkLimits, TooMuchWork, Work, type WorkLimits } from "./work.ts";
export {
  type Cas,
  casOf,
  noMetadata,
  type StringMetadata,
  readCas,
  writeCas,
} from "./strings/string-metadata.ts";
export { notPlain } from "./strings/plain-text.ts";
