// When keys were last read.

import { expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { KeyReads } from "../../../src/node/expiry/key-reads.ts";
import { hashOf } from "../../../src/state/keyspace/records.ts";

const hashes = Array.from({ length: 10_000 }, (_, at) => hashOf(utf8(`key:${at}`)));

test("reads are known by their revision, here and on members that were told", () => {
  let revision = 10;
  const reads = new KeyReads(() => revision);
  const others = new KeyReads(() => revision);
  reads.note(hashes[0] as number);
  expect(reads.takeReport()).toBeUndefined();
  expect(reads.lastRead(hashes[0] as number)).toBe(0);
  reads.isOn = true;
  others.isOn = true;
  for (const hash of hashes) {
    revision++;
    reads.note(hash);
  }
  const exact = hashes.filter((hash, at) => reads.lastRead(hash) === 11 + at).length;
  expect(exact).toBeGreaterThan(hashes.length * 0.99);
  expect(hashes.every((hash, at) => reads.lastRead(hash) >= 11 + at)).toBe(true);

  const report = reads.takeReport();
  expect(report).toHaveLength(4096 * 6);
  others.merge(report as Uint8Array);
  expect(hashes.filter((hash) => others.lastRead(hash) === revision)).toHaveLength(4096);

  // Each key is told once, and again when it was read again.
  expect(reads.takeReport()).toBeUndefined();
  revision++;
  for (let time = 0; time < 3; time++) {
    reads.note(hashes[5] as number);
  }
  expect(reads.takeReport()).toHaveLength(6);
});
