// A cancelled backup stops at once and leaves nothing open. One of large values holds few of them
// at a time, and one of small values reads no block again and again.

import { expect, test } from "vitest";
import {
  fromUtf8,
  noLease,
  release02Level,
  release03Level,
  SeededRng,
  toLogIndex,
  totalLength,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import { authKey } from "../../../src/state/auth/index.ts";
import { AuthRecord } from "../../../src/wire/index.ts";
import { countingReads, EtcdSnapshot } from "../../../src/storage/etcd-snapshot/index.ts";
import { leaseRange } from "../../../src/state/lease/index.ts";
import { makeBackup } from "../../../src/node/backup/backup.ts";
import { openStore } from "../../../src/node/apply/open-store.ts";
import { realClock } from "../../../src/node/index.ts";
import { createMemoryEngine } from "../../../src/storage/engine/memory-engine.ts";
import type { Engine, EngineView } from "../../../src/storage/engine/engine.ts";
import { MemoryFile } from "../../storage/etcd-snapshot/memory-file.ts";
import { chosenSeed } from "../../support/seed.ts";
import { openData } from "../../../src/node/apply/open-data.ts";
import { Stores } from "../../../src/node/apply/stores.ts";
import { RecordStore } from "../../../src/state/records/index.ts";

const conf = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
const meta = { index: toLogIndex(1), term: toTerm(1), conf };

test("is refused to a caller without a name if authentication is on in what it would have", async () => {
  const engine = createMemoryEngine();
  const value = AuthRecord.encode(AuthRecord.create({ enabled: true }));
  await engine.write([{ kind: "put", key: authKey, value }], { sync: false });
  const source = {
    view: async () => ({ meta, view: engine.view() }),
    createFile: async () => Object.assign(new MemoryFile(), { close: async () => undefined }),
    clock: realClock,
    isAnonymous: true,
  };
  await expect(makeBackup(source, "3.6.0", new AbortController().signal)).rejects.toThrow(
    "user name is empty",
  );
});

test("is given up while it is made", async () => {
  const giveUp = new AbortController();
  const reason = new Error("gone");
  const closed: string[] = [];
  const close = (name: string) => () => {
    closed.push(name);
    return Promise.resolve();
  };
  const engine = createMemoryEngine();
  let chunks = 0;
  const view: EngineView = {
    getMany: (keys) => engine.getMany(keys),
    scan: async function* (range) {
      // A store whose leases have no end.
      while (range.from === leaseRange.from && chunks < 1_000) {
        await new Promise((resolve) => setImmediate(resolve));
        if (++chunks === 3) {
          giveUp.abort(reason);
        }
        yield [];
      }
    },
    close: close("view"),
  };
  const file = {
    sizeBytes: 0,
    write: () => Promise.resolve(),
    read: () => Promise.resolve(new Uint8Array(0)),
    close: close("file"),
  };
  const source = {
    view: () => Promise.resolve({ meta, view }),
    createFile: () => Promise.resolve(file),
    clock: realClock,
  };
  await expect(makeBackup(source, "3.6.0", giveUp.signal)).rejects.toBe(reason);
  expect(chunks).toBe(3);
  expect(closed).toEqual(["view", "file"]);
});

test.each([release02Level, release03Level])(
  "reads some megabytes at a time, however large the values are, at level %i",
  async (level) => {
    const engine = createMemoryEngine();
    const value = new Uint8Array(1_000_000);
    const [store, data] = [await openStore(engine), await openData(engine, { value: level }, {})];
    for (let key = 0; key < 30; key++) {
      store.transact((transaction) => transaction.put(utf8(`key ${key}`), value, noLease));
      data.transact((transaction) => transaction.put(utf8(`key ${key}`), value));
    }
    const stores = new Stores(store, data, 0);
    stores.writeBack();
    do {
      await engine.write(stores.checkpoint(), { sync: false });
      stores.checkpointDone();
    } while (!stores.isWrittenBack);
    let mostBytes = 0;
    let writtenBytes = 0;
    const view: EngineView = {
      getMany: async (keys) => {
        const found = await engine.getMany(keys);
        mostBytes = Math.max(mostBytes, totalLength(found.filter((each) => each !== undefined)));
        return found;
      },
      scan: (range) => engine.scan(range),
      close: () => Promise.resolve(),
    };
    const file = {
      sizeBytes: 0,
      write: async (_: number, bytes: Uint8Array) => void (writtenBytes += bytes.length),
      read: () => Promise.resolve(new Uint8Array(0)),
      close: () => Promise.resolve(),
    };
    const source = {
      view: () => Promise.resolve({ meta, view }),
      createFile: () => Promise.resolve(file),
      clock: realClock,
    };
    await makeBackup(source, "3.6.0", new AbortController().signal);
    expect(writtenBytes).toBeGreaterThan(60 * value.length);
    expect(mostBytes).toBeLessThan(5 * value.length);
  },
);

/** Some are overwritten or deleted, and a few are large. Returns the engine and what it holds. */
async function scatteredValues(): Promise<{ engine: Engine; model: Map<string, string> }> {
  const seed = chosenSeed();
  console.log(`seed ${seed}`);
  const rng = new SeededRng(seed);
  const engine = createMemoryEngine();
  const store = new RecordStore();
  const model = new Map<string, string>();
  for (let revision = 0; revision < 600; revision++) {
    store.transact((transaction) => {
      for (let sub = 0; sub < 100; sub++) {
        const key = `key ${rng.below(60_000)}`;
        if (rng.below(10) === 0) {
          model.delete(key);
          transaction.delete(utf8(key));
        } else {
          const value = `${revision}.${sub}`.padEnd(rng.below(10_000) === 0 ? 300_000 : 700);
          model.set(key, value);
          transaction.put(utf8(key), utf8(value));
        }
      }
    });
  }
  await engine.write(store.checkpoint().operations, { sync: false });
  return { engine, model };
}

test("has the current ones of many small values in order, and reads the store about once", async () => {
  const { engine, model } = await scatteredValues();
  let readBytes = 0;
  const view: EngineView = {
    getMany: async (keys) => {
      const found = await engine.getMany(keys);
      readBytes += totalLength(found.filter((each) => each !== undefined));
      return found;
    },
    scan: (range) => engine.scan(range),
    close: () => Promise.resolve(),
  };
  let openFiles = 0;
  const source = {
    view: () => Promise.resolve({ meta, view }),
    createFile: async () => {
      openFiles++;
      return Object.assign(new MemoryFile(), {
        close: async () => {
          openFiles--;
        },
      });
    },
    clock: realClock,
  };
  const file = await makeBackup(source, "3.6.0", new AbortController().signal);
  expect(openFiles).toBe(1);
  expect(readBytes).toBeLessThan(1.5 * engine.sizeBytes());

  let reads = 0;
  const counted = countingReads(file, () => reads++);
  const saved: string[] = [];
  for await (const rows of (await EtcdSnapshot.open(counted, { skipHashCheck: true })).data()) {
    saved.push(...rows.map(([key, value]) => `${fromUtf8(key)} = ${fromUtf8(value)}`));
  }
  const expected = [...model.keys()].sort().map((key) => `${key} = ${model.get(key)}`);
  expect(saved.length).toBe(expected.length);
  expect(saved.findIndex((row, at) => row !== expected[at])).toBe(-1);
  // Not page by page.
  expect(file.sizeBytes / reads).toBeGreaterThan(16 * 1024);
});
