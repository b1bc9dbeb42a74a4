import { expect, it, vi } from "vitest";
import { compareBytes, concatBytes, emptyBytes, fromUtf8, utf8 } from "../../../src/base/index.ts";
import { ListElements, mergeMembers, SetMembers } from "../../../src/state/keyspace/index.ts";
import {
  positionAfter,
  positionBefore,
  positionBetween,
} from "../../../src/state/keyspace/collections/positions.ts";
import { chosenSeed } from "../../support/seed.ts";
import { randomOf, TypeWorld } from "./type-world.ts";

const [key, other] = [utf8("key"), utf8("other")];

it("finds a position between any two, and keeps those at the ends short", () => {
  const start = positionAfter(undefined);
  let [first, last] = [start, start];
  let misplaced = 0;
  for (let pushed = 0; pushed < 70_000; pushed++) {
    const [before, after] = [positionBefore(first), positionAfter(last)];
    misplaced += compareBytes(before, first) < 0 && compareBytes(last, after) < 0 ? 0 : 1;
    [first, last] = [before, after];
  }
  expect(misplaced).toBe(0);
  expect([start.length, first.length, last.length]).toEqual([1, 4, 4]);

  const seed = chosenSeed();
  const random = randomOf(seed);
  const positions = [positionAfter(undefined)];
  for (let inserted = 0; inserted < 2000; inserted++) {
    // Half of them at random, half at one spot, from either side.
    const at = inserted % 2 === 0 ? Math.floor(random() * (positions.length + 1)) : 1;
    const [before, after] = [positions[at - 1], positions[at]];
    const position =
      before === undefined
        ? positionBefore(after)
        : after === undefined
          ? positionAfter(before)
          : positionBetween(before, after);
    positions.splice(at, 0, position);
  }
  const isOrdered = positions.every(
    (position, at) => at === 0 || compareBytes(positions[at - 1] as Uint8Array, position) < 0,
  );
  expect(isOrdered, `seed ${seed}`).toBe(true);
  expect(Math.max(...positions.map(({ length }) => length))).toBeLessThan(40);
});

it("keeps a list as an array would, small and large", () => {
  const seed = chosenSeed();
  const random = randomOf(seed);
  const below = (end: number) => Math.floor(random() * end);
  const world = new TypeWorld();
  let model: string[] = [];
  for (let step = 0; step < 120; step++) {
    world.change((database) => {
      const list = new ListElements(database.collection(key, "list"));
      const isLeft = random() < 0.5;
      const kind = below(10);
      const values = Array.from({ length: 1 + below(12) }, (_, at) => `${step}.${at}`);
      if (kind < 6) {
        list.push(values.map(utf8), isLeft);
        model = isLeft ? [...values.reverse(), ...model] : [...model, ...values];
      } else if (kind < 8 && model.length > 0) {
        const [at, isBefore] = [below(model.length), random() < 0.5];
        const row = [...list.rows(false)][at];
        list.insert(utf8("inserted"), row?.key as Uint8Array, isBefore);
        model.splice(isBefore ? at : at + 1, 0, "inserted");
      } else if (kind === 8) {
        const popped = list.pop(5, isLeft).map(fromUtf8);
        const end = isLeft ? model.splice(0, 5) : model.splice(-5).reverse();
        expect(popped, `seed ${seed}`).toEqual(end);
      } else if (below(10) === 0) {
        const from = below(model.length);
        const to = from + below(model.length - from);
        list.keep(from, to);
        model = model.slice(from, to);
      }
    });
    const values = world.read((database) => {
      const list = new ListElements(database.collection(key, "list"));
      expect(list.size, `seed ${seed}`).toBe(model.length);
      return list.slice(0, model.length + 1).map(fromUtf8);
    });
    expect(values, `seed ${seed}`).toEqual(model);
  }
});

it("returns what stays during a scan exactly once, whatever else is changed meanwhile", () => {
  const world = new TypeWorld();
  const staying = Array.from({ length: 500 }, (_, at) => `stays ${at}`);
  const add = (names: readonly string[]) =>
    world.change((database) => {
      const set = new SetMembers(database.collection(key, "set"));
      const hash = database.hash(other);
      for (const name of names) {
        set.add(utf8(name));
        hash.set(utf8(name), utf8(name), 0);
      }
    });
  const remove = (names: readonly string[]) =>
    world.change((database) => {
      const set = new SetMembers(database.collection(key, "set"));
      const hash = database.hash(other);
      names.forEach((name) => set.delete(utf8(name)) && hash.delete(utf8(name)));
    });
  const scanSet = (cursor: number) =>
    world.read((database) => {
      const scanned = new SetMembers(database.collection(key, "set")).scan(cursor, 20);
      return { cursor: scanned.cursor, names: scanned.members };
    });
  const scanHash = (cursor: number) =>
    world.read((database) => {
      const scanned = database.hash(other).scan(cursor, 20);
      return { cursor: scanned.cursor, names: scanned.fields.map(({ field }) => field) };
    });
  add(staying);
  for (const scan of [scanSet, scanHash]) {
    const seen: string[] = [];
    let [cursor, calls] = [0, 0];
    do {
      const passing = Array.from({ length: 20 }, (_, at) => `passing ${calls}.${at}`);
      add(passing);
      const scanned = scan(cursor);
      remove(passing);
      seen.push(...scanned.names.map(fromUtf8));
      cursor = scanned.cursor;
      calls++;
    } while (cursor !== 0);
    expect(calls).toBeGreaterThan(20);
    expect(seen.filter((name) => name.startsWith("stays")).sort()).toEqual([...staying].sort());
  }
});

it("unites sets, each member once", () => {
  const union = new TypeWorld().change((database) => {
    const sets = ["a b c", "c d", "", "e a"].map((members, at) => {
      const set = new SetMembers(database.collection(Uint8Array.of(at), "set"));
      members.split(" ").forEach((member) => member !== "" && set.add(utf8(member)));
      return set.collection;
    });
    const found: string[] = [];
    mergeMembers(sets, "union", (bytes, start, end) =>
      found.push(fromUtf8(bytes.slice(start, end))),
    );
    return found;
  });
  expect(union.sort()).toEqual(["a", "b", "c", "d", "e"]);
});

it("leaves nothing of a large collection that is emptied, replaced or made anew in one step", () => {
  const world = new TypeWorld();
  world.change((database) => database.setString(other, utf8("value")));
  const before = world.countRecords();
  const values = Array.from({ length: 1000 }, (_, at) => utf8(`value ${at}`));
  const push = (name: Uint8Array, kept: number) =>
    world.change((database) => {
      const list = new ListElements(database.collection(name, "list"));
      list.push(values, false);
      list.keep(0, kept);
      return list.size;
    });
  push(key, 0);
  expect(world.countRecords()).toBe(before + 1);
  expect(push(key, 3)).toBe(3);
  expect(push(key, 900)).toBe(900);
  world.change((database) => {
    new ListElements(database.collection(key, "list")).push(values, true);
    database.setString(key, utf8("value"));
    new SetMembers(database.collection(utf8("new"), "set")).add(utf8("member"));
    new ListElements(database.collection(utf8("list"), "list")).push(values, true);
    database.rename(utf8("list"), utf8("new"));
    database.delete(utf8("new"));
  });
  expect(world.countRecords()).toBe(before + 2);
  const replaced = utf8("replaced");
  push(replaced, 900);
  world.change((database) => {
    database.setString(replaced, utf8("value"));
    database.rename(replaced, other);
  });
  expect(world.countRecords()).toBe(before + 2);
});

it("scans all names that share a number at once", () => {
  const world = new TypeWorld();
  const names = Array.from({ length: 2000 }, (_, at) => utf8(`m${at}`));
  world.change((database) => {
    const collection = database.collection(key, "set");
    // As a set stores them; the number is 7 for the first and 9 for the last, and 8 between.
    names.forEach((name, at) => {
      const number = at === 0 ? 7 : at === 1999 ? 9 : 8;
      collection.set(concatBytes([Uint8Array.of(0x6d, 0, 0, 0, number), name]), emptyBytes);
    });
  });
  const scan = (cursor: number) =>
    world.read((database) => {
      const scanned = new SetMembers(database.collection(key, "set")).scan(cursor, 2);
      return [scanned.cursor, scanned.members.length];
    });
  expect([scan(0), scan(9)]).toEqual([
    [9, 1999],
    [0, 1],
  ]);
});

it("reads few elements of a large collection for who needs only the first ones", () => {
  const world = new TypeWorld();
  world.change((database) => {
    const list = new ListElements(database.collection(key, "list"));
    list.push(
      Array.from({ length: 2000 }, (_, at) => utf8(`element ${at}`)),
      false,
    );
  });
  const rows = vi.spyOn(world.store, "rows");
  const read = (count: number): number => {
    rows.mockClear();
    const found = world.read((database) => {
      const list = new ListElements(database.collection(key, "list"));
      const values: string[] = [];
      for (const { value } of list.rows(false)) {
        values.push(fromUtf8(value));
        if (values.length === count) {
          break;
        }
      }
      return values;
    });
    expect(found).toEqual(Array.from({ length: count }, (_, at) => `element ${at}`));
    return rows.mock.results.reduce((sum, { value }) => sum + (value as unknown[]).length, 0);
  };
  expect(read(5)).toBeLessThan(16);
  expect(read(100)).toBeLessThan(256);
  expect(read(2000)).toBe(2000);
});
