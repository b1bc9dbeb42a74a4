// The order of the state's records in the engine: histories outside, what is rewritten between
// them.

import { expect, it } from "vitest";
import { alarmsKey } from "../../../src/state/apply/alarms.ts";
import { revisionBumpKey } from "../../../src/state/apply/revision-bumps.ts";
import { authKey, roleRange, userRange } from "../../../src/state/auth/auth-records.ts";
import { compareBytes } from "../../../src/base/index.ts";
import { leaseRange } from "../../../src/state/lease/lease-records.ts";
import { membershipKey } from "../../../src/state/membership/membership.ts";
import { dataRecords, mainRecords } from "../../../src/state/mvcc/recovery/record-keys.ts";
import { reservedFrom } from "../../../src/storage/engine/engine-records.ts";

it("keeps what is rewritten between the newest events of both histories", () => {
  const rewritten = [
    alarmsKey,
    revisionBumpKey,
    authKey,
    roleRange.from,
    userRange.from,
    leaseRange.from,
    membershipKey,
    ...[mainRecords, dataRecords].flatMap((records) => [
      records.groupRange.from,
      records.pageKey(0),
      records.metaKey,
    ]),
  ];
  const newestOfMain = mainRecords.blockKey(Number.MAX_SAFE_INTEGER, 0xffff_ffff);
  const newestOfData = dataRecords.blockKey(Number.MAX_SAFE_INTEGER, 0xffff_ffff);
  for (const key of rewritten) {
    expect(compareBytes(newestOfMain, key)).toBeLessThan(0);
    expect(compareBytes(key, newestOfData)).toBeLessThan(0);
  }
  expect(new Set(rewritten.map((key) => key[0])).size).toBe(rewritten.length);
  expect(compareBytes(dataRecords.blockKey(0, 0), reservedFrom)).toBeLessThan(0);
});

it("sorts the main store's history by age and the data store's the other way round", () => {
  const main = compareBytes(mainRecords.blockKey(5, 1), mainRecords.blockKey(5, 2));
  const data = compareBytes(dataRecords.blockKey(5, 1), dataRecords.blockKey(5, 2));
  expect([main < 0, data > 0]).toEqual([true, true]);
});
