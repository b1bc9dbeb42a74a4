// For how long a replica holds up the removal of expired keys.

import { expect, it } from "vitest";
import { KeySpace, removalClockMs } from "../../../src/state/keyspace/index.ts";
import { RecordStore } from "../../../src/state/records/index.ts";

it("is until its source's time has passed them, and ends for good after a day", () => {
  const store = new RecordStore();
  const replica = { owner: "", databases: 1, sequence: 0, position: "", heldMs: 5_000 };
  store.transact((transaction) => new KeySpace(transaction, transaction).setReplica(replica));
  const clocksMs = [4_000, 9_000, 86_405_000, 86_405_001];
  expect(clocksMs.map((clockMs) => removalClockMs(store, clockMs))).toEqual([
    4_000, 5_000, 5_000, 86_405_001,
  ]);
});
