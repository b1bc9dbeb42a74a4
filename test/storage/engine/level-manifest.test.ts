// The tables of a manifest are those that LevelDB itself names.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Level } from "level";
import { expect, test } from "vitest";
import { concatBytes, crc32c, SeededRng } from "../../../src/base/index.ts";
import { liveTablesOf, readLiveTables } from "../../../src/storage/engine/level-manifest.ts";
import { chosenSeed } from "../../support/seed.ts";
import { temporaryDirectory } from "../wal/wal-fixtures.ts";

interface Inspectable {
  compactRange(start: string, end: string): Promise<void>;
  getProperty(name: string): string;
}

function record(data: Uint8Array): Uint8Array {
  const bytes = Buffer.concat([Uint8Array.of(0, 0, 0, 0, 0, 0, 1), data]);
  const sum = crc32c(bytes.subarray(6));
  bytes.writeUInt32LE((((sum >>> 15) | (sum << 17)) + 0xa282ead8) >>> 0);
  bytes.writeUInt16LE(data.length, 4);
  return bytes;
}

const added = (table: number): number[] => [7, 0, table, 100, 1, 0x61, 1, 0x7a];

test("agrees with LevelDB after each merge, with records of several blocks", async () => {
  const path = await temporaryDirectory();
  const database = new Level(path) as Level & Inspectable;
  for (let round = 0; round < 30; round++) {
    // The manifest has the first and the last key of each table.
    await database.put(String(round % 7).padEnd(1 + round * 1_500, "k"), "value");
    await database.compactRange("0", "9");
    const listed = database.getProperty("leveldb.sstables").matchAll(/^ (\d+):/gm);
    const tables = new Set([...listed].map(([, number]) => Number(number)));
    expect(tables.size).toBeGreaterThan(0);
    expect(await readLiveTables(path)).toEqual(tables);
  }
  await database.close();
  const name = (await readFile(join(path, "CURRENT"), "utf8")).trim();
  expect((await readFile(join(path, name))).length).toBeGreaterThan(10 * 32_768);
});

test("keeps a table that has moved, and passes the padding of a block", () => {
  const moved = record(Uint8Array.from([...added(5), 6, 0, 5, ...added(5)]));
  // Log numbers, up to 5 bytes before the end of the block.
  const filling = record(new Uint8Array(32_768 - 5 - 7 - moved.length).fill(2));
  const manifest = concatBytes([moved, filling, new Uint8Array(5), record(Buffer.from(added(6)))]);
  expect([...liveTablesOf(manifest)]).toEqual([5, 6]);
});

test("ends before a record that is torn or altered anywhere", () => {
  const first = record(Uint8Array.from(added(5)));
  const whole = concatBytes([first, record(Uint8Array.from([6, 0, 5, ...added(6)]))]);
  expect([...liveTablesOf(whole)]).toEqual([6]);
  for (let at = first.length; at < whole.length; at++) {
    expect([...liveTablesOf(whole.subarray(0, at))]).toEqual([5]);
    expect([...liveTablesOf(whole.with(at, (whole[at] as number) ^ 1))]).toEqual([5]);
  }
});

test("comes to an end with any bytes under a good checksum", () => {
  const seed = chosenSeed();
  console.log(`seed ${seed}`);
  const rng = new SeededRng(seed);
  for (let round = 0; round < 5_000; round++) {
    const length = rng.below(200);
    const data = Uint8Array.from({ length }, () => rng.below(rng.below(4) === 0 ? 256 : 10));
    expect(liveTablesOf(record(data)).size).toBeLessThanOrEqual(length);
  }
});
