// A node without a cluster: commands are executed at once against FakeStore, answers come a
// microtask later. What tests want to go wrong, they set.

import {
  type Caller,
  type ClusterId,
  compareBytes,
  compareIds,
  emptyBytes,
  type ErrorCode,
  type LeaseId,
  leaseTtlSecondsMax,
  type MemberId,
  must,
  noMember,
  permit,
  QuorateError,
  SeededRng,
  type Steps,
  toLeaseId,
  toLogIndex,
  toMemberId,
  toRevision,
  toTerm,
} from "../../../src/base/index.ts";
import { AuthStore } from "../../../src/state/auth/index.ts";
import type {
  Alarm,
  Backup,
  CallerWatchSink,
  CallerWatchStream,
  CommandKind,
  CommandResult,
  ErrorResult,
  HashResult,
  Leases,
  LeaseTimeToLive,
  Maintenance,
  Member,
  Members,
  NodeHandle,
  NodeStatus,
  StateReader,
  TxnOpResult,
  TxnResult,
} from "../../../src/node/handle.ts";
import { AccessChanges } from "../../../src/node/access/access-changes.ts";
import { CallerWatches } from "../../../src/node/access/caller-watches.ts";
import { CallerKeys, permitKeys } from "../../../src/node/reads/state-reader.ts";
import { WatchHub } from "../../../src/state/watch/hub.ts";
import {
  AlarmRequest,
  CompactionRequest,
  type Compare,
  DeleteRangeRequest,
  type KeyValue,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  type RequestOp,
  TxnRequest,
} from "../../../src/wire/index.ts";
import { rangeQuery } from "../../../src/protocols/etcd/kv/range-query.ts";
import { FakeStore, stored } from "./fake-store.ts";
import { noDataOf } from "./no-data.ts";

export const memberId = 0x8e9e05c52164694dn as MemberId;
export const clusterId = 0xcdf818194e3a8c32n as ClusterId;

class Failed extends Error {
  readonly code: ErrorCode;
  constructor(code: ErrorCode) {
    super(code);
    this.code = code;
  }
}

export class FakeNode implements NodeHandle {
  readonly #noData = noDataOf(memberId);
  readonly features = this.#noData.features;
  readonly operations = this.#noData.operations;
  readonly dataReads = this.#noData.dataReads;
  readonly dataChanges = this.#noData.dataChanges;
  readonly dataQuota = this.#noData.dataQuota;
  readonly tableQuota = this.#noData.tableQuota;
  readonly keyUsage = this.#noData.keyUsage;
  readonly peers = this.#noData.peers;
  readonly trash = this.#noData.trash;
  readonly backupSource = this.#noData.backupSource;
  readonly audit = this.#noData.audit;
  readonly reportFault = this.#noData.reportFault;
  readonly leases: Leases = this;
  readonly members: Members = this;
  readonly maintenance: Maintenance = this;
  readonly store = new FakeStore();
  readonly leaseTtls = new Map<LeaseId, number>();
  alarms: Alarm[] = [];
  readonly auth = new AuthStore();
  readonly proposed: { readonly kind: CommandKind; readonly body: Uint8Array }[] = [];
  readonly memberList: Member[] = [];
  /** Linearizable and other reads made. */
  readonly reads: boolean[] = [];
  statusOverrides: Partial<NodeStatus> = {};
  /** Larger commands are refused, bytes. */
  requestBytesMax = 2 ** 30;
  /** When set, proposals and linearizable reads reject with it. */
  failWith: Error | undefined;
  /** When set, reads answer with a promise. */
  slowReads = false;
  movedTo: MemberId | undefined;
  compactionDoneCalls = 0;
  reclaimCalls = 0;
  backupBytes = new Uint8Array(0);
  readonly #hub = new WatchHub(this.store, { rng: new SeededRng(1), progressIntervalMs: 600_000 });

  status(): NodeStatus {
    return {
      clusterId,
      memberId,
      name: "fake",
      leader: memberId,
      isLeader: true,
      isLearner: false,
      term: toTerm(3),
      commit: toLogIndex(12),
      applied: toLogIndex(11),
      revision: this.store.revision,
      compactedRevision: this.store.compactedRevision,
      sizeBytes: 4096,
      sizeInUseBytes: 2048,
      featureLevel: 0,
      safeFollowerCount: 0,
      otherMemberCount: 0,
      pendingProposals: 0,
      logWriteMs: 0,
      isLogStalled: false,
      quotaBytes: 2 ** 31,
      ...this.statusOverrides,
    };
  }

  readonly accessChanges = new AccessChanges();
  isStalled = false;
  readonly hasJoined = true;

  get standing(): NodeStatus {
    return this.status();
  }

  hasSpaceFor(sizeBytes: number): boolean {
    const { quotaBytes, sizeInUseBytes } = this.status();
    return quotaBytes <= 0 || sizeInUseBytes + sizeBytes < quotaBytes;
  }

  userOfToken(token: string): string | undefined {
    return this.auth.tokens.use(token, 0, 1);
  }

  async propose(kind: CommandKind, encoded: Uint8Array): Promise<CommandResult> {
    if (encoded.length > this.requestBytesMax) {
      throw new QuorateError("requestTooLarge");
    }
    this.proposed.push({ kind, body: encoded });
    if (this.failWith !== undefined) {
      throw this.failWith;
    }
    try {
      const result = this.#execute(kind, encoded);
      this.commit();
      return result;
    } catch (error) {
      if (error instanceof Failed) {
        return { kind: "error", code: error.code };
      }
      throw error;
    }
  }

  /** Makes what was written to `store` one revision. */
  commit(): void {
    const commit = this.store.commit();
    if (commit !== undefined) {
      this.#hub.publish(commit);
    }
  }

  read<T>(caller: Caller, linearizable: boolean, read: (state: StateReader) => T): T | Promise<T> {
    this.reads.push(linearizable);
    if (linearizable && this.failWith !== undefined) {
      return Promise.reject(this.failWith);
    }
    return linearizable || this.slowReads
      ? Promise.resolve().then(() => read(this.#reader(caller)))
      : read(this.#reader(caller));
  }

  openWatchStream(sink: CallerWatchSink): CallerWatchStream {
    return new CallerWatches(this, this.#hub, sink);
  }

  /** Lets watchers that are behind catch up. */
  catchUp(): void {
    while (this.#hub.hasCatchUp) {
      this.#hub.catchUp();
    }
  }

  async keepAlive(id: LeaseId): Promise<number> {
    if (this.failWith !== undefined) {
      throw this.failWith;
    }
    return this.leaseTtls.get(id) ?? 0;
  }

  async timeToLive(caller: Caller, id: LeaseId, wantKeys: boolean): Promise<LeaseTimeToLive> {
    permitKeys(this.auth, caller, wantKeys ? this.store.leaseKeys(id) : []);
    const granted = this.leaseTtls.get(id);
    return granted === undefined
      ? { ttlSeconds: -1, grantedTtlSeconds: 0, keys: [] }
      : {
          ttlSeconds: granted - 1,
          grantedTtlSeconds: granted,
          keys: wantKeys ? this.store.leaseKeys(id) : [],
        };
  }

  async hashKv(revision: number): Promise<HashResult> {
    if (revision > this.store.revision) {
      throw new QuorateError("futureRevision");
    }
    return {
      hash: 0xdeadbeef,
      compactedRevision: this.store.compactedRevision,
      hashRevision: toRevision(revision === 0 ? this.store.revision : revision),
    };
  }

  async hash(): Promise<number> {
    return 0x1234;
  }

  async compactionDone(): Promise<void> {
    this.compactionDoneCalls++;
  }

  async add(peerUrls: readonly string[], isLearner: boolean): Promise<Member> {
    const id = toMemberId(BigInt(this.memberList.length + 100));
    const member: Member = { id, name: "", peerUrls, clientUrls: [], isLearner };
    this.memberList.push(member);
    return member;
  }

  async remove(id: MemberId): Promise<void> {
    this.memberList.splice(this.#positionOf(id), 1);
  }

  async update(id: MemberId, peerUrls: readonly string[]): Promise<void> {
    const at = this.#positionOf(id);
    this.memberList[at] = { ...must(this.memberList[at]), peerUrls };
  }

  async promote(id: MemberId): Promise<void> {
    const at = this.#positionOf(id);
    const member = must(this.memberList[at]);
    if (!member.isLearner) {
      throw new QuorateError("memberNotLearner");
    }
    this.memberList[at] = { ...member, isLearner: false };
  }

  #positionOf(id: MemberId): number {
    const at = this.memberList.findIndex((member) => member.id === id);
    if (at < 0) {
      throw new QuorateError("memberNotFound");
    }
    return at;
  }

  async backup(caller: Caller, _storageVersion: string, _signal: AbortSignal): Promise<Backup> {
    permit(this.auth.checkRoot(caller));
    const bytes = this.backupBytes;
    return {
      sizeBytes: bytes.length,
      read: (position: number, length: number) =>
        Promise.resolve(bytes.subarray(position, position + length)),
      close: () => Promise.resolve(),
    };
  }

  reclaimSpace(): void {
    this.reclaimCalls++;
  }

  async moveLeader(to: MemberId): Promise<void> {
    if (to === noMember || !this.memberList.some(({ id }) => id === to)) {
      throw new QuorateError("badLeaderTransferee");
    }
    this.movedTo = to;
  }

  *#leaseIds(): Steps<BigUint64Array> {
    yield;
    return BigUint64Array.from(this.leaseTtls.keys()).sort();
  }

  #reader(caller: Caller): StateReader {
    return {
      store: new CallerKeys(this.store, this.auth, caller),
      readTxn: (encoded) => this.#guarded(() => this.#txn(TxnRequest.decode(encoded))),
      leaseCount: this.leaseTtls.size,
      hasLease: (id) => this.leaseTtls.has(id),
      leaseIds: (max) => [...this.leaseTtls.keys()].sort(compareIds).slice(0, max),
      allLeaseIds: () => this.#leaseIds(),
      members: () => this.memberList,
      alarms: () => this.alarms,
      times: { secondOf: () => undefined, revisionAt: () => undefined },
      auth: this.auth,
      checkLease: () => this.auth.checkRoot(caller),
    };
  }

  #guarded<T>(run: () => T): T | ErrorResult {
    try {
      return run();
    } catch (error) {
      if (error instanceof Failed) {
        return { kind: "error", code: error.code };
      }
      throw error;
    }
  }

  #execute(kind: CommandKind, encoded: Uint8Array): CommandResult {
    switch (kind) {
      case "put":
        return this.#put(PutRequest.decode(encoded));
      case "deleteRange":
        return this.#deleteRange(DeleteRangeRequest.decode(encoded));
      case "txn":
        return this.#txn(TxnRequest.decode(encoded));
      case "compaction":
        return this.#compact(CompactionRequest.decode(encoded).revision);
      case "leaseGrant":
        return this.#grant(LeaseGrantRequest.decode(encoded));
      case "leaseRevoke":
        return this.#revoke(toLeaseId(LeaseRevokeRequest.decode(encoded).id));
      case "alarm":
        return this.#alarm(AlarmRequest.decode(encoded));
      default:
        throw new Error(`the fake knows no ${kind}`);
    }
  }

  #revisionAfter(): ReturnType<typeof toRevision> {
    return toRevision(this.store.revision + (this.store.changed ? 1 : 0));
  }

  #put(request: PutRequest): Extract<TxnOpResult, { kind: "put" }> {
    const previous = this.store.latest(request.key);
    if ((request.ignoreLease || request.ignoreValue) && previous === undefined) {
      throw new Failed("keyNotFound");
    }
    const lease = request.ignoreLease ? (previous?.lease ?? 0n) : request.lease;
    if (lease !== 0n && !this.leaseTtls.has(toLeaseId(lease))) {
      throw new Failed("leaseNotFound");
    }
    const value = request.ignoreValue ? (previous?.value ?? emptyBytes) : request.value;
    this.store.put(request.key, value, lease);
    return {
      kind: "put",
      revision: this.#revisionAfter(),
      previous: request.prevKv && previous !== undefined ? stored(previous) : undefined,
    };
  }

  #deleteRange(request: DeleteRangeRequest): Extract<TxnOpResult, { kind: "deleteRange" }> {
    const pairs = this.store.delete(request);
    return {
      kind: "deleteRange",
      revision: this.#revisionAfter(),
      deleted: pairs.length,
      previous: request.prevKv ? pairs.map(stored) : [],
    };
  }

  #txn(request: TxnRequest): TxnResult {
    const succeeded = request.compare.every((compare) => this.#holds(compare));
    const ops = succeeded ? request.success : request.failure;
    const responses = ops.map((op) => this.#operation(op));
    return { kind: "txn", revision: this.#revisionAfter(), succeeded, responses };
  }

  #operation({ request }: RequestOp): TxnOpResult {
    switch (request?.kind) {
      case "requestPut":
        return this.#put(request.value);
      case "requestDeleteRange":
        return this.#deleteRange(request.value);
      case "requestTxn":
        return this.#txn(request.value);
      case "requestRange": {
        if (request.value.revision > this.store.revision) {
          throw new Failed("futureRevision");
        }
        const range = this.store.range(rangeQuery(request.value));
        return { kind: "range", revision: this.#revisionAfter(), range };
      }
      default:
        throw new Error("an empty operation was let through");
    }
  }

  #holds(compare: Compare): boolean {
    const pairs = this.store.pairs(compare, 0);
    const found: (KeyValue | undefined)[] = pairs.length === 0 ? [undefined] : pairs;
    return found.every((pair) => {
      const order = orderOf(compare, pair);
      if (order === undefined) {
        return false;
      }
      return [order === 0, order > 0, order < 0, order !== 0][compare.result] ?? false;
    });
  }

  #compact(revision: number): CommandResult {
    if (revision > this.store.revision) {
      throw new Failed("futureRevision");
    }
    if (revision <= this.store.compactedRevision) {
      throw new Failed("compacted");
    }
    this.store.compactedRevision = toRevision(revision);
    return { kind: "compaction", revision: this.store.revision };
  }

  #grant(request: LeaseGrantRequest): CommandResult {
    const id = toLeaseId(request.id);
    if (request.ttl > leaseTtlSecondsMax) {
      throw new Failed("leaseTtlTooLarge");
    }
    if (this.leaseTtls.has(id)) {
      throw new Failed("leaseExists");
    }
    const ttlSeconds = Math.max(2, request.ttl);
    this.leaseTtls.set(id, ttlSeconds);
    return { kind: "leaseGrant", revision: this.store.revision, id, ttlSeconds };
  }

  #revoke(id: LeaseId): CommandResult {
    if (!this.leaseTtls.delete(id)) {
      throw new Failed("leaseNotFound");
    }
    for (const key of this.store.leaseKeys(id)) {
      this.store.delete({ key, rangeEnd: emptyBytes });
    }
    return { kind: "leaseRevoke", revision: this.#revisionAfter() };
  }

  #alarm(request: AlarmRequest): CommandResult {
    const kind = request.alarm === 1 ? "noSpace" : "corrupt";
    const alarm: Alarm = { kind, memberId: request.memberId as MemberId };
    const others = this.alarms.filter((a) => a.kind !== kind || a.memberId !== alarm.memberId);
    const had = others.length < this.alarms.length;
    const raises = request.action === 1 && request.alarm !== 0;
    this.alarms = raises ? [...others, alarm] : others;
    return { kind: "alarm", revision: this.store.revision, alarms: raises || had ? [alarm] : [] };
  }
}

function orderOf({ target, targetUnion }: Compare, pair: KeyValue | undefined): number | undefined {
  const wanted = targetUnion?.value ?? 0;
  switch (target) {
    case 0:
      return (pair?.version ?? 0) - Number(wanted);
    case 1:
      return (pair?.createRevision ?? 0) - Number(wanted);
    case 2:
      return (pair?.modRevision ?? 0) - Number(wanted);
    case 3:
      return pair === undefined
        ? undefined
        : compareBytes(pair.value, wanted instanceof Uint8Array ? wanted : emptyBytes);
    default:
      return compareIds(pair?.lease ?? 0n, typeof wanted === "bigint" ? wanted : 0n);
  }
}
