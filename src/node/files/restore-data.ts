// Fills the data store of a new member with what a snapshot has of the other protocols' data.

import type { EtcdSnapshot } from "../../storage/etcd-snapshot/index.ts";
import { RecordStore } from "../../state/records/index.ts";
import type { Engine, Row } from "../../storage/engine/engine.ts";
import {
  type DataReader,
  type DataWriter,
  KeySpace,
  transientDatabase,
} from "../../state/keyspace/index.ts";
import { loading } from "../loading/loading.ts";
import type { OriginHash } from "./origin-hash.ts";

const memoryBudgetBytes = 64 * 1024 * 1024;

export async function restoreData(
  engine: Engine,
  snapshot: EtcdSnapshot,
  hash: OriginHash,
): Promise<void> {
  const store = new RecordStore({ memoryBudgetBytes });
  const write = async (): Promise<void> => {
    await engine.write(store.checkpoint().operations, { sync: false });
    store.checkpointDone();
    store.trim();
  };
  const add = (rows: readonly Row[]): void => {
    store.transact((transaction) => {
      rows.forEach(([key, value]) => transaction.put(key, value));
    });
  };
  let isEmpty = true;
  for await (const rows of snapshot.data()) {
    isEmpty = false;
    rows.forEach(([key, value]) => hash.addPair(key, value));
    await loading(engine, store, () => add(rows));
    if (store.isCheckpointDue) {
      await write();
    }
  }
  if (isEmpty) {
    return;
  }
  await loading(engine, store, () => store.transact(endWorkInProgress));
  await write();
}

/** No command or import is in progress in a cluster that has not started. */
export function endWorkInProgress(transaction: DataReader & DataWriter): void {
  const keySpace = new KeySpace(transaction, transaction);
  keySpace.clear([transientDatabase]);
  keySpace.setReplica(undefined);
}
