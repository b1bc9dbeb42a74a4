// Strings that are written in parts: as an array would have them, and at the cost of the part.

import { expect, it } from "vitest";
import { SeededRng, utf8 } from "../../../src/base/index.ts";
import type { Database } from "../../../src/state/keyspace/index.ts";
import { chosenSeed } from "../../support/seed.ts";
import { TypeWorld } from "./type-world.ts";

const seed = chosenSeed();
const names = ["a", "b", "c"].map(utf8);

const noBytes = new Uint8Array();
/** Longer ones are replaced. */
const lengthMax = 40_000;

/** What the database should have, by the names' places. */
type Model = (Uint8Array | undefined)[];

function written(old: Uint8Array | undefined, offset: number, part: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(Math.max(old?.length ?? 0, offset + part.length));
  bytes.set(old ?? []);
  bytes.set(part, offset);
  return bytes;
}

function change(database: Database, model: Model, rng: SeededRng): void {
  const [at, to] = [rng.below(names.length), rng.below(names.length)];
  const [name, target] = [names[at] as Uint8Array, names[to] as Uint8Array];
  const old = model[at];
  const kind = rng.below(40);
  const bytes = Uint8Array.from({ length: rng.below(rng.below(4) === 0 ? 9000 : 9) }, () =>
    rng.below(256),
  );
  if (kind === 0) {
    database.delete(name);
    model[at] = undefined;
  } else if (kind === 1 || (old !== undefined && old.length > lengthMax)) {
    database.setString(name, bytes, 0);
    model[at] = bytes;
  } else if (kind < 4 && at !== to && old !== undefined) {
    database[kind === 2 ? "move" : "copy"](name, database, target);
    model[to] = old;
    model[at] = kind === 2 ? undefined : old;
  } else if (kind === 4 && old !== undefined) {
    database.setMetadata(name, { flags: 7, cas: 0, isStale: false, isClaimed: false });
  } else if (kind === 5 && old !== undefined) {
    database.setDeadline(name, rng.below(2) * 1_000_000);
  } else {
    const length = old?.length ?? 0;
    const offset = rng.below(2) === 0 ? length : rng.below(length + 3000);
    database.writeStringPart(name, offset, bytes);
    model[at] = written(old, offset, bytes);
  }
}

it(`keeps strings that are written in parts (SEED=${seed})`, () => {
  const rng = new SeededRng(seed);
  const world = new TypeWorld();
  const model: Model = names.map(() => undefined);
  let longest = 0;
  const check = (database: Database): void =>
    names.forEach((name, at) => {
      const bytes = model[at];
      expect(database.stringLength(name)).toBe(bytes?.length);
      const [one, other] = [rng.below(20_000), rng.below(20_000)];
      const [start, end] = [Math.min(one, other), Math.max(one, other)];
      const part = (bytes ?? noBytes).subarray(start, end);
      expect(Buffer.compare(database.stringPart(name, start, end), part)).toBe(0);
      expect(Buffer.compare(database.string(name) ?? noBytes, bytes ?? noBytes)).toBe(0);
      longest = Math.max(longest, bytes?.length ?? 0);
    });
  for (let turn = 0; turn < 600; turn++) {
    world.change((database) => {
      for (let changes = rng.below(4); changes >= 0; changes--) {
        change(database, model, rng);
      }
      check(database);
    });
    world.read(check);
  }
  expect(longest).toBeGreaterThan(20_000);
  world.change((database) => names.forEach((name) => database.delete(name)));
  // Only the next id is left.
  expect(world.countRecords()).toBe(1);
});

it("makes a string of a key that has just lost its last element", () => {
  const world = new TypeWorld();
  const name = utf8("key");
  const field = utf8("a field that is longer than the string");
  for (const offset of [1, 100, 9000]) {
    world.change((database) => {
      database.delete(name);
      database.hash(name).set(field, field, 0);
    });
    world.change((database) => {
      database.hash(name).delete(field);
      database.writeStringPart(name, offset, utf8("x"));
    });
    const expected = new Uint8Array(offset + 1);
    expected[offset] = 0x78;
    expect(world.read((database) => database.string(name))).toEqual(expected);
  }
});

it("writes what changes of a long string, however long it is", () => {
  const world = new TypeWorld();
  const name = utf8("bits");
  const changedBytes = (run: (database: Database) => void): number => {
    return world.writtenBy(run).reduce((sum, bytes) => sum + bytes, 0);
  };
  const megabytes = 8_000_000;
  world.change((database) => database.setString(name, new Uint8Array(megabytes).fill(1)));
  expect(changedBytes((database) => database.writeStringPart(name, 5, name))).toBeGreaterThan(
    megabytes,
  );
  for (const offset of [5, 4_000_000, megabytes, megabytes + 4]) {
    const bytes = changedBytes((database) => database.writeStringPart(name, offset, name));
    expect(bytes).toBeLessThan(5000);
  }
  // Nobody has written what lies between.
  const far = changedBytes((database) => database.writeStringPart(name, 60_000_000, name));
  expect(far).toBeLessThan(5000);
  world.read((database) => {
    expect(database.stringLength(name)).toBe(60_000_004);
    expect(database.stringPart(name, 59_999_999, 60_000_009)).toEqual(
      Uint8Array.of(0, ...utf8("bits")),
    );
    expect(database.stringPart(name, megabytes - 1, megabytes + 9)).toEqual(
      Uint8Array.of(1, ...utf8("bitsbits"), 0),
    );
  });
});
