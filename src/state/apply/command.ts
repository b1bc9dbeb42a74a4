// Types of commands and their results, for code that proposes commands.
//
// Everything that changes the replicated state goes through the log as a command. It consists of
// the request as the client sent it and an envelope (quoratepb.Command) that names the proposer.
// Results belong to no protocol; each front end encodes them in its own way.

import type { ErrorCode, LeaseId, LogIndex, MemberId, Revision, Term } from "../../base/index.ts";
import type { AclFault } from "../auth/index.ts";
import type { Commit, RangeResult, StoredKeyValue } from "../mvcc/contract.ts";
import type { EvictedKey, EvictionPolicy, ExpiredKey } from "../keyspace/index.ts";
import type { Command } from "../../wire/index.ts";

/** Takes what a command wrote, by revision. */
export interface CommitSink {
  push(commit: Commit): void;
  /** An unexpected error. It has changed nothing, and all members have it. */
  fault(error: unknown): void;
  /** As that of a `DataWriter`. */
  readonly onWork?: (() => void) | undefined;
}

type Body = NonNullable<Command["body"]>;

/** The names that the log's schema gives to requests (proto/storage.proto, `Command`). */
export type CommandKind = Body["kind"];

/** The request message of a kind. */
export type RequestOf<Kind extends CommandKind> = Extract<Body, { readonly kind: Kind }>["value"];

export interface PutResult {
  readonly kind: "put";
  readonly revision: Revision;
  /** Only when asked for. */
  readonly previous: StoredKeyValue | undefined;
}

export interface DeleteRangeResult {
  readonly kind: "deleteRange";
  readonly revision: Revision;
  readonly deleted: number;
  readonly previous: readonly StoredKeyValue[];
}

export interface RangeOpResult {
  readonly kind: "range";
  readonly revision: Revision;
  readonly range: RangeResult;
}

export interface TxnResult {
  readonly kind: "txn";
  /** 0 in a nested txn: etcd leaves its header empty. */
  readonly revision: Revision | 0;
  readonly succeeded: boolean;
  /** Index-aligned with the operations of the chosen branch. */
  readonly responses: readonly TxnOpResult[];
}

export type TxnOpResult = PutResult | DeleteRangeResult | RangeOpResult | TxnResult;

/** A failure that every member sees alike; it has changed nothing. */
export interface ErrorResult {
  readonly kind: "error";
  readonly code: ErrorCode;
}

export type AlarmKind = "noSpace" | "corrupt";

/** An alarm that one member has raised; all members know of it. */
export interface Alarm {
  readonly memberId: MemberId;
  readonly kind: AlarmKind;
}

/** What an operation that was registered from outside of apply returned (operation.ts). */
export interface OperationResult<Value> {
  readonly kind: "operation";
  /** The data store's revision after the operation. */
  readonly revision: Revision;
  readonly value: Value;
  /** Where the operation continues in the next tick of the event loop; undefined at its end. */
  readonly next?: number | undefined;
  /** It was executed this much later than the clock of the store tells. */
  readonly clockAgeMs: number;
}

/** One round of maintenance of the data store; nothing was done when `clockMs` is 0. */
export interface DataMaintenanceResult {
  readonly kind: "dataMaintenance";
  readonly revision: Revision;
  /** Of the entry, and the time in it. */
  readonly index: LogIndex;
  readonly term: Term;
  readonly toldMs: number;
  /** The clock of the state now; 0 if the entry was void. */
  readonly clockMs: number;
  readonly clockOffsetMs: number;
  readonly expired: readonly ExpiredKey[];
  /** Keys that were to be evicted, and those that had not been changed meanwhile. */
  readonly chosen: number;
  readonly evicted: readonly EvictedKey[];
  /** Records that were removed because nothing referred to them. */
  readonly swept: number;
  /** Steps that background jobs of the tables have taken. */
  readonly tableSteps: number;
  /** More has expired or is left to sweep. False, too, if that cannot be done. */
  readonly isRemovalDue: boolean;
  /** False when a part of it has failed, and would fail again. */
  readonly isComplete: boolean;
}

export interface DataStoreSettings {
  /** Undefined until it is set: a flag counts then. */
  readonly evictionPolicy: EvictionPolicy | undefined;
  /** A limit below the quota; 0 for none. */
  readonly maxBytes: number;
}

/** The settings of the data store as they are after a change. */
export interface DataSettingsResult {
  readonly kind: "dataSettings";
  readonly revision: Revision;
  readonly settings: DataStoreSettings;
}

export interface TrashResult {
  readonly kind: "trash";
  readonly revision: Revision;
  /** Keys may have appeared in any database. */
  readonly hasRestoredKeys: boolean;
  /** Further steps are needed. */
  readonly isRestoring: boolean;
  /** Of a table that was restored; else empty. */
  readonly tableName: string;
}

/** The results of commands on the data store. */
export type DataStoreResult =
  OperationResult<unknown> | DataMaintenanceResult | DataSettingsResult | TrashResult;

export type CommandResult =
  | PutResult
  | DeleteRangeResult
  | TxnResult
  | { readonly kind: "compaction"; readonly revision: Revision }
  | {
      readonly kind: "leaseGrant";
      readonly revision: Revision;
      readonly id: LeaseId;
      readonly ttlSeconds: number;
    }
  | { readonly kind: "leaseRevoke"; readonly revision: Revision }
  /** `alarms` is what the command raised (or found raised) or disarmed. */
  | { readonly kind: "alarm"; readonly revision: Revision; readonly alarms: readonly Alarm[] }
  | { readonly kind: "token"; readonly revision: Revision; readonly token: string }
  | { readonly kind: "done"; readonly revision: Revision }
  | ({ readonly kind: "aclFault"; readonly revision: Revision } & AclFault)
  | { readonly kind: "aclDeletion"; readonly revision: Revision; readonly count: number }
  | DataStoreResult
  | ErrorResult;
