// Databases on their way back from the trash, step by step, beside a model.

import { describe, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/index.ts";
import {
  continueRestoration,
  cursorStep,
  type Database,
  discardKeys,
  KeySpace,
  keyTrash,
  moveClock,
  nextExpiryMs,
  readRestoration,
  removeExpired,
  trashedKeyCount,
  writeRestoration,
} from "../../../src/state/keyspace/index.ts";
import { TypeWorld } from "./type-world.ts";

type Model = Map<string, string>;

const deletion = { command: "FLUSHDB", user: "ann", clockMs: 0 };
const farMs = 1e9;

class TrashWorld extends TypeWorld {
  inKeySpace(run: (keySpace: KeySpace) => void): void {
    this.store.transact((transaction) => {
      const keySpace = new KeySpace(transaction, transaction);
      run(keySpace);
      keySpace.flush();
    });
  }

  /** Strings with and without a deadline, and small and large hashes with one for a field. */
  write(first: number, count: number, value: string, index = 0): Model {
    const model: Model = new Map();
    this.inKeySpace((keySpace) => {
      const database = keySpace.database(index);
      for (let number = first; number < first + count; number++) {
        const key = utf8(`k${number}`);
        database.delete(key);
        if (number % 10 === 0) {
          for (let field = number % 500 === 0 ? 200 : 1; field >= 0; field--) {
            database.hash(key).set(utf8(`f${field}`), utf8(value), field === 1 ? farMs : 0);
          }
        } else {
          database.setString(key, utf8(value), (number % 2) * farMs);
        }
        model.set(`k${number}`, value);
      }
    });
    return model;
  }

  flush(index = 0): void {
    this.inKeySpace((keySpace) => keySpace.clear([index], deletion));
  }

  beginRestore(): void {
    const { id = 0 } = keyTrash.oldest(this.store, 10).at(-1) ?? {};
    this.store.transact((transaction) => writeRestoration(transaction, { id }));
  }

  /** Returns whether further ones are needed. */
  step(): boolean {
    this.store.transact(continueRestoration);
    return readRestoration(this.store) !== undefined;
  }

  restore(): number {
    this.beginRestore();
    let stepCount = 1;
    for (; this.step(); stepCount++) {}
    return stepCount;
  }

  /** By a scan, with which the count, the ranks and a scan in the log must agree. */
  contents(index = 0): Model {
    const database = new KeySpace(this.store).database(index);
    const names = scanAll(database);
    const ranked = names.map((_, rank) => fromUtf8(database.keyAt(rank) as Uint8Array));
    expect([database.keyCount, ranked]).toEqual([names.length, names]);
    this.inKeySpace((keySpace) => expect(scanAll(keySpace.database(index))).toEqual(names));
    return new Map(names.map((name) => [name, valueOf(database, utf8(name))]));
  }

  expireAt(clockMs: number): number {
    return this.store.transact((transaction) => {
      moveClock(transaction, transaction, clockMs);
      const keySpace = new KeySpace(transaction, transaction);
      return removeExpired(transaction, transaction, keySpace, 1e6, { bytesLeft: 1e9 }).length;
    });
  }

  /** Of keys, elements and deadlines, once all is deleted. */
  leakedCount(): number {
    this.inKeySpace((keySpace) => keySpace.clear([0, 1]));
    for (const entry of keyTrash.oldest(this.store, 10)) {
      this.store.transact((transaction) => discardKeys(transaction, entry));
    }
    this.countRecords();
    return this.store.count(Uint8Array.of(1), Uint8Array.of(0xff));
  }
}

function scanAll(database: Database): string[] {
  const names: string[] = [];
  let cursor = 0;
  do {
    const page = database.scan(cursor, 300, undefined, cursorStep);
    names.push(...page.keys.map((key) => fromUtf8(key)));
    ({ cursor } = page);
    expect(cursor % cursorStep).toBe(0);
  } while (cursor !== 0);
  return names;
}

function valueOf(database: Database, key: Uint8Array): string {
  const isHash = database.typeOf(key) === "hash";
  const value = isHash ? database.hash(key).get(utf8("f0"))?.value : database.string(key);
  return fromUtf8(value as Uint8Array);
}

describe.for([
  ["more keys than were written since", 4_000, 2_200],
  ["fewer", 2_200, 4_000],
] as const)("with %s", ([, oldCount, newCount]) => {
  function begin(): { world: TrashWorld; old: Model; written: Model } {
    const world = new TrashWorld();
    const old = world.write(0, oldCount, "old");
    world.flush();
    expect(world.contents().size).toBe(0);
    const written = world.write(1_000, newCount, "new");
    world.beginRestore();
    expect(world.step()).toBe(true);
    return { world, old, written };
  }

  it("keeps every write, also those between its steps, and leaves nothing behind", () => {
    const { world, old, written } = begin();
    let round = 0;
    do {
      world
        .write(round * 700, 100, `round ${round++}`)
        .forEach((value, key) => written.set(key, value));
      const found = world.contents();
      expect([...written].filter(([key, value]) => found.get(key) !== value)).toEqual([]);
      expect([...found].filter(([key, value]) => !written.has(key) && value !== "old")).toEqual([]);
    } while (world.step());
    expect(world.contents()).toEqual(new Map([...old, ...written]));
    expect(keyTrash.count(world.store)).toBe(0);
    expect(world.leakedCount()).toBe(0);
  });

  it("loses no key to a swap meanwhile", () => {
    const { world, old, written } = begin();
    world.inKeySpace((keySpace) => keySpace.swap(0, 1));
    while (world.step()) {}
    expect(new Map([...world.contents(0), ...world.contents(1)])).toEqual(
      new Map([...old, ...written]),
    );
    expect(world.leakedCount()).toBe(0);
  });

  it("can undo a flush meanwhile too", () => {
    const { world, old, written } = begin();
    world.flush();
    expect(world.contents().size).toBe(0);
    while (world.step()) {}
    const between = world.contents();
    world.restore();
    expect(world.contents()).toEqual(new Map([...old, ...written, ...between]));
    expect(world.leakedCount()).toBe(0);
  });

  it("expires keys and fields in both of its spaces", () => {
    const { world, old, written } = begin();
    world.expireAt(farMs + 1);
    expect(nextExpiryMs(world.store)).toBeUndefined();
    while (world.step()) {}
    const lasting = [...new Map([...old, ...written])].filter(
      ([key]) => Number(key.slice(1)) % 2 === 0,
    );
    expect(world.contents()).toEqual(new Map(lasting));
  });
});

it("takes one step for any number of keys if few were written since", () => {
  const world = new TrashWorld();
  world.write(0, 20_000, "old");
  world.flush();
  world.write(0, 50, "new");
  expect(world.restore()).toBe(1);
  expect(world.read((database) => database.keyCount)).toBe(20_000);
});

it("lets deadlines run on in the trash, and tells nobody", () => {
  const world = new TrashWorld();
  world.write(0, 20, "old");
  world.flush();
  expect(world.expireAt(farMs + 1)).toBe(0);
  const [entry] = keyTrash.oldest(world.store, 1);
  expect(entry && trashedKeyCount(world.store, entry)).toBe(10);
  world.restore();
  expect(world.read((database) => database.hash(utf8("k10")).size)).toBe(1);
  expect(nextExpiryMs(world.store)).toBeUndefined();
});

it("takes what a delayed flush removes, with its user and its time", () => {
  const world = new TrashWorld();
  world.inKeySpace((keySpace) => keySpace.clearLater(16, 500, deletion));
  const written = world.write(1, 3, "old", 16);
  world.expireAt(501);
  expect(world.contents(16).size).toBe(0);
  expect(keyTrash.oldest(world.store, 2)).toMatchObject([{ user: "ann", clockMs: 500 }]);
  world.restore();
  expect(world.contents(16)).toEqual(written);
});

it("has no entry for databases that were empty", () => {
  const world = new TrashWorld();
  world.flush();
  expect(keyTrash.count(world.store)).toBe(0);
});
