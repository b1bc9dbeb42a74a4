// NodeHandle: the interface of a node for the protocols, the dashboard, embedders and the
// simulator's clients. It hides Raft, the log and the disk. Its parts are separate interfaces, so
// each user takes only those that it needs. Calls fail with QuorateError.
//
// Every call that reads keys names the `Caller` for whom it reads. A front end passes the caller
// that admission has determined for its client. `system` is the member itself, which may read
// everything; it is never derived from anything that a client sent.

import type {
  Caller,
  ClusterId,
  ErrorCode,
  LeaseId,
  LogIndex,
  MemberId,
  Revision,
  Steps,
  Term,
} from "../base/index.ts";
import type {
  Alarm,
  CommandKind,
  CommandResult,
  DataStoreResult,
  DataStoreSettings,
  ErrorResult,
  OperationResult,
  TrashResult,
  TxnResult,
} from "../state/apply/command.ts";
import type { Operation } from "../state/apply/operation.ts";
import type { RevisionTimes } from "../state/apply/index.ts";
import type { AuthReader } from "../state/auth/index.ts";
import type { Member } from "../state/membership/index.ts";
import type { KeyRange, StoreReader } from "../state/mvcc/contract.ts";
import type { PinnedReader, ReadSteps } from "../state/records/contract.ts";
import type { DataReader, ExpiryHorizon, EvictionPolicy } from "../state/keyspace/index.ts";
import type { WatchNotice, WatchOptions, WatchStream } from "../state/watch/contract.ts";
import type {
  AuditEvent,
  LogReadRequest,
  LogReadResponse,
  StateCopyResponse,
  TrashItem,
} from "../wire/index.ts";

export type {
  Commit,
  KeyMeta,
  KeyRange,
  RangeQuery,
  RangeResult,
  SortTarget,
  StoredEvent,
  StoredKeyValue,
  StoreReader,
} from "../state/mvcc/contract.ts";
export type * from "../state/watch/contract.ts";
export type { AuthReader } from "../state/auth/index.ts";
export type {
  Alarm,
  CommandKind,
  CommandResult,
  DataStoreSettings,
  ErrorResult,
  OperationResult,
  TxnOpResult,
  TxnResult,
} from "../state/apply/command.ts";
export type * from "../state/apply/operation.ts";
export type { EvictionPolicy } from "../state/keyspace/index.ts";
export type { Member } from "../state/membership/index.ts";

export interface NodeStatus {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly name: string;
  /** 0n when none is known. */
  readonly leader: MemberId;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  readonly term: Term;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly revision: Revision;
  readonly compactedRevision: Revision;
  readonly sizeBytes: number;
  readonly sizeInUseBytes: number;
  readonly quotaBytes: number;
  /** The feature level that the members have agreed on. */
  readonly featureLevel: number;
  /** How many followers at least have every write that was acknowledged. */
  readonly safeFollowerCount: number;
  /** The members beside one, learners included, whether they are up or not. */
  readonly otherMemberCount: number;
  /** Writes that came to this member and wait for their outcome. */
  readonly pendingProposals: number;
  /** For how long the write to the log that is in progress has lasted; 0 when none is. */
  readonly logWriteMs: number;
  /** That is so long that the disk seems to hang: writes through this member time out. */
  readonly isLogStalled: boolean;
}

/** Of `NodeStatus`, what is asked for every request. */
export type Standing = Pick<NodeStatus, "leader" | "isLearner" | "term">;

/**
 * The keys as the caller of a read may see them. What it may not read is refused, and so are
 * revisions that are compacted or yet to come. For `system` nothing is checked.
 */
export type KeyReader = Pick<
  StoreReader,
  "revision" | "range" | "rangeSizeBytes" | "meta" | "deletedAt" | "leaseKeys"
>;

/** The applied state as one caller may read it, inside `NodeHandle.read`. */
export interface StateReader {
  readonly store: KeyReader;
  /**
   * Evaluates an encoded TxnRequest whose operations are all ranges, by the rules that apply
   * follows: whether the caller may, comparisons, then the ranges of the chosen branch.
   */
  readTxn(encoded: Uint8Array): TxnResult | ErrorResult;
  /** Users and roles at the moment of reading, for whoever asks about them. */
  readonly auth: AuthReader;
  /** Whether the caller may write every key of a lease; undefined for yes. */
  checkLease(id: LeaseId): ErrorCode | undefined;
  /** The first `max` of the granted leases, by the time that is left of them. */
  leaseIds(max: number): LeaseId[];
  /** All of them in this order, as they are at this call; the steps need no more of the state. */
  allLeaseIds(): Steps<BigUint64Array>;
  readonly leaseCount: number;
  hasLease(id: LeaseId): boolean;
  members(): readonly Member[];
  alarms(): readonly Alarm[];
  readonly times: Pick<RevisionTimes, "secondOf" | "revisionAt">;
}

export type CallerWatchNotice =
  | WatchNotice
  /** The caller may not read the keys any more; the watch is gone. */
  | { readonly kind: "denied"; readonly watchId: bigint; readonly code: ErrorCode };

/** As WatchStreamSink. */
export interface CallerWatchSink {
  /**
   * The current owner of the watches, asked when access has changed. Throws for an invalid login.
   */
  callerNow(): Caller;
  notify(notice: CallerWatchNotice): void;
  readonly writable: boolean;
}

/** As WatchStream, but each watch is checked against its caller's permissions. */
export interface CallerWatchStream extends Omit<WatchStream, "create"> {
  /** Throws for keys that the caller may not read. */
  create(caller: Caller, options: WatchOptions): void;
}

export interface LeaseTimeToLive {
  /** Whole seconds left, floored; -1 when there is no such lease. */
  readonly ttlSeconds: number;
  readonly grantedTtlSeconds: number;
  readonly keys: readonly Uint8Array[];
}

export interface HashResult {
  readonly hash: number;
  readonly compactedRevision: Revision;
  readonly hashRevision: Revision;
}

export interface Backup {
  readonly sizeBytes: number;
  read(position: number, length: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** A snapshot has replaced the state, with changes that were not published here. */
export interface DataReplaced {
  readonly kind: "dataReplaced";
}

/** The result of a command on the data store. */
export type DataResult = DataStoreResult | DataReplaced;

/** A read of a pinned revision whose caller asks for one chunk at a time. */
export interface OpenRead {
  /** "lost" if a snapshot has replaced the data, or it was closed. Only "taken" has a next one. */
  step(): Promise<"taken" | "done" | "lost">;
  /** Must be called in any case. Until then what it sees stays on the disk. */
  close(): void;
}

/** `nowMs` is the time by which deadlines count. `horizon` is for `KeySpace.within`. */
export type DataRead<T> = (data: DataReader, nowMs: number, horizon?: ExpiryHorizon) => T;

/** Reads of the data store, which holds the keys of Redis and Memcached clients. */
export interface DataReads {
  /**
   * As `NodeHandle.read`. `caller` must be permitted to read all of `ranges`. `isOfOneKey` makes
   * it cheaper where that key is not in memory.
   */
  read<T>(
    caller: Caller,
    ranges: readonly KeyRange[],
    linearizable: boolean,
    read: DataRead<T>,
    isOfOneKey?: boolean,
  ): T | Promise<T>;
  /**
   * A linearizable read of about `elementCount` elements. It starts in `begin` and continues in
   * chunks, on the data as it was then. It starts again if a snapshot replaces the data.
   */
  readInChunks<T>(
    caller: Caller,
    ranges: readonly KeyRange[],
    elementCount: number,
    begin: DataRead<(pinned: PinnedReader) => ReadSteps<T>>,
  ): Promise<T>;
  /** The same for a reader that asks for each chunk itself, and cannot start again. */
  openRead(
    caller: Caller,
    ranges: readonly KeyRange[],
    stepsOf: (pinned: PinnedReader) => ReadSteps<void>,
  ): Promise<OpenRead>;
  /**
   * The fast path for a small, synchronous, linearizable read. If the reader throws, fall back to
   * `read`. Undefined if a ReadIndex round is needed, or `caller` may not read `range`.
   */
  current(caller: Caller, range: KeyRange): DataReader | undefined;
  /** For reads through `current`. */
  readonly horizon: ExpiryHorizon;
  /** Of the last change that was published. */
  readonly revision: Revision;
  /** Is added to a revision to make a cas token; it grows with each revision bump. */
  readonly casOffset: number;
}

export interface DataChanges {
  /**
   * Calls `listener` with the result of every command on the data store, from any member, in log
   * order. `isLate` if this member proposed it and it had timed out. Returns what unsubscribes.
   */
  subscribe(listener: (result: DataResult, isLate?: boolean) => void): () => void;
}

/** Writes to the data store. */
export interface Operations {
  /**
   * As `NodeHandle.propose`, for an operation that was registered when the state was opened. A long
   * one may be executed in parts: `onPart` gets each but the last. With a `deadlineMs` of Infinity
   * it outlasts any outage.
   */
  execute<Request, Value>(
    operation: Operation<Request, Value>,
    request: Request,
    caller?: Caller,
    onPart?: (part: OperationResult<Value>) => void,
    deadlineMs?: number,
  ): Promise<OperationResult<Value> | ErrorResult>;
  /**
   * The caller has just scheduled a callback that will execute operations. This gets them to the
   * disk in the same tick of the event loop, not in the next.
   */
  expectCommands(): void;
  /**
   * Undefined unless this member probably lags: it has just started or lost its leader, or its
   * commands time out. Else resolves when it is current, before further operations are proposed.
   */
  catchUp(): Promise<void> | undefined;
}

/** The quota of the keys of Redis and Memcached clients. */
export interface DataQuota {
  /** Of the keys that exist now: an estimate while some are in the trash. */
  readonly sizeInUseBytes: number;
  readonly limits: DataLimitsReader;
  /** Whether that much more stays within the limits. */
  hasSpaceFor(sizeBytes: number): boolean;
  /** Keys are being evicted or removed, so there may be space again soon. */
  readonly isFreeingSpace: boolean;
  /**
   * For writes of these sizes that do not fit: resolves when they should be retried. Undefined if
   * eviction and removal would help none of them. Rejects in an outage.
   */
  waitForSpace(sizesBytes: readonly number[]): Promise<void> | undefined;
  /** Changes settings for the whole cluster; only root and such users may. */
  changeSettings(
    caller: Caller,
    settings: Partial<DataStoreSettings>,
  ): Promise<CommandResult | ErrorResult>;
}

/** The quota of the tables, with their indexes, streams and backups. */
export interface TableQuota
  extends Pick<DataQuota, "sizeInUseBytes" | "hasSpaceFor" | "waitForSpace"> {
  /** 0 for no limit. */
  readonly bytesMax: number;
}

/** How keys of the data store are used, by their hashes. Eviction chooses by this. */
export interface KeyUsage {
  readonly noteRead: (hash: number) => void;
  noteWrite(hash: number): void;
  /** Since a client of this member has used the key, or less. */
  idleSeconds(hash: number): number;
  /** How often it was used lately, from 0 to 255; undefined unless keys are evicted by that. */
  frequencyOf(hash: number): number | undefined;
  /** How many keys of each database were evicted, and have expired, since this member started. */
  readonly evictedKeys: readonly number[];
  readonly expiredKeys: readonly number[];
}

/** See base/feature-levels.ts. */
export interface FeatureLevels {
  /** The one in force. */
  readonly level: number;
  /** Finds or raises the highest level that all members know. Undefined if that is in force. */
  advance(): Promise<void> | undefined;
}

/** Messages between the protocols of members, about client state that is not replicated. */
export interface PeerMessaging {
  readonly own: MemberId;
  /** Handles a notification, and returns whether it was accepted. */
  listener: ((notification: Uint8Array) => boolean) | undefined;
  answerer: ((request: Uint8Array) => Promise<Uint8Array>) | undefined;
  connected(): readonly MemberId[];
  /** The highest index that is known to be durable on a member; undefined but on the leader. */
  matchIndexOf(id: MemberId): LogIndex | undefined;
  /** Resolves with what the answerer there says. Rejects without one, or without an answer. */
  ask(to: MemberId, request: Uint8Array): Promise<Uint8Array>;
  /** Resolves with what the listener there returns. Rejects without one, or without an answer. */
  tell(to: MemberId, notification: Uint8Array): Promise<boolean>;
}

/** How much clients may store, and what happens when that is reached. */
export interface DataLimitsReader {
  readonly evictionPolicy: EvictionPolicy;
  /** As clients have set it, or 0. */
  readonly settings: Pick<DataStoreSettings, "maxBytes">;
  /** What counts: the lower one of quota and setting; 0 for no limit. */
  readonly bytesMax: number;
}

export interface AccessListeners {
  /**
   * Calls `listener` when users, roles or authentication itself have changed, or a token was signed
   * out, and before the next command is applied. Returns what ends that.
   */
  follow(listener: () => void): () => void;
}

export interface Leases {
  /** Renews on the leader, wherever it is; resolves with the TTL, seconds, 0 for no such lease. */
  keepAlive(id: LeaseId): Promise<number>;
  /** Rejects when the caller may not read all of the keys that it wants. */
  timeToLive(caller: Caller, id: LeaseId, wantKeys: boolean): Promise<LeaseTimeToLive>;
}

export interface Members {
  /** Adds a member by its peer URLs; resolves with it once the change is applied. */
  add(peerUrls: readonly string[], isLearner: boolean): Promise<Member>;
  remove(id: MemberId): Promise<void>;
  update(id: MemberId, peerUrls: readonly string[]): Promise<void>;
  promote(id: MemberId): Promise<void>;
}

export interface Maintenance {
  /** Hash of the pairs up to `revision` (0 = current), equal on all members (etcd's HashKV). */
  hashKv(revision: Revision | 0): Promise<HashResult>;
  /** CRC-32C of everything stored; only for tests, as in etcd. */
  hash(): Promise<number>;
  /** Waits until compaction up to the compacted revision has freed its space on this member. */
  compactionDone(): Promise<void>;
  /**
   * The state applied here now as an etcd backend file of `storageVersion`, without its hash; to be
   * closed. It is made before this resolves, while everything continues. Rejects with the reason of
   * `signal` soon after that is aborted, and leaves nothing behind. Only root may have one.
   */
  backup(caller: Caller, storageVersion: string, signal: AbortSignal): Promise<Backup>;
  /** Begins to reclaim unused disk space on this member; never blocks. */
  reclaimSpace(): void;
}

/** What flushes and DeleteTable have removed. Only root may change it. */
export interface Trash {
  /** The oldest first. */
  list(): Promise<TrashItem[]>;
  /** Resolves once it has begun. It is over when the list no longer has the entry. */
  restore(caller: Caller, id: number): Promise<TrashResult>;
  discard(caller: Caller, id: number): Promise<void>;
}

export interface StateCopy extends Pick<StateCopyResponse, "index" | "unixSeconds" | "sizeBytes"> {
  /** They hold a view of the engine until the iteration ends or is returned from. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** For continuous backups, which only root may take. */
export interface BackupSource {
  copyState(caller: Caller): Promise<StateCopy>;
  readLog(caller: Caller, request: LogReadRequest): Promise<LogReadResponse>;
}

export interface Audit {
  record(event: Omit<AuditEvent, "atMs">): void;
  /** The latest ones of the members that answer, the oldest first. */
  recent(): Promise<AuditEvent[]>;
}

export interface NodeHandle {
  readonly trash: Trash;
  readonly backupSource: BackupSource;
  readonly audit: Audit;
  readonly features: FeatureLevels;
  readonly leases: Leases;
  readonly members: Members;
  readonly maintenance: Maintenance;
  readonly operations: Operations;
  readonly dataReads: DataReads;
  readonly dataChanges: DataChanges;
  readonly dataQuota: DataQuota;
  readonly tableQuota: TableQuota;
  readonly keyUsage: KeyUsage;
  readonly peers: PeerMessaging;
  /** Users, roles and permissions as applied here now; cheap. */
  readonly auth: AuthReader;
  readonly accessChanges: AccessListeners;
  /** The user of a simple token, whose life this extends; undefined for an unknown token. */
  userOfToken(token: string): string | undefined;
  /** As of now; made when asked for. */
  status(): NodeStatus;
  /** As of the last Raft round; costs nothing. */
  readonly standing: Standing;
  /** The others commit entries that this member cannot apply, because its disk hangs. */
  readonly isStalled: boolean;
  /**
   * It has been as current as the leader once, perhaps before this start. Until then its state may
   * lack all keys and users, and must not be served; a linearizable read waits for that.
   */
  readonly hasJoined: boolean;
  /** Whether that much more stays within the quota of etcd's keys, if there is one. */
  hasSpaceFor(sizeBytes: number): boolean;
  /**
   * Replicates a command and resolves with what applying it gave, once it is durable on a quorum
   * and applied here. `encoded` is the request message of that kind, already validated.
   * A deterministic failure comes back as `{ kind: "error", code }`. While authentication is on
   * `caller` must be permitted: a client's, or `system` for what the cluster does by itself.
   */
  propose(kind: CommandKind, encoded: Uint8Array, caller?: Caller): Promise<CommandResult>;
  /**
   * Runs `read` on the applied state, which shows what `caller` may read: at once when serializable
   * and in memory, else after a ReadIndex round and the loading of what it misses. So `read` may
   * run several times and must not keep state. Errors that `read` throws reject.
   */
  read<T>(caller: Caller, linearizable: boolean, read: (state: StateReader) => T): T | Promise<T>;
  openWatchStream(sink: CallerWatchSink): CallerWatchStream;
  /** Hands leadership to `to`; resolves when it has happened. */
  moveLeader(to: MemberId): Promise<void>;
  /** Logs and counts an unexpected error of `operation`. */
  reportFault(operation: string, error: unknown): void;
}
