// LevelDB may find an earlier version of a row that was changed while others read. What is read
// exactly is the newest one.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { expect, onTestFinished, test } from "vitest";
import { SeededRng, utf8 } from "../../../src/base/index.ts";
import { checksum } from "../../../src/storage/checksum.ts";
import { sealPointer } from "../../../src/storage/engine/engine-records.ts";
import {
  type Database,
  LevelReader,
  readNewest,
} from "../../../src/storage/engine/level-reader.ts";
import { ValueLog } from "../../../src/storage/engine/value-log.ts";
import { chosenSeed } from "../../support/seed.ts";

const keyCount = 600;
const valueBytes = 20_000;

test("rows are read as they were written last, also where LevelDB finds an earlier version", async () => {
  const seed = chosenSeed();
  const rng = new SeededRng(seed);
  const directory = await mkdtemp(join(tmpdir(), "quorate-test-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  // The smallest tables that there are: more of them end between two versions of a row.
  const database: Database = new Level(directory, {
    keyEncoding: "view",
    valueEncoding: "view",
    writeBufferSize: 64 * 1024,
    maxFileSize: 1024 * 1024,
  });
  await database.open();
  const keys = Array.from({ length: keyCount }, (_, i) => Uint8Array.of(i >> 8, i));
  const versions = new Uint32Array(keyCount);
  // Nothing that LevelDB could compress.
  const noise = Buffer.from(Array.from({ length: 50 * valueBytes }, () => rng.below(256)));
  const versionOf = (value: Uint8Array | undefined): number =>
    value === undefined ? 0 : Buffer.from(value).readUInt32LE();
  const snapshots: ReturnType<Database["snapshot"]>[] = [];
  let earlier: number | undefined;
  while (earlier === undefined) {
    for (let round = 0; round < 50; round++) {
      const batch = database.batch();
      for (let i = 0; i < 8; i++) {
        const n = rng.below(keyCount);
        const from = rng.below(noise.length - valueBytes);
        const value = Buffer.from(noise.subarray(from, from + valueBytes));
        versions[n] = (versions[n] as number) + 1;
        value.writeUInt32LE(versions[n] as number);
        batch.put(keys[n] as Uint8Array, value);
      }
      await batch.write();
    }
    snapshots.push(database.snapshot());
    if (snapshots.length > 3) {
      await snapshots.shift()?.close();
    }
    const found = await database.getMany(keys);
    const at = found.findIndex((value, i) => versionOf(value) !== versions[i]);
    earlier = at < 0 ? undefined : at;
  }
  const newest = await readNewest(database, keys);
  expect(newest.map(versionOf), `seed ${seed}`).toEqual([...versions]);
  for (const snapshot of snapshots) {
    await snapshot.close();
  }
  await database.close();
}, 120_000);

test("an earlier version of a row whose value has been removed is not taken for damage", async () => {
  const directory = await mkdtemp(join(tmpdir(), "quorate-test-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const database: Database = new Level(join(directory, "rows"), {
    keyEncoding: "view",
    valueEncoding: "view",
  });
  const values = new ValueLog(directory);
  const key = utf8("key");
  const store = async (value: Uint8Array): Promise<Uint8Array> => {
    const place = await values.append([value]);
    values.endFile();
    const sum = checksum(value, checksum(key));
    return sealPointer(key, { ...place, length: value.length, sum });
  };
  const earlier = await store(utf8("earlier"));
  await database.put(key, await store(utf8("newest")));
  await values.remove([1]);
  const forgetful = {
    location: directory,
    getMany: () => Promise.resolve([earlier]),
    iterator: (options: object) => database.iterator(options),
  } as unknown as Database;
  const reader = new LevelReader(forgetful, values, undefined, () => undefined);
  expect(await reader.getMany([key])).toEqual([utf8("newest")]);
  await values.close();
  await database.close();
});
