// The two stores of a member, as checkpoints and the end of the process see them.

import { expect, test } from "vitest";
import { dataRecords } from "../../../src/state/mvcc/index.ts";
import { Stores } from "../../../src/node/apply/stores.ts";
import { ColdStore } from "../../state/mvcc/support/cold-store.ts";
import { release02Level } from "../../../src/base/index.ts";
import { MigratingStore } from "../../../src/state/apply/index.ts";
import { RecordStore } from "../../../src/state/records/index.ts";

test.each([
  ["etcd's keys alone", false],
  ["the data of other protocols, too", true],
])("one checkpoint writes everything back: %s", (_, hasData) => {
  const main = new ColdStore();
  const data = new ColdStore({ records: dataRecords });
  main.put("a", "1");
  if (hasData) {
    data.put("b", "2");
  }
  const stores = new Stores(
    main.store,
    new MigratingStore(new RecordStore(), data.store, { value: release02Level }),
    1024 * 1024,
  );
  expect(stores.isWrittenBack).toBe(false);
  stores.writeBack();
  stores.checkpoint();
  stores.checkpointDone();
  expect(stores.isWrittenBack).toBe(true);
});
