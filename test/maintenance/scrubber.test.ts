// The scrubber visits every row, and stops the node at the first corrupt one.

import { expect, onTestFinished, test, vi } from "vitest";
import { bytesToHex, CorruptionError, utf8 } from "../../src/base/index.ts";
import type { Clock } from "../../src/base/index.ts";
import { Scrubber } from "../../src/node/integrity/scrubber.ts";
import { createLevelEngine, createMemoryEngine } from "../../src/storage/index.ts";
import type { Engine, Row, ScanRange } from "../../src/storage/index.ts";
import { sealPointer } from "../../src/storage/engine/engine-records.ts";
import { openLevel } from "../../src/storage/engine/level-engine.ts";
import { temporaryDirectory } from "../storage/wal/wal-fixtures.ts";

/** Steps by hand: what is due runs when it is told to. */
class HandClock implements Clock {
  due: (() => void)[] = [];
  /** All delays together. */
  elapsedMs = 0;

  monotonicMs(): number {
    return 0;
  }

  wallMs(): number {
    return 0;
  }

  after(delayMs: number, callback: () => void): { cancel(): void } {
    this.elapsedMs += delayMs;
    this.due.push(callback);
    return { cancel: () => {} };
  }

  soon(callback: () => void): void {
    this.due.push(callback);
  }

  async step(): Promise<void> {
    this.due.shift()?.();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

async function filled(rows: number, value = utf8("v")): Promise<Engine> {
  const engine = createMemoryEngine();
  for (let i = 0; i < rows; i++) {
    const key = utf8(`row/${String(i).padStart(4, "0")}`);
    await engine.write([{ kind: "put", key, value }], { sync: false });
  }
  return engine;
}

/** Notes what is read, and finds one row damaged. */
function watched(engine: Engine, seen: string[], damaged?: string): Engine {
  return Object.assign(Object.create(engine) as Engine, {
    sizeBytes: () => 0,
    async *scan(range: ScanRange): AsyncGenerator<readonly Row[]> {
      for await (const rows of engine.scan(range)) {
        for (const [key] of rows) {
          seen.push(bytesToHex(key));
          if (seen.at(-1) === damaged) {
            throw new CorruptionError("a row is damaged");
          }
        }
        yield rows;
      }
    },
  });
}

test("reads every row, then begins again", async () => {
  const seen: string[] = [];
  const engine = watched(await filled(20), seen);
  const clock = new HandClock();
  const scrubber = new Scrubber(
    () => engine,
    clock,
    (error) => {
      throw error;
    },
    () => true,
  );
  scrubber.start();
  for (let step = 0; step < 6; step++) {
    await clock.step();
  }
  expect(seen.length).toBe(40);
  expect(seen.slice(20)).toEqual(seen.slice(0, 20));
  expect(new Set(seen).size).toBe(20);
  scrubber.stop();
  await clock.step();
  expect(seen.length).toBeLessThanOrEqual(48);
});

test("reads large values no faster than small ones, and all of them", async () => {
  const valueBytes = 1024 * 1024;
  const seen: string[] = [];
  const engine = watched(await filled(20, new Uint8Array(valueBytes)), seen);
  const clock = new HandClock();
  const scrubber = new Scrubber(
    () => engine,
    clock,
    (error) => expect.unreachable(String(error)),
    () => true,
  );
  scrubber.start();
  for (let step = 0; step < 30; step++) {
    await clock.step();
  }
  scrubber.stop();
  expect(new Set(seen).size).toBe(20);
  expect((seen.length * valueBytes) / (clock.elapsedMs / 1_000)).toBeLessThan(50_000);
});

test("tells of a damaged row and stops", async () => {
  const seen: string[] = [];
  const engine = watched(await filled(20), seen, bytesToHex(utf8("row/0012")));
  const clock = new HandClock();
  const failures: unknown[] = [];
  new Scrubber(
    () => engine,
    clock,
    (error) => failures.push(error),
    () => true,
  ).start();
  for (let step = 0; step < 5; step++) {
    await clock.step();
  }
  expect(failures).toHaveLength(1);
  expect(failures[0]).toBeInstanceOf(CorruptionError);
  expect(clock.due).toEqual([]);
});

test("waits while the engine is put aside, and begins again with the next", async () => {
  const old = await filled(20);
  const seen: string[] = [];
  const next = watched(await filled(8), seen);
  const clock = new HandClock();
  const failures: unknown[] = [];
  let inUse: Engine | undefined = old;
  const scrubber = new Scrubber(
    () => inUse,
    clock,
    (error) => failures.push(error),
    () => true,
  );
  scrubber.start();
  await clock.step();
  // Closed under a step that has begun, and under one that has not.
  const step = clock.step();
  inUse = undefined;
  await old.close();
  await step;
  await clock.step();
  inUse = next;
  await clock.step();
  expect(failures).toEqual([]);
  expect(seen).toHaveLength(8);
  scrubber.stop();
});

test("removes a row whose value is gone only if nothing refers to it", async () => {
  const directory = await temporaryDirectory();
  await (await createLevelEngine(directory)).close();
  const { database, engine } = await openLevel(directory, {});
  onTestFinished(() => engine.close());
  const keys = [Uint8Array.of(1), Uint8Array.of(2)];
  for (const key of keys) {
    await database.put(key, sealPointer(key, { file: 9, offset: 0, length: 300, sum: 0 }));
  }
  const clock = new HandClock();
  const failures: unknown[] = [];
  new Scrubber(
    () => engine,
    clock,
    (error) => failures.push(error),
    ([first]) => first === 1,
  ).start();
  await vi.waitUntil(() => clock.step().then(() => failures.length > 0), 20_000);
  expect(String(failures)).toMatch(/^CorruptionError: the value of key 02 is in value file 9/);
  expect(await database.hasMany(keys)).toEqual([false, true]);
});
