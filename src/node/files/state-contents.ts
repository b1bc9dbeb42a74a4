// Reads all that a state holds for clients into a few figures, by which a restored member is
// compared with its source.

import type { OpenedState } from "../apply/replicated-state.ts";
import { allRows } from "../backup/all-rows.ts";
import { hashState } from "./offline-state.ts";
import { OriginHash } from "./origin-hash.ts";

export interface Contents {
  readonly revision: number;
  /** HashKV of etcd's keys. */
  readonly keysHash: number;
  readonly leaseCount: number;
  readonly userCount: number;
  readonly roleCount: number;
  /** Of the data of Redis, Memcached and DynamoDB clients. */
  readonly recordCount: number;
  readonly recordsHash: number;
}

export async function contentsOf({ engine, state }: OpenedState): Promise<Contents> {
  const { store, lessor, auth, data } = state;
  const hash = new OriginHash();
  let recordCount = 0;
  for await (const rows of allRows(engine, data)) {
    rows.forEach(({ key, value }) => hash.addPair(key, value));
    recordCount += rows.length;
  }
  return {
    revision: store.revision,
    keysHash: (await hashState(engine, store, 0)).hash,
    leaseCount: lessor.size,
    userCount: auth.userNames().length,
    roleCount: auth.roleNames().length,
    recordCount,
    recordsHash: hash.origin,
  };
}
