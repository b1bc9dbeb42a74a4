import { expect, it } from "vitest";
import { dataRecords, mainRecords } from "../../../../src/state/mvcc/index.ts";
import { describeRecord, parseRecordKey } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import { ColdStore } from "../support/cold-store.ts";

it.each([
  [mainRecords, dataRecords],
  [dataRecords, mainRecords],
])("takes the pages and blocks for orphans that it has deleted, case %#", (records, other) => {
  const sizes = { pageSizeBytesMax: 512, blockSizeBytesTarget: 256, groupPagesMax: 8 };
  const cold = new ColdStore({ ...sizes, records, redoSizeBytesMax: 0 });
  const stored = (): Uint8Array[] =>
    [...cold.engine.scanRange({ from: Uint8Array.of(0), to: Uint8Array.of(255) })].map(
      ([key]) => key,
    );
  const numbers = Array.from({ length: 500 }, (_, at) => 1_000 + at);
  numbers.forEach((number) => cold.put(`k${number}`, "value"));
  cold.checkpoint();
  const before = stored();
  numbers.slice(100, 400).forEach((number) => cold.delete(`k${number}`));
  cold.put("last", "value");
  cold.compactFully(cold.store.revision);
  cold.put("in the tail", "value");
  cold.checkpoint();
  cold.reopen();
  const gone = before.filter(
    (key) => cold.engine.get(key) === undefined && parseRecordKey(key).kind !== "group",
  );
  expect(gone.map((key) => parseRecordKey(key).kind)).toEqual(
    expect.arrayContaining(["page", "block"]),
  );
  const asked = [...stored(), ...gone, other.pageKey(99_999), other.blockKey(200, 0)];
  const orphans = asked.filter((key) => cold.attempt(() => cold.store.isOrphan(key)));
  expect(orphans.map(describeRecord)).toEqual(gone.map(describeRecord));
});
