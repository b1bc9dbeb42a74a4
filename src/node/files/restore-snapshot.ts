// Creates a member's data directory from an etcd snapshot, made by etcd or Quorate.
//
// History is replayed into a new store with its original revisions, and a revision bump is
// requested (apply/revision-bumps.ts).
// Leases, users, roles and permissions are restored too. The members are those of a
// new cluster, and each of them is restored from the same file. Alarms are dropped, since their
// causes are checked again.

import {
  compareBytes,
  concatBytes,
  DecodeError,
  equalBytes,
  fromUtf8Exactly,
  newestFeatureLevel,
  toLeaseId,
  toLogIndex,
  utf8,
  writeU32,
} from "../../base/index.ts";
import type { LeaseId, Rng } from "../../base/index.ts";
import { bumpedRevisionMax, FeatureLevel, RevisionBumps } from "../../state/apply/index.ts";
import { authKey, roleRange, userRange } from "../../state/auth/index.ts";
import { countingReads, EtcdSnapshot } from "../../storage/etcd-snapshot/index.ts";
import type { SnapshotEvent, SnapshotLease } from "../../storage/etcd-snapshot/index.ts";
import { leaseRange } from "../../state/lease/index.ts";
import { HistoryImport, storeConfigDefault } from "../../state/mvcc/index.ts";
import { createDataDirectory, openFile } from "../../storage/index.ts";
import type { NewDataDirectory, ReadableFile } from "../../storage/index.ts";
import type { BatchOperation, Engine } from "../../storage/engine/engine.ts";
import { AuthRecord, LeaseRecord, Role, User, UserExtension } from "../../wire/index.ts";
import { foundingState } from "./open-member.ts";
import { OriginHash } from "./origin-hash.ts";
import { restoreData } from "./restore-data.ts";
import { foundingIndex } from "../peers/introductions.ts";
import { loading } from "../loading/loading.ts";
import { foundingRecords } from "../apply/replicated-state.ts";

/** Changes are handed to the engine when they are this many, bytes. */
const batchBytes = 4 * 1024 * 1024;
const leasesPerBatch = 5_000;
const leaseTtlSecondsMax = 9_000_000_000;

type Put = Extract<BatchOperation, { kind: "put" }>;

export interface RestoreOptions {
  readonly dataDirectory: string;
  readonly name: string;
  /** Name and peer URLs of every member of the new cluster, this one too. */
  readonly members: readonly { readonly name: string; readonly peerUrls: readonly string[] }[];
  readonly token: string;
  /** For a copied database, which has no hash behind it. */
  readonly skipHashCheck: boolean;
  /** Added to the newest revision. With "atStart" the cluster chooses, and compacts there. */
  readonly bumpRevision: number | "atStart";
  /** Compacts at the newest revision, so that every watcher finds out. */
  readonly markCompacted: boolean;
  /** For a member that only whoever restores it can reach. */
  readonly dropsUsers?: boolean | undefined;
  readonly rng: Rng;
  readonly memoryBudgetBytes?: number | undefined;
  /** Directory for the log, apart from the rest; the data directory points to it. */
  readonly walDirectory?: string | undefined;
  /** Hears of the bytes read so far, and of how many they will be. */
  readonly onProgress?: ((bytes: number, total: number) => void) | undefined;
}

export interface Restored {
  readonly revision: number;
  readonly compactedRevision: number;
  readonly rows: number;
}

/**
 * Makes the data directory from a path, or from a file, which it closes.
 * Throws DecodeError when the file is not a whole snapshot, StorageError
 * when the directory cannot be made; then nothing is left of it.
 */
export async function restoreSnapshot(
  given: string | ReadableFile,
  options: RestoreOptions,
): Promise<Restored> {
  const file = typeof given === "string" ? await openFile(given) : given;
  try {
    // Once for its hash, once for its pages.
    const total = file.sizeBytes * (options.skipHashCheck ? 1 : 2);
    const source = countingReads(file, (bytes) => options.onProgress?.(bytes, total));
    const snapshot = await EtcdSnapshot.open(source, options);
    const { identity, hardState, snapshot: at } = foundingState(options);
    let restored: Restored | undefined;
    const contents: NewDataDirectory = {
      identity,
      salt: options.rng.next(),
      hardState,
      snapshot: at,
      isRestore: true,
      fill: async (engine) => {
        const hash = new OriginHash();
        restored = await fill(engine, snapshot, hash, options);
        const { membership } = foundingState(options, hash.origin);
        await engine.write(foundingRecords(membership, at), { sync: true });
      },
    };
    const { dataDirectory, walDirectory } = options;
    await createDataDirectory(dataDirectory, contents, { walDirectory });
    return restored as Restored;
  } finally {
    await file.close();
  }
}

async function fill(
  engine: Engine,
  snapshot: EtcdSnapshot,
  hash: OriginHash,
  options: RestoreOptions,
): Promise<Restored> {
  const leases = await restoreLeases(engine, snapshot, hash);
  if (options.dropsUsers !== true) {
    await restoreAuth(engine, snapshot, hash);
  }
  await restoreData(engine, snapshot, hash);
  // Also where revisions are kept: a backup does not have those that cas tokens are made of.
  const bumps = new RevisionBumps();
  bumps.request(toLogIndex(foundingIndex), { keepsRevision: options.bumpRevision !== "atStart" });
  // Part of the origin, so that members which different versions have restored do not meet.
  const features = new FeatureLevel();
  features.raise(newestFeatureLevel);
  hash.addNumbers(newestFeatureLevel);
  await engine.write([...bumps.collectDirty(), ...features.collectDirty()], { sync: false });
  return new HistoryRestore(engine, leases, options).run(snapshot, hash);
}

/** The replay of history, with the engine behind it. */
class HistoryRestore {
  readonly #engine: Engine;
  readonly #leases: ReadonlySet<LeaseId>;
  readonly #options: RestoreOptions;
  readonly #import: HistoryImport;
  #rows = 0;
  #revision = 1;

  constructor(engine: Engine, leases: ReadonlySet<LeaseId>, options: RestoreOptions) {
    const { memoryBudgetBytes = storeConfigDefault.memoryBudgetBytes } = options;
    this.#engine = engine;
    this.#leases = leases;
    this.#options = options;
    this.#import = new HistoryImport({ ...storeConfigDefault, memoryBudgetBytes });
  }

  async run(snapshot: EtcdSnapshot, hash: OriginHash): Promise<Restored> {
    for await (const events of snapshot.history()) {
      let next = 0;
      await this.#loading(() => {
        this.#import.prefetch(events.slice(next).map(({ pair }) => pair.key));
        for (; next < events.length; next++) {
          this.#add(events[next] as SnapshotEvent);
        }
      });
      for (const { revision, pair } of events) {
        hash.addNumbers(revision, pair.createRevision, pair.version);
        hash.addId(pair.lease);
        hash.addPair(pair.key, pair.value);
      }
      this.#rows += events.length;
      if (this.#import.store.pendingBytes >= batchBytes) {
        await this.#write();
        this.#import.trim();
      }
    }
    const { scheduled, finished } = await snapshot.compaction();
    const { bumpRevision, markCompacted } = this.#options;
    const added = bumpRevision === "atStart" ? 0 : bumpRevision;
    const revision = checkedRevision(Math.max(this.#revision, scheduled) + added);
    const compactedRevision = markCompacted ? revision : scheduled;
    // Members that would propose different bumps must not meet.
    hash.addNumbers(revision, compactedRevision, ...(bumpRevision === "atStart" ? [1] : []));
    const point = { revision, compactedRevision, freedTo: finished };
    await this.#loading(() => this.#import.finish(point));
    do {
      await this.#write();
    } while (!this.#import.isWritten);
    return { revision, compactedRevision, rows: this.#rows };
  }

  #add(event: SnapshotEvent): void {
    const { revision, sub, isTombstone, pair } = event;
    // etcdutl marks a bumped revision by a pair without a key.
    const isMark = pair.key.length === 0;
    if (!isMark) {
      checkEvent(event);
    }
    const lease = toLeaseId(BigInt.asUintN(64, pair.lease));
    const imported = {
      revision: checkedRevision(revision),
      sub,
      isTombstone: isTombstone || isMark,
      key: pair.key,
      value: pair.value,
      createRevision: pair.createRevision,
      version: pair.version,
      lease,
      isAttached: this.#leases.has(lease),
    };
    this.#import.add(imported);
    this.#revision = revision;
  }

  #loading(work: () => void): Promise<void> {
    return loading(this.#engine, this.#import.store, work);
  }

  async #write(): Promise<void> {
    const { store } = this.#import;
    await this.#engine.write(store.checkpoint().operations, { sync: false });
    store.checkpointDone();
  }
}

/** What a page of the index can hold. Release 0.1 took keys beyond `storedKeyBytesMax`. */
const restoredKeyBytesMax = 2 ** 24 - 64 * 1024;

/** Writes after a bump to the maximum have gone beyond it, and their backups must be taken. */
const restoredRevisionMax = bumpedRevisionMax + 2 ** 43;

function checkedRevision(revision: number): number {
  if (revision > restoredRevisionMax) {
    throw new DecodeError(
      `snapshot: revision ${revision} is beyond ${restoredRevisionMax}, the highest that can be restored`,
    );
  }
  return revision;
}

function checkEvent({ revision, sub, isTombstone, pair }: SnapshotEvent): void {
  if (pair.key.length > restoredKeyBytesMax) {
    throw new DecodeError(
      `snapshot: the key at revision ${revision}.${sub} has ${pair.key.length} bytes, and ` +
        `${restoredKeyBytesMax} can be stored; delete it, compact, and save another snapshot`,
    );
  }
  const isWhole =
    isTombstone ||
    (pair.modRevision === revision &&
      pair.createRevision > 0 &&
      pair.createRevision <= revision &&
      pair.version > 0);
  if (revision < 1 || !isWhole) {
    throw new DecodeError(`snapshot: the pair at revision ${revision}.${sub} does not fit there`);
  }
}

async function restoreLeases(
  engine: Engine,
  snapshot: EtcdSnapshot,
  hash: OriginHash,
): Promise<Set<LeaseId>> {
  const ids = new Set<LeaseId>();
  let batch: BatchOperation[] = [];
  for await (const leases of snapshot.leases()) {
    for (const lease of leases) {
      const operation = leaseRecord(lease);
      ids.add(toLeaseId(lease.id));
      batch.push(operation);
      hash.addId(lease.id);
      hash.addNumbers(lease.grantedTtlSeconds);
    }
    if (batch.length >= leasesPerBatch) {
      await engine.write(batch, { sync: false });
      batch = [];
    }
  }
  await engine.write(batch, { sync: false });
  return ids;
}

function leaseRecord(lease: SnapshotLease): BatchOperation {
  const { id, grantedTtlSeconds, remainingTtlSeconds } = lease;
  const isWhole =
    id !== 0n &&
    grantedTtlSeconds > 0 &&
    grantedTtlSeconds <= leaseTtlSecondsMax &&
    remainingTtlSeconds >= 0 &&
    remainingTtlSeconds <= grantedTtlSeconds;
  if (!isWhole) {
    throw new DecodeError(`snapshot: lease ${id.toString(16)} does not add up`);
  }
  const key = new Uint8Array(9);
  key.set(leaseRange.from);
  writeU32(key, 1, Number(id >> 32n));
  writeU32(key, 5, Number(id & 0xffff_ffffn));
  return { kind: "put", key, value: LeaseRecord.encode(lease) };
}

async function restoreAuth(
  engine: Engine,
  snapshot: EtcdSnapshot,
  hash: OriginHash,
): Promise<void> {
  const { enabled, revision, users, roles } = await snapshot.auth();
  const batch: Put[] = [];
  for (const user of users) {
    const sorted = { ...user, roles: sortedByBytes(user.roles) };
    const value = concatBytes([User.encode(sorted), UserExtension.encode(user)]);
    batch.push(named(userRange.from, user.name, value));
  }
  for (const role of roles) {
    const keyPermission = [...role.keyPermission].sort(
      (a, b) => compareBytes(a.key, b.key) || compareBytes(a.rangeEnd, b.rangeEnd),
    );
    batch.push(named(roleRange.from, role.name, Role.encode({ ...role, keyPermission })));
  }
  if (revision > 0) {
    batch.push({
      kind: "put",
      key: authKey,
      value: AuthRecord.encode({ enabled, revision, signedOut: [] }),
    });
  }
  batch.forEach(({ key, value }) => hash.addPair(key, value));
  await engine.write(batch, { sync: false });
}

function sortedByBytes(names: readonly string[]): string[] {
  return [...names].sort((a, b) => compareBytes(utf8(a), utf8(b)));
}

function named(prefix: Uint8Array, name: Uint8Array, value: Uint8Array): Put {
  const text = fromUtf8Exactly(name);
  // etcd takes any bytes. No member would start on them.
  if (!equalBytes(utf8(text), name)) {
    throw new DecodeError(
      `snapshot: the name ${JSON.stringify(text)} of a user or role is not UTF-8; ` +
        "replace it in etcd, and save again",
    );
  }
  const key = new Uint8Array(prefix.length + name.length);
  key.set(prefix);
  key.set(name, prefix.length);
  return { kind: "put", key, value };
}
