// Opens all parts of the replicated state from the engine, and collects their changes, with the
// applied index, for a checkpoint.

import { CorruptionError, readU64, toLogIndex, toTerm, writeU64 } from "../../base/index.ts";
import type { ConfState, LogIndex, Rng, SnapshotMeta, Term } from "../../base/index.ts";
import {
  Alarms,
  alarmsKey,
  Applier,
  FeatureLevel,
  featureLevelKey,
  revisionBumpKey,
  RevisionBumps,
  RevisionTimes,
  revisionTimesRange,
} from "../../state/apply/index.ts";
import type { Operation, BegunEntry, ReplicatedParts } from "../../state/apply/index.ts";
import { authKey, AuthStore, roleRange, userRange } from "../../state/auth/index.ts";
import { Lessor, leaseRange } from "../../state/lease/index.ts";
import { decodeMembership, membershipKey } from "../../state/membership/index.ts";
import type { Membership } from "../../state/membership/index.ts";
import { WatchHub } from "../../state/watch/index.ts";
import type { StoreConfig } from "../../state/mvcc/index.ts";
import type { BatchOperation, Engine } from "../../storage/engine/engine.ts";
import { engineMemoryBytes } from "../../storage/index.ts";
import { logMemoryBytes } from "../checkpoints/log-truncation.ts";
import { openData } from "./open-data.ts";
import { openStore } from "./open-store.ts";
import { budgetBeside, Stores } from "./stores.ts";

/**
 * The record of the applied index and term, 8 bytes each; in every batch. If some parts of the next
 * entry are executed, the first one that is not follows (8 bytes).
 */
const appliedKey: Uint8Array = Uint8Array.of(0x69);
const appliedBytes = 16;

export interface ReplicatedState extends ReplicatedParts {
  /** `store` and `data`, for what concerns both. */
  readonly stores: Stores;
  readonly applier: Applier;
  readonly hub: WatchHub;
}

export interface OpenedState {
  readonly state: ReplicatedState;
  readonly engine: Engine;
  readonly applied: { readonly index: LogIndex; readonly term: Term };
  /** The configuration in force at the applied index. */
  readonly conf: ConfState;
}

/** What the engine of a founding member begins with, written before its log exists. */
export function foundingRecords(membership: Membership, at: SnapshotMeta): BatchOperation[] {
  return [...membership.collectDirty(), appliedRecord(at.index, at.term)];
}

export interface StateOptions {
  readonly memoryBudgetBytes: number;
  readonly progressNotifyIntervalMs: number;
  readonly rng: Rng;
  /** Sizes of the store's records, where they are not to be the usual ones. */
  readonly store?: Partial<StoreConfig> | undefined;
  /** Commands that front ends add to those of apply; the same on every member. */
  readonly operations?: readonly Operation[] | undefined;
}

/** Opens the state that `engine` holds, up to its applied index. */
export async function openState(engine: Engine, options: StateOptions): Promise<OpenedState> {
  const [applied, members, alarmRecord, authRecord, levelRecord, bumpRecord] = await engine.getMany(
    [appliedKey, membershipKey, alarmsKey, authKey, featureLevelKey, revisionBumpKey],
    { isExact: true },
  );
  if (applied === undefined || members === undefined || applied.length < appliedBytes) {
    throw new CorruptionError("the state has no record of what was applied to it");
  }
  const membership = decodeMembership(members);
  const lessor = new Lessor();
  for await (const rows of engine.scan({ ...leaseRange })) {
    lessor.load(rows);
  }
  const alarms = new Alarms();
  if (alarmRecord !== undefined) {
    alarms.load(alarmRecord);
  }
  const features = new FeatureLevel();
  if (levelRecord !== undefined) {
    features.load(levelRecord);
  }
  const { index, term, begun } = decodeApplied(applied);
  const auth = await openAuth(engine, authRecord);
  const storeOptions = {
    ...options.store,
    memoryBudgetBytes: storeShare(options.memoryBudgetBytes),
  };
  const store = await openStore(engine, storeOptions);
  const dataBytes = budgetBeside(store.memoryBytes, storeOptions.memoryBudgetBytes);
  const data = await openData(engine, features, storeOptions, dataBytes);
  const bumps = new RevisionBumps(bumpRecord);
  const times = new RevisionTimes();
  for await (const rows of engine.scan(revisionTimesRange)) {
    times.load(rows);
  }
  const parts = { store, data, lessor, membership, alarms, auth, features, bumps, times };
  const hub = new WatchHub(store, {
    rng: options.rng,
    progressIntervalMs: options.progressNotifyIntervalMs,
  });
  return {
    state: {
      ...parts,
      stores: new Stores(store, data, storeOptions.memoryBudgetBytes),
      applier: new Applier(parts, options.operations, begun),
      hub,
    },
    engine,
    applied: { index, term },
    conf: membership.confState,
  };
}

/** From here on, V8's garbage and the allocator's gaps outgrow what a process is allowed on top. */
const largeBudgetBytesMin = 256 * 2 ** 20;
const garbageShare = 1 / 3;

/** What engine and log take is part of the budget; the store has the rest, half of it at least. */
function storeShare(memoryBudgetBytes: number): number {
  const garbageBytes = Math.max(0, memoryBudgetBytes - largeBudgetBytesMin) * garbageShare;
  const restBytes = memoryBudgetBytes - engineMemoryBytes - logMemoryBytes - garbageBytes;
  return Math.floor(Math.max(memoryBudgetBytes / 2, restBytes));
}

function decodeApplied(record: Uint8Array): OpenedState["applied"] & { begun?: BegunEntry } {
  try {
    if (record.length > appliedBytes + 8) {
      throw new RangeError(`it has ${record.length} bytes`);
    }
    const [index, term] = [toLogIndex(readU64(record, 0)), toTerm(readU64(record, 8))];
    return record.length === appliedBytes
      ? { index, term }
      : {
          index,
          term,
          begun: { index: toLogIndex(index + 1), part: readU64(record, appliedBytes) },
        };
  } catch (error) {
    throw new CorruptionError("the record of what was applied does not parse", { cause: error });
  }
}

async function openAuth(engine: Engine, record: Uint8Array | undefined): Promise<AuthStore> {
  const auth = new AuthStore();
  auth.load(record);
  for await (const rows of engine.scan({ ...roleRange })) {
    auth.loadRoles(rows);
  }
  for await (const rows of engine.scan({ ...userRange })) {
    auth.loadUsers(rows);
  }
  return auth;
}

/** One consistent point: everything that changed since the last one, and where it stands. */
export function takeCheckpoint(
  state: ReplicatedState,
  index: LogIndex,
  term: Term,
): { readonly operations: readonly BatchOperation[]; readonly meta: SnapshotMeta } {
  const operations = [
    ...state.stores.checkpoint(),
    ...state.lessor.collectDirty(),
    ...state.membership.collectDirty(),
    ...state.alarms.collectDirty(),
    ...state.auth.collectDirty(),
    ...state.features.collectDirty(),
    ...state.bumps.collectDirty(),
    ...state.times.collectDirty(),
    appliedRecord(index, term, state.applier.begun?.part),
  ];
  return { operations, meta: { index, term, conf: state.membership.confState } };
}

function appliedRecord(index: LogIndex, term: Term, nextPart?: number): BatchOperation {
  const value = new Uint8Array(nextPart === undefined ? appliedBytes : appliedBytes + 8);
  writeU64(value, 0, index);
  writeU64(value, 8, term);
  if (nextPart !== undefined) {
    writeU64(value, appliedBytes, nextPart);
  }
  return { kind: "put", key: appliedKey, value };
}
