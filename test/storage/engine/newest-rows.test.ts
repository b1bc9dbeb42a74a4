// Exact reads of many rows. Values are copied by them before their file is deleted, so a row that
// is taken for absent would be lost.

import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Level } from "level";
import { expect, it, onTestFinished, vi } from "vitest";
import { fromUtf8, SeededRng, utf8 } from "../../../src/base/index.ts";
import { type Database, readNewest } from "../../../src/storage/engine/level-reader.ts";
import { chosenSeed } from "../../support/seed.ts";
import { temporaryDirectory } from "../wal/wal-fixtures.ts";

const numbers = Array.from({ length: 6_000 }, (_, at) => at);
const keyOf = (number: number): Uint8Array => utf8(String(number).padStart(6, "0"));
const valueOf = (number: number): string | undefined =>
  number % 3 === 1 || number >= numbers.length ? undefined : `<${number}>`.padEnd(100);

async function filled(): Promise<Database> {
  const options = { keyEncoding: "view", valueEncoding: "view", compression: false };
  const database: Database = new Level(await temporaryDirectory(), options);
  onTestFinished(() => database.close());
  await database.batch(
    numbers.flatMap((number) => {
      const value = valueOf(number);
      return value === undefined ? [] : { type: "put", key: keyOf(number), value: utf8(value) };
    }),
  );
  return database;
}

it("finds keys in any order, near or far apart, repeated or absent", async () => {
  const seed = chosenSeed();
  console.log(`seed ${seed}`);
  const rng = new SeededRng(seed);
  const database = await filled();
  for (let round = 0; round < 40; round++) {
    const [first, span] = [rng.below(numbers.length), 2 ** rng.below(14)];
    const asked = Array.from({ length: rng.below(200) }, () => first + rng.below(span));
    const found = await readNewest(database, asked.map(keyOf));
    expect(found.map((value) => value && fromUtf8(value))).toEqual(asked.map(valueOf));
  }
});

it("reads neighbours with one iterator", async () => {
  const database = await filled();
  const iterator = vi.spyOn(database, "iterator");
  await readNewest(database, numbers.slice(0, 1_000).map(keyOf));
  expect(iterator.mock.calls.length).toBeLessThan(50);
});

it.each([3_300, 5_999])("takes no row of a damaged table for absent, up to %i", async (last) => {
  const database = await filled();
  // Opening makes a table of the log.
  await database.close();
  await database.open();
  await database.close();
  const table = (await readdir(database.location)).find((name) => name.endsWith(".ldb"));
  const path = join(database.location, table as string);
  const bytes = await readFile(path);
  // The lengths before the key of a row: damage that LevelDB notices.
  const at = bytes.indexOf("<2999>") + 100;
  await writeFile(path, bytes.fill(0xff, at, at + 3));
  await database.open();
  const asked = [...numbers.slice(2_990, 3_030), last];
  await expect(readNewest(database, asked.map(keyOf))).rejects.toThrow(/corruption/i);
});
