// Giving the space of deleted rows back, also where a long view kept them when they were merged.

import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import type { BatchOperation, Engine } from "../../../src/storage/engine/engine.ts";
import { createLevelEngine, openLevelEngine } from "../../../src/storage/index.ts";
import { temporaryDirectory } from "../wal/wal-fixtures.ts";

const rowBytes = 16 * 1024;
const rowsInAll = 1_024;
/** What an engine with next to nothing in it takes: its logs, mostly. */
const emptyBytesMax = 1024 * 1024;

const keyOf = (i: number): Uint8Array => utf8(`${i % 7}/row/${i}`);
const all = Array.from({ length: rowsInAll }, (_, i) => i);

async function write(engine: Engine, operations: readonly BatchOperation[]): Promise<void> {
  for (let at = 0; at < operations.length; at += 64) {
    await engine.write(operations.slice(at, at + 64), { sync: false });
  }
}

async function sizeAfterReclaim(engine: Engine): Promise<number> {
  await engine.reclaim?.();
  return engine.sizeBytes();
}

test("what a view held back is freed by the first pass after it is closed", async () => {
  const directory = await temporaryDirectory();
  let engine = await createLevelEngine(directory);
  await write(
    engine,
    all.map((i) => ({ kind: "put", key: keyOf(i), value: randomBytes(rowBytes) })),
  );
  const view = engine.view();
  const isKept = (i: number): boolean => i % 100 === 0;
  const deletions = all.filter((i) => !isKept(i));
  await write(
    engine,
    deletions.map((i) => ({ kind: "delete", key: keyOf(i) })),
  );
  // This pass brings the rows and their deletions to the deepest level.
  expect(await sizeAfterReclaim(engine)).toBeGreaterThan(0.9 * rowsInAll * rowBytes);
  const [old] = await view.getMany([keyOf(1)]);
  expect(old).toHaveLength(rowBytes);
  await view.close();
  await engine.close();
  engine = await openLevelEngine(directory);
  expect(await sizeAfterReclaim(engine)).toBeLessThan(emptyBytesMax);
  const values = await engine.getMany(all.map(keyOf));
  expect(all.filter((i) => values[i] !== undefined)).toEqual(all.filter(isKept));
  await engine.close();
}, 60_000);

// Deletions are written again after a view, which makes LevelDB merge their tables. Puts are not.
test("so are rows that were replaced under a view", async () => {
  const engine = await createLevelEngine(await temporaryDirectory());
  const putAll = (bytes: number) =>
    write(
      engine,
      all.map((i) => ({ kind: "put", key: keyOf(i), value: randomBytes(bytes) })),
    );
  await putAll(rowBytes);
  const view = engine.view();
  await putAll(1);
  expect(await sizeAfterReclaim(engine)).toBeGreaterThan(0.9 * rowsInAll * rowBytes);
  await view.close();
  expect(await sizeAfterReclaim(engine)).toBeLessThan(emptyBytesMax);
  await engine.close();
});

test("rows are freed however much garbage there is", async () => {
  const engine = await createLevelEngine(await temporaryDirectory());
  await write(
    engine,
    all.map((i) => ({ kind: "put", key: keyOf(i), value: randomBytes(rowBytes) })),
  );
  await write(
    engine,
    all.map((i) => ({ kind: "delete", key: keyOf(i) })),
  );
  await engine.reclaim?.(() => true);
  expect(engine.sizeBytes()).toBeLessThan(emptyBytesMax);
  await engine.close();
});
