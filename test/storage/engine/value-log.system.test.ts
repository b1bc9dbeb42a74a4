// Large values that are to stay, on disk in files of their own: what becomes of them when the store
// is closed, killed, damaged, or gives space back.

import { cp, readFile, readdir, readlink, rm, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  CorruptionError,
  SeededRng,
  equalBytes,
  fromUtf8,
  readU32,
  utf8,
} from "../../../src/base/index.ts";
import type { Rng } from "../../../src/base/index.ts";
import type { BatchOperation, Engine, EngineReader } from "../../../src/storage/engine/engine.ts";
import { createLevelEngine, openLevelEngine } from "../../../src/storage/index.ts";
import { ValueLog } from "../../../src/storage/engine/value-log.ts";
import type { ValueLogOptions } from "../../../src/storage/engine/value-log.ts";
import type { ValuePointer } from "../../../src/storage/engine/value-pointers.ts";
import { chosenSeed } from "../../support/seed.ts";
import { testPowerCut } from "../power-cuts.ts";
import { lastingRow, lastingValue, syncEvery, writtenKey } from "./values.ts";
import { temporaryDirectory } from "../wal/wal-fixtures.ts";

const unsynced = { sync: false };

function keyOf(n: number): Uint8Array {
  return utf8(`key ${String(n).padStart(6, "0")}`);
}

async function valueFiles(path: string): Promise<string[]> {
  const names = (await readdir(path)).filter((name) => name.endsWith(".values"));
  return names.sort().map((name) => join(path, name));
}

async function bytesOf(path: string): Promise<number> {
  const sizes = (await valueFiles(path)).map(async (file) => (await stat(file)).size);
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

/** An engine with rows 0 to `count` of some KiB each, and where it is. */
async function filled(
  count: number,
  options?: ValueLogOptions,
): Promise<{ path: string; engine: Engine }> {
  const path = join(await temporaryDirectory(), "state");
  const engine = await createLevelEngine(path, options);
  for (let from = 0; from < count; from += 100) {
    const numbers = Array.from({ length: Math.min(100, count - from) }, (_, i) => from + i);
    await engine.write(
      numbers.map((n) => lastingRow(keyOf(n), n)),
      unsynced,
    );
  }
  return { path, engine };
}

async function expectRows(reader: EngineReader, model: ReadonlyMap<string, number>): Promise<void> {
  const found = new Map<string, Uint8Array>();
  for await (const rows of reader.scan({ from: utf8(""), to: undefined })) {
    rows.forEach(([key, value]) => found.set(fromUtf8(key), value));
  }
  expect(found.size).toBe(model.size);
  for (const [key, n] of model) {
    expect(equalBytes(found.get(key) ?? utf8("none"), lastingValue(n)), key).toBe(true);
  }
}

describe("the value log", () => {
  test("keeps values over closing and opening, and goes on in the same file", async () => {
    const { path, engine } = await filled(50);
    await engine.close();
    for (let round = 50; round < 53; round++) {
      const again = await openLevelEngine(path);
      const [old, newest] = await again.getMany([keyOf(7), keyOf(round - 1)]);
      expect(old).toEqual(lastingValue(7));
      expect(newest).toEqual(lastingValue(round - 1));
      await again.write([lastingRow(keyOf(round), round)], unsynced);
      await again.close();
    }
    expect(await valueFiles(path)).toHaveLength(1);
  });

  test("takes and gives back more values at once than one call of the system does", async () => {
    const { engine } = await filled(0);
    onTestFinished(() => engine.close());
    const keys = Array.from({ length: 3000 }, (_, n) => keyOf(n));
    await engine.write(
      keys.map((key, n) => lastingRow(key, n)),
      unsynced,
    );
    const values = await engine.getMany(keys);
    expect(values.every((value, n) => value && equalBytes(value, lastingValue(n)))).toBe(true);
  });

  test("large values are read a few at a time", async () => {
    const { engine } = await filled(0);
    onTestFinished(() => engine.close());
    const value = new Uint8Array(200_000).fill(1);
    await engine.write(
      Array.from({ length: 10 }, (_, n) => ({
        kind: "put",
        key: keyOf(n),
        value,
        isApart: true,
      })),
      unsynced,
    );
    const sizes: number[] = [];
    for await (const rows of engine.scan({ from: utf8(""), to: undefined })) {
      sizes.push(rows.length);
    }
    expect(sizes).toEqual(Array.from({ length: 10 }, () => 1));
  });

  test("a flipped bit is never read as data", async () => {
    const { path, engine } = await filled(50);
    await engine.close();
    const [file] = await valueFiles(path);
    const bytes = await readFile(file as string);
    const at = bytes.length >> 1;
    bytes[at] = (bytes[at] as number) ^ 8;
    await writeFile(file as string, bytes);
    const damaged = await openLevelEngine(path);
    onTestFinished(() => damaged.close());
    const keys = Array.from({ length: 50 }, (_, n) => keyOf(n));
    const outcomes = await Promise.allSettled(keys.map((key) => damaged.getMany([key])));
    const reasons = outcomes.flatMap((each) => (each.status === "rejected" ? [each.reason] : []));
    expect(reasons).toHaveLength(1);
    expect(reasons[0]).toBeInstanceOf(CorruptionError);
    expect(String(reasons[0])).toMatch(/value file 1, does not match its checksum/);
    expect(() => damaged.getManySync?.(keys)).toThrow(/value file 1, does not match its checksum/);
  });

  test("a file that is gone or cut is found at the start", async () => {
    const { path, engine } = await filled(50);
    await engine.close();
    const file = (await valueFiles(path))[0] as string;
    await truncate(file, 1000);
    await expect(openLevelEngine(path)).rejects.toThrow(/ends at 1000 and should have/);
    await rm(file);
    const outcome = await openLevelEngine(path).catch((error: unknown) => error);
    expect(outcome).toBeInstanceOf(CorruptionError);
    expect(String(outcome)).toMatch(/00000001\.values is missing.*member remove/s);
  });

  test("a file that a crash left is removed at the start", async () => {
    const { path, engine } = await filled(50);
    await engine.close();
    await writeFile(join(path, "00000002.values"), "left behind");
    await (await openLevelEngine(path)).close();
    expect(await valueFiles(path)).toEqual([join(path, "00000001.values")]);
  });
});

describe("space of the value log", () => {
  test("is given back, and what is left still reads", async () => {
    const { path, engine } = await filled(1000);
    const before = await bytesOf(path);
    const gone = Array.from({ length: 900 }, (_, i) => i + 50);
    await engine.write(
      gone.map((n) => ({ kind: "delete", key: keyOf(n) })),
      unsynced,
    );
    await engine.reclaim?.();
    expect(await bytesOf(path)).toBeLessThan(before / 5);
    const left = Array.from({ length: 1000 }, (_, n) => n).filter((n) => n < 50 || n >= 950);
    const model = new Map(left.map((n) => [fromUtf8(keyOf(n)), n]));
    await expectRows(engine, model);
    await engine.close();
    const again = await openLevelEngine(path);
    await expectRows(again, model);
    await again.close();
  });

  test("is given back file by file, without a second copy of the store", async () => {
    const fileBytesMin = 256 * 1024;
    const { path, engine } = await filled(2000, { fileBytesMin });
    onTestFinished(() => engine.close());
    const replaced = Array.from({ length: 2000 }, (_, n) => n).filter((n) => n % 5 < 2);
    await engine.write(
      replaced.map((n) => lastingRow(keyOf(n), n)),
      unsynced,
    );
    const before = await bytesOf(path);
    let peak = before;
    let isOver = false;
    const reclaimed = engine.reclaim?.().finally(() => {
      isOver = true;
    });
    while (!isOver) {
      peak = Math.max(peak, await bytesOf(path).catch(() => 0));
    }
    await reclaimed;
    expect(peak).toBeLessThan(before + 1.5 * fileBytesMin);
    expect(await bytesOf(path)).toBeLessThan(0.9 * before);
    await expectRows(
      engine,
      new Map(Array.from({ length: 2000 }, (_, n) => [fromUtf8(keyOf(n)), n])),
    );
  });

  test("is kept as long as a view may read it", async () => {
    const { path, engine } = await filled(100);
    onTestFinished(() => engine.close());
    const view = engine.view();
    const old = await valueFiles(path);
    const replaced = Array.from({ length: 50 }, (_, n) => n);
    for (let round = 0; round < 20; round++) {
      await engine.write(
        replaced.map((n) => lastingRow(keyOf(n), 77)),
        unsynced,
      );
    }
    await engine.reclaim?.();
    expect(await valueFiles(path)).toEqual(expect.arrayContaining(old));
    const model = new Map(Array.from({ length: 100 }, (_, n) => [fromUtf8(keyOf(n)), n]));
    await expectRows(view, model);
    await view.close();
    await expect.poll(() => valueFiles(path)).not.toContain(old[0]);
    replaced.forEach((n) => model.set(fromUtf8(keyOf(n)), 77));
    await expectRows(engine, model);
  });

  test("is given back while an older view is in the middle of a scan", async () => {
    const { path, engine } = await filled(200, { fileBytesMin: 64 * 1024 });
    onTestFinished(() => engine.close());
    const numbers = Array.from({ length: 200 }, (_, n) => n);
    const before = await bytesOf(path);
    const view = engine.view();
    const scan = view.scan({ from: utf8(""), to: undefined })[Symbol.asyncIterator]();
    await scan.next();
    for (let round = 1; round <= 10; round++) {
      await engine.write(
        numbers.map((n) => lastingRow(keyOf(n), n + round)),
        unsynced,
      );
      await engine.reclaim?.();
      expect(await bytesOf(path)).toBeLessThan(2.5 * before);
    }
    await expectRows(view, new Map(numbers.map((n) => [fromUtf8(keyOf(n)), n])));
    await scan.return?.();
    await view.close();
  });

  test("random writes, with space given back and kills between, lose and mix up nothing", async () => {
    const seed = chosenSeed();
    const rng = new SeededRng(seed);
    const directory = await temporaryDirectory();
    let path = join(directory, "state 0");
    let engine = await createLevelEngine(path);
    const model = new Map<string, number>();
    for (let round = 1; round <= 40; round++) {
      const reclaimed = rng.below(3) === 0 ? engine.reclaim?.() : undefined;
      for (let batches = rng.below(6); batches >= 0; batches--) {
        await engine.write(randomBatch(rng, model), { sync: rng.below(4) === 0 });
      }
      await reclaimed;
      if (rng.below(4) === 0) {
        const killed = join(directory, `state ${round}`);
        await cp(path, killed, { recursive: true });
        await engine.close();
        path = killed;
        engine = await openLevelEngine(path);
      }
      await expectRows(engine, model).catch((error: unknown) => {
        throw new Error(`seed ${seed}, round ${round}`, { cause: error });
      });
    }
    await engine.close();
  });
});

/** Puts and deletes of few keys, entered in the model as well. */
function randomBatch(rng: Rng, model: Map<string, number>): BatchOperation[] {
  return Array.from({ length: 1 + rng.below(40) }, () => {
    const key = keyOf(rng.below(150));
    if (rng.below(4) === 0) {
      model.delete(fromUtf8(key));
      return { kind: "delete", key };
    }
    const n = rng.below(1_000_000);
    model.set(fromUtf8(key), n);
    return { ...lastingRow(key, n), isApart: rng.below(5) > 0 };
  });
}

testPowerCut.for([1, 2, 3, 4, 5, 6])(
  "when the power goes, no row is left without its value, round %i",
  async (round, { disk }) => {
    const seed = chosenSeed() * 10 + round;
    const rng = new SeededRng(seed);
    const written = 100 + rng.below(400);
    await disk.run("engine/value-writer.ts", `${written}`);
    await disk.losePower(rng);
    await expectPrefix(disk.path, written, `seed ${seed}`);
  },
);

/** What the writer wrote, up to some batch at or after the last synced one. */
async function expectPrefix(path: string, written: number, context: string): Promise<void> {
  const engine = await openLevelEngine(path);
  const [count] = await engine.getMany([utf8("count")]);
  const left = count === undefined ? 0 : readU32(count, 0);
  expect(left, context).toBeGreaterThanOrEqual(written - (written % syncEvery));
  const values = new Map<string, number>();
  for (let n = 1; n <= left; n++) {
    values.set(fromUtf8(writtenKey(n)), n);
  }
  const found = new Map<string, Uint8Array>();
  for await (const rows of engine.scan({ from: utf8("key"), to: undefined })) {
    rows.forEach(([key, value]) => found.set(fromUtf8(key), value));
  }
  expect(found.size, context).toBe(values.size);
  for (const [key, n] of values) {
    expect(equalBytes(found.get(key) ?? utf8("none"), lastingValue(n)), context).toBe(true);
  }
  await engine.close();
}

test("a log of many files keeps few of them open, and reads them all", async () => {
  const directory = await temporaryDirectory();
  const log = new ValueLog(directory);
  onTestFinished(() => log.close());
  const places: ValuePointer[] = [];
  for (let n = 0; n < 150; n++) {
    const { file, offset } = await log.append([lastingValue(n)]);
    places.push({ file, offset, length: lastingValue(n).length });
    log.endFile();
  }
  for (let round = 0; round < 2; round++) {
    const values = await log.read(places);
    expect(values.every((value, n) => equalBytes(value, lastingValue(n)))).toBe(true);
  }
  const open = (await readdir("/proc/self/fd")).map((fd) =>
    readlink(`/proc/self/fd/${fd}`).catch(() => ""),
  );
  const own = (await Promise.all(open)).filter((path) => path.startsWith(directory));
  expect(own.length).toBeGreaterThan(0);
  expect(own.length).toBeLessThanOrEqual(96);
});
