// Read access to the replicated state for one caller. Keys are reached only through a reader that
// refuses what this caller may not read, so a front end cannot forget the check.

import { emptyBytes, isSystem, nobody, permit, QuorateError, system } from "../../base/index.ts";
import type { Caller, ErrorCode, LeaseId, Revision, Steps } from "../../base/index.ts";
import { CallerPermissions, readTxn } from "../../state/apply/index.ts";
import type { AuthReader } from "../../state/auth/index.ts";
import type {
  KeyMeta,
  KeyRange,
  RangeQuery,
  RangeResult,
  StoreReader,
} from "../../state/mvcc/contract.ts";
import type { Alarm, ErrorResult, KeyReader, Member, StateReader, TxnResult } from "../handle.ts";
import type { ReplicatedState } from "../apply/replicated-state.ts";

/** Throws unless the caller has logged in and may read each of `keys`. */
export function permitKeys(auth: AuthReader, caller: Caller, keys: readonly Uint8Array[]): void {
  permit(auth.checkLogin(caller));
  for (const key of keys) {
    permit(auth.checkRead(caller, key, emptyBytes));
  }
}

/** The keys for one caller. Permissions are looked at in each call, as they are at that moment. */
export class CallerKeys implements KeyReader {
  readonly #store: StoreReader;
  readonly #auth: AuthReader;
  readonly #caller: Caller;

  constructor(store: StoreReader, auth: AuthReader, caller: Caller) {
    this.#store = store;
    this.#auth = auth;
    this.#caller = caller;
  }

  get revision(): Revision {
    return this.#store.revision;
  }

  range(query: RangeQuery): RangeResult {
    const store = this.#store;
    permit(this.#auth.checkRead(this.#caller, query.key, query.rangeEnd));
    if (query.revision !== 0) {
      if (query.revision > store.revision) {
        throw new QuorateError("futureRevision");
      }
      if (query.revision < store.compactedRevision) {
        throw new QuorateError("compacted");
      }
    }
    return store.range(query);
  }

  rangeSizeBytes(range: KeyRange, keysMax: number, bytesMax: number): number {
    permit(this.#auth.checkRead(this.#caller, range.key, range.rangeEnd));
    return this.#store.rangeSizeBytes(range, keysMax, bytesMax);
  }

  meta(key: Uint8Array): KeyMeta | undefined {
    permit(this.#auth.checkRead(this.#caller, key, emptyBytes));
    return this.#store.meta(key);
  }

  deletedAt(key: Uint8Array): Revision | undefined {
    permit(this.#auth.checkRead(this.#caller, key, emptyBytes));
    return this.#store.deletedAt(key);
  }

  leaseKeys(lease: LeaseId, limit?: number): Uint8Array[] {
    const keys = this.#store.leaseKeys(lease, limit);
    permitKeys(this.#auth, this.#caller, keys);
    return keys;
  }
}

class CallerState implements StateReader {
  readonly store: KeyReader;
  readonly #state: ReplicatedState;
  readonly #caller: Caller;
  readonly #nowMs: () => number;

  constructor(state: ReplicatedState, caller: Caller, nowMs: () => number) {
    this.store = isSystem(caller) ? state.store : new CallerKeys(state.store, state.auth, caller);
    this.#state = state;
    this.#caller = caller;
    this.#nowMs = nowMs;
  }

  get auth(): AuthReader {
    return this.#state.auth;
  }

  get times(): StateReader["times"] {
    return this.#state.times;
  }

  get leaseCount(): number {
    return this.#state.lessor.size;
  }

  hasLease(id: LeaseId): boolean {
    return this.#state.lessor.has(id);
  }

  readTxn(encoded: Uint8Array): TxnResult | ErrorResult {
    const { store, auth } = this.#state;
    const checks = auth.enabled ? new CallerPermissions(auth, store, this.#caller) : undefined;
    return readTxn(store, encoded, checks);
  }

  checkLease(id: LeaseId): ErrorCode | undefined {
    return new CallerPermissions(this.#state.auth, this.#state.store, this.#caller).lease(id);
  }

  leaseIds(max: number): LeaseId[] {
    return this.#state.lessor.firstByTimeLeft(this.#nowMs(), max);
  }

  allLeaseIds(): Steps<BigUint64Array> {
    return this.#state.lessor.byTimeLeft(this.#nowMs());
  }

  members(): readonly Member[] {
    return this.#state.membership.members();
  }

  alarms(): readonly Alarm[] {
    return this.#state.alarms.list();
  }
}

/** The readers of one state, by caller. */
export class StateReaders {
  readonly #state: ReplicatedState;
  readonly #nowMs: () => number;
  readonly #forSystem: StateReader;
  readonly #forNobody: StateReader;

  /** `nowMs` gives monotonic milliseconds. */
  constructor(state: ReplicatedState, nowMs: () => number) {
    this.#state = state;
    this.#nowMs = nowMs;
    this.#forSystem = new CallerState(state, system, nowMs);
    this.#forNobody = new CallerState(state, nobody, nowMs);
  }

  /** While authentication is off all clients share one reader. */
  of(caller: Caller): StateReader {
    if (isSystem(caller)) {
      return this.#forSystem;
    }
    return this.#state.auth.enabled
      ? new CallerState(this.#state, caller, this.#nowMs)
      : this.#forNobody;
  }
}
