// sdk: the `Quorate` class, which programs get from `import { Quorate } from "quorate"`.
//
//   await using store = new Quorate({ endpoints: ["127.0.0.1:2379"] });
//   await store.put("a", "1");
//   const entry = await store.get("a");                    // { key, value, modRevision, ... }
//
// docs/client.md is the manual, with examples that run.
//
// Guarantees:
// - Those of client/ hold here as well: time limits, repeated calls only where that is safe,
//   watches without gaps. A write whose answer was lost fails with an error that is `uncertain`.
// - A range is read at one revision. A batch of a watch consists of whole revisions.
// - Keys are relative to their namespace. Leases belong to the whole store.
// - No promise is rejected that no caller awaits: `lease.lost` resolves, and a watch that nobody
//   reads keeps its error until somebody does.
// - Every call that waits takes a signal. An aborted call rejects with an error named
//   "AbortError"; an aborted watch ends.
//
// Files: quorate.ts (the class), keys.ts and codecs.ts (keys and values), entry.ts and
// entries.ts, range.ts, operations.ts and transaction.ts, stm.ts (`stm`), watch.ts, lease.ts,
// timed-puts.ts and shared-cache.ts (keys with a time to live), errors.ts. The recipes (locks,
// elections, discovery, ...) use this folder and stand in recipes/.
//
// Limits: keys that are not UTF-8 need `store.client`. A resync event holds all entries of its
// range in memory. A transaction takes as many operations as the servers allow, 128 by default.

export {
  type Awaitable,
  bytes,
  type Codec,
  codecOf,
  json,
  orInvalid,
  schema,
  text,
} from "./codecs.ts";
export type { Entry } from "./entry.ts";
export * from "./errors.ts";
export type { KeyRange } from "./keys.ts";
export type { Lease, LeaseOptions } from "./lease.ts";
export type { MemoryOptions, MemoryResult, MemoryView } from "./stm.ts";
export type {
  Comparison,
  Condition,
  DeleteOptions,
  DeleteResult,
  ListOptions,
  ListResult,
  Operation,
  Operations,
  PutOptions,
  PutResult,
  When,
} from "./operations.ts";
export { Quorate, type QuorateOptions, type UpdateOptions } from "./quorate.ts";
export type { EntryRange, Listing, RangeOptions, ReadOptions } from "./range.ts";
export type { LeaseLike } from "./scope.ts";
export type { SetOptions, SharedCache, SharedCacheOptions } from "./shared-cache.ts";
export { pathText } from "./standard-schema.ts";
export type {
  SchemaInput,
  SchemaOutput,
  StandardIssue,
  StandardResult,
  StandardSchema,
} from "./standard-schema.ts";
export type { ResultsOf, Transaction, TransactionResult } from "./transaction.ts";
export type {
  Batch,
  DeleteEvent,
  EventOf,
  ProgressEvent,
  PutEvent,
  ResyncEvent,
  Watch,
  WatchOptions,
} from "./watch.ts";
