// LevelDB brings a row back whose deletion ends one table while the row begins the next.

import { randomBytes } from "node:crypto";
import { expect, it, onTestFinished, vi } from "vitest";
import { emptyBytes, fromUtf8, SeededRng, utf8 } from "../../../src/base/index.ts";
import type { BatchOperation, Engine, EngineView } from "../../../src/storage/engine/engine.ts";
import { journalKey, journalRange } from "../../../src/storage/engine/engine-records.ts";
import { createLevelEngine, openLevel } from "../../../src/storage/engine/level-engine.ts";
import type { Database } from "../../../src/storage/engine/level-reader.ts";
import type { Compactable } from "../../../src/storage/engine/level-reclaim.ts";
import { chosenSeed } from "../../support/seed.ts";
import { temporaryDirectory } from "../wal/wal-fixtures.ts";

const all = { from: emptyBytes, to: undefined };
const sync = { sync: false };
const put = (key: string, value = key): BatchOperation => ({
  kind: "put",
  key: utf8(key),
  value: utf8(value),
});
const remove = (key: string): BatchOperation => ({ kind: "delete", key: utf8(key) });

async function open(known?: string) {
  const directory = known ?? (await temporaryDirectory());
  if (known === undefined) {
    await (await createLevelEngine(directory)).close();
  }
  const opened = await openLevel(directory, {});
  onTestFinished(() => opened.engine.close());
  return { ...opened, directory };
}

async function valuesOf(engine: Engine): Promise<string[]> {
  const values: string[] = [];
  for await (const rows of engine.scan(all)) {
    values.push(...rows.map(([, value]) => fromUtf8(value)));
  }
  return values;
}

/** A few tables at a time, as LevelDB does by itself. */
async function mergeUnasked(database: Database): Promise<void> {
  for (let number = 10_000; number < 15_000; number += 500) {
    const key = utf8(String(number));
    await database.del(key);
    await (database as unknown as Compactable).compactRange(key, key);
  }
}

/** Each opens a snapshot, and returns what closes it. */
const readers: Record<string, (engine: Engine) => Promise<() => unknown>> = {
  view: (engine) => Promise.resolve(engine.view().close),
  async scan(engine) {
    const scan = engine.scan(all)[Symbol.asyncIterator]();
    await scan.next();
    return () => scan.return?.();
  },
};

it.each([
  ["view", "it ends"],
  ["scan", "it ends"],
  ["view", "LevelDB merges before the next batch"],
  ["view", "the process ends"],
])(
  "keeps rows deleted that a %s had, when %s",
  async (reader, end) => {
    const { engine, database, directory } = await open();
    // A deletion as long as a block can end a table.
    const keys = Array.from(
      { length: 5_000 },
      (_, at) => 10_000 + ((at * 7_919) % 5_000) + randomBytes(3_750).toString("base64"),
    );
    const writeAll = async (operationOf: (key: string) => BatchOperation): Promise<void> => {
      for (let from = 0; from < keys.length; from += 1_000) {
        await engine.write(keys.slice(from, from + 1_000).map(operationOf), sync);
      }
    };
    await writeAll((key) => put(key, "old"));
    const close = await readers[reader]?.(engine);
    await writeAll(remove);
    await engine.reclaim?.();
    const isRestarted = end === "the process ends";
    await (isRestarted ? engine.close() : close?.());
    const later = isRestarted ? (await open(directory)).engine : engine;
    await (end.startsWith("LevelDB") ? mergeUnasked(database) : later.reclaim?.());
    expect(await valuesOf(later)).toEqual([]);
  },
  120_000,
);

it("never deletes again what was put since, through views and restarts", async () => {
  const seed = chosenSeed();
  console.log(`seed ${seed}`);
  const rng = new SeededRng(seed);
  let opened = await open();
  const model = new Map<string, string>();
  const views: EngineView[] = [];
  const draw = (): BatchOperation => {
    const key = `k${rng.below(8)}`;
    if (rng.below(2) === 0) {
      model.delete(key);
      return remove(key);
    }
    model.set(key, `${key}=${rng.below(1_000)}`);
    return put(key, model.get(key));
  };
  for (let step = 0; step < 600; step++) {
    const choice = rng.below(12);
    const writing = opened.engine.write(Array.from({ length: rng.below(4) }, draw), sync);
    if (choice < 2) {
      views.push(opened.engine.view());
    } else if (choice < 5) {
      await views.shift()?.close();
    }
    await writing;
    if (choice === 5) {
      views.length = 0;
      await opened.engine.close();
      opened = await open(opened.directory);
    }
    expect(await valuesOf(opened.engine)).toEqual([...model.values()].sort());
  }
});

it("ignores a journal behind which an earlier version has written", async () => {
  const { engine, database, directory } = await open();
  await engine.write([remove("key")], sync);
  const journal = await database.iterator({ gte: journalRange.from, lt: journalRange.to }).all();
  expect(journal).toHaveLength(2);
  await engine.write([put("key")], sync);
  await database.batch(journal.map(([key, value]) => ({ type: "put", key, value })));
  await engine.close();
  expect(await valuesOf((await open(directory)).engine)).toEqual(["key"]);
});

it("refuses a journal that lacks a row", async () => {
  const { engine, database, directory } = await open();
  engine.view();
  for (const operation of [remove("key"), put("key"), remove("other")]) {
    await engine.write([operation], sync);
  }
  await database.del(journalKey(2));
  await engine.close();
  await expect(open(directory)).rejects.toThrow("row 2 of the journal of deletions is missing");
});

it("ends a batch with a deletion only after the lookups that began before it", async () => {
  const { engine, database } = await open();
  await engine.write([put("key")], sync);
  let answer = (_values: Uint8Array[]): void => undefined;
  vi.spyOn(database, "getMany").mockReturnValueOnce(new Promise((resolve) => (answer = resolve)));
  const reading = engine.getMany([utf8("key")]);
  const order: string[] = [];
  const writing = engine.write([remove("key")], sync).then(() => order.push("written"));
  await vi.waitUntil(() => database.getSync(utf8("key")) === undefined, 20_000);
  order.push("answered");
  answer([]);
  await Promise.all([reading, writing]);
  expect(order).toEqual(["answered", "written"]);
});
