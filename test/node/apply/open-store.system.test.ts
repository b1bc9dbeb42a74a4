// Opening a store whose unwritten pages do not fit into memory: at a start with a lowered budget,
// and for the copy that a backup or a hash reads.

import { describe, expect, it } from "vitest";
import { bytesToHex, emptyBytes, noLease, SeededRng, utf8 } from "../../../src/base/index.ts";
import type { ValueStore } from "../../../src/state/mvcc/contract.ts";
import { dataRecords, mainRecords, type StoreConfig } from "../../../src/state/mvcc/index.ts";
import { parseRecordKey } from "../../../src/state/mvcc/recovery/record-keys.ts";
import { hashCopy } from "../../../src/node/migration/history-hash.ts";
import { openStore } from "../../../src/node/apply/open-store.ts";
import type { Engine, EngineReader } from "../../../src/storage/engine/engine.ts";
import { checksum, createMemoryEngine, Overlay } from "../../../src/storage/index.ts";
import { MemoryFile } from "../../storage/etcd-snapshot/memory-file.ts";

const keyCount = 40_000;
const memoryBudgetBytes = 400_000;
const sizes = { pageSizeBytesMax: 2_048, groupPagesMax: 16 };

async function hashOf(reader: EngineReader, store: ValueStore): Promise<number> {
  return (await hashCopy(reader, store, store.revision, () => Promise.resolve())).hash;
}

/** All pages were written; then 8,000 puts went to every `stride`th key, and only to history. */
async function killed(records: StoreConfig["records"], stride = 1) {
  const engine = createMemoryEngine();
  const store = await openStore(engine, { ...sizes, records });
  const put = (n: number, value: string): void => {
    const key = utf8(`key ${String(n).padStart(6, "0")}`);
    store.transact((transaction) => transaction.put(key, utf8(value), noLease));
  };
  const checkpoint = async (): Promise<void> => {
    await engine.write(store.checkpoint().operations, { sync: false });
    store.checkpointDone();
  };
  for (let n = 0; n < keyCount; n++) {
    put(n, "old");
  }
  // Groups that were split are written at once.
  await checkpoint();
  const rng = new SeededRng(6);
  for (let n = 0; n < 8_000; n++) {
    put(rng.below(keyCount / stride) * stride, `new ${n}`);
  }
  await checkpoint();
  expect(store.memoryBytes).toBeGreaterThan(5 * memoryBudgetBytes);
  return { engine, hash: await hashOf(engine, store) };
}

/** Counts the loads of each page, and the most bytes of pages that one pass has loaded. */
function observed(engine: Engine) {
  const seen = { loads: new Map<string, number>(), passBytesMax: 0, writes: 0 };
  let passBytes = 0;
  const watched: EngineReader & Pick<Engine, "write"> = {
    getMany: async (keys, options) => {
      const values = await engine.getMany(keys, options);
      keys.forEach((key, at) => {
        if (parseRecordKey(key).kind === "page") {
          seen.loads.set(bytesToHex(key), (seen.loads.get(bytesToHex(key)) ?? 0) + 1);
          passBytes += values[at]?.length ?? 0;
        }
      });
      seen.passBytesMax = Math.max(seen.passBytesMax, passBytes);
      return values;
    },
    scan: (range) => {
      passBytes = 0;
      return engine.scan(range);
    },
    write: (batch, options) => {
      seen.writes++;
      return engine.write(batch, options);
    },
  };
  return { watched, seen };
}

async function sumOfRows(reader: EngineReader): Promise<number> {
  let sum = 0;
  for await (const rows of reader.scan({ from: emptyBytes, to: undefined })) {
    sum = rows.reduce((seed, [key, value]) => checksum(value, checksum(key, seed)), sum);
  }
  return sum;
}

describe.each([
  ["etcd's keys", mainRecords],
  ["the data store", dataRecords],
])("%s", (_, records) => {
  const config = { ...sizes, records, memoryBudgetBytes };

  it("keeps to the budget, and loads each page of keys once", async () => {
    const { engine, hash } = await killed(records);
    const { watched, seen } = observed(engine);
    const store = await openStore(watched, config);
    expect(store.memoryBytes).toBeLessThan(memoryBudgetBytes);
    expect(seen.passBytesMax).toBeLessThan(memoryBudgetBytes);
    expect(seen.loads.size).toBeGreaterThan(1_000);
    // The end of the block tree.
    expect([...seen.loads.values()].filter((count) => count > 1).length).toBeLessThan(3);
    expect(await hashOf(engine, store)).toBe(hash);
  });

  it("writes nothing where many changes are of a few keys", async () => {
    const { engine, hash } = await killed(records, 1_000);
    const { watched, seen } = observed(engine);
    const store = await openStore(watched, config);
    expect(seen.writes).toBe(0);
    expect(await hashOf(engine, store)).toBe(hash);
  });

  it("leaves the engine as it is when it is opened on an overlay", async () => {
    const { engine, hash } = await killed(records);
    const before = await sumOfRows(engine);
    const file = Object.assign(new MemoryFile(), { close: () => Promise.resolve() });
    const overlay = new Overlay(engine, () => Promise.resolve(file));
    const store = await openStore(overlay, config);
    expect(store.memoryBytes).toBeLessThan(memoryBudgetBytes);
    expect(file.sizeBytes).toBeGreaterThan(memoryBudgetBytes);
    expect(await hashOf(overlay, store)).toBe(hash);
    expect(await sumOfRows(engine)).toBe(before);
  });
});
