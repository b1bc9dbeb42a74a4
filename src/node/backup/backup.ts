// Creates a backup in etcd's snapshot format in the background.
//
// It uses a consistent view of the engine, so it contains the state at one point of the log,
// however long it takes. A second store with little memory is opened on that view; it knows which
// old events compaction would free. The file is written to the data directory first, because
// receivers are told its size before the first byte.

import { QuorateError } from "../../base/index.ts";
import type { Clock, SnapshotMeta } from "../../base/index.ts";
import { alarmsKey } from "../../state/apply/index.ts";
import { authKey, roleRange, userRange } from "../../state/auth/index.ts";
import { writeSnapshot } from "../../storage/etcd-snapshot/index.ts";
import type { HistoryRow, SnapshotContents } from "../../storage/etcd-snapshot/index.ts";
import { leaseRange } from "../../state/lease/index.ts";
import { membershipKey } from "../../state/membership/index.ts";
import type { Store } from "../../state/mvcc/contract.ts";
import { mainRecords } from "../../state/mvcc/index.ts";
import { type CreateScratchFile, Overlay, type ScratchFile } from "../../storage/index.ts";
import type { EngineReader, EngineView, Row, ScanRange } from "../../storage/engine/engine.ts";
import { AlarmRecord, AuthRecord, MembershipRecord } from "../../wire/index.ts";
import { loading } from "../loading/loading.ts";
import { allRows } from "./all-rows.ts";
import { openCopy, openDataCopy } from "./store-copy.ts";

/** It yields to the event loop after this long. Shorter slices would starve it on a busy member. */
const sliceMs = 4;

type Pause = () => Promise<void>;

export interface BackupInput {
  /** The engine with everything applied so far, and where that stands. */
  view(): Promise<{ readonly meta: SnapshotMeta; readonly view: EngineView }>;
  readonly createFile: CreateScratchFile;
  readonly clock: Clock;
  /** Its caller was let in because authentication was off. The view is taken later than that. */
  readonly isAnonymous?: boolean;
}

/** Makes the file, without its hash; whoever gets it must close it. Ends when `signal` says so. */
export async function makeBackup(
  source: BackupInput,
  storageVersion: string,
  signal: AbortSignal,
): Promise<ScratchFile> {
  const file = await createFile(source);
  try {
    const { meta, view } = await source.view();
    const overlay = new Overlay(readerUntil(signal, view), source.createFile);
    try {
      await writeSnapshot(file, await contentsOf(overlay, meta, storageVersion, source, signal));
    } finally {
      await Promise.all([overlay.close(), view.close()]);
    }
  } catch (error) {
    await file.close();
    throw error;
  }
  return file;
}

function createFile(source: BackupInput): Promise<ScratchFile> {
  return source.createFile() ?? Promise.reject(new QuorateError("notCapable"));
}

/** Everything in a backup is read first, so that it ends where it next reads. */
function readerUntil(signal: AbortSignal, reader: EngineReader): EngineReader {
  return {
    getMany: async (keys, options) => {
      signal.throwIfAborted();
      return reader.getMany(keys, options);
    },
    scan: async function* (range) {
      for await (const rows of reader.scan(range)) {
        signal.throwIfAborted();
        yield rows;
      }
    },
  };
}

async function contentsOf(
  view: Overlay,
  meta: SnapshotMeta,
  storageVersion: string,
  source: BackupInput,
  signal: AbortSignal,
): Promise<SnapshotContents> {
  const { clock } = source;
  let resumedMs = clock.monotonicMs();
  const pause = async (): Promise<void> => {
    if (clock.monotonicMs() - resumedMs >= sliceMs) {
      await new Promise<void>((resolve) => clock.soon(resolve));
      resumedMs = clock.monotonicMs();
    }
    signal.throwIfAborted();
  };
  const [members, alarms, auth] = await view.getMany([membershipKey, alarmsKey, authKey], {
    isExact: true,
  });
  const membership = MembershipRecord.decode(members ?? new Uint8Array(0));
  const authentication = auth === undefined ? undefined : AuthRecord.decode(auth);
  if (source.isAnonymous === true && authentication?.enabled === true) {
    throw new QuorateError("userEmpty");
  }
  const store = await openCopy(view, mainRecords);
  return {
    index: meta.index,
    term: meta.term,
    conf: meta.conf,
    storageVersion,
    compactedRevision: store.compactedRevision,
    members: membership.members,
    removed: membership.removed,
    alarms: alarms === undefined ? [] : AlarmRecord.decode(alarms).alarms,
    auth: {
      enabled: authentication?.enabled ?? false,
      revision: authentication?.revision ?? 0,
    },
    users: namedRows(view, userRange),
    roles: namedRows(view, roleRange),
    leases: namedRows(view, leaseRange),
    history: historyRows(view, store, pause),
    data: dataRows(view, pause),
  };
}

/** Rows of a range without the byte that all its keys begin with. */
async function* namedRows(view: EngineReader, range: ScanRange): AsyncGenerator<readonly Row[]> {
  for await (const rows of view.scan(range)) {
    yield rows.map(([key, value]) => [key.subarray(1), value] as const);
  }
}

async function* dataRows(view: Overlay, pause: Pause): AsyncGenerator<readonly Row[]> {
  for await (const rows of allRows(view, await openDataCopy(view))) {
    yield rows.map(({ key, value }) => [key, value] as const);
    await pause();
  }
}

async function* historyRows(
  view: EngineReader,
  store: Store,
  pause: Pause,
): AsyncGenerator<readonly HistoryRow[]> {
  const history = store.beginExport();
  for (;;) {
    await pause();
    const rows = await loading(view, store, () => history.next());
    if (rows === undefined) {
      return;
    }
    yield rows;
    store.trim();
  }
}
