// A read finds most strings without an entry for the key; a transaction always has one. Both must
// tell the same.

import { expect, it } from "vitest";
import { SeededRng, utf8 } from "../../../src/base/index.ts";
import {
  type Database,
  KeySpace,
  moveClock,
  WrongTypeError,
} from "../../../src/state/keyspace/index.ts";
import { chosenSeed } from "../../support/seed.ts";
import { TypeWorld } from "./type-world.ts";

const seed = chosenSeed();
const keys = Array.from({ length: 8 }, (_, n) => utf8(`key${n}`));

function stringOf(database: Database, key: Uint8Array): string | undefined {
  try {
    const text = database.string(key);
    return text && Buffer.from(text).toString("latin1");
  } catch (error) {
    expect(error).toBeInstanceOf(WrongTypeError);
    return "<another type>";
  }
}

function change(database: Database, key: Uint8Array, nowMs: number, rng: SeededRng): void {
  const deadlineMs = rng.below(2) === 0 ? 0 : nowMs + rng.below(500);
  const kind = rng.below(8);
  if (kind === 0) {
    database.delete(key);
  } else if (kind === 1) {
    database.delete(key);
    database.hash(key).set(utf8("field"), utf8("value"), 0);
  } else {
    const text = Uint8Array.from({ length: rng.below(20) }, () => rng.below(3) * 0x10);
    database.setString(key, text, deadlineMs);
    if (kind === 2) {
      database.setMetadata(key, { flags: rng.below(3), cas: 0, isStale: false, isClaimed: true });
    }
  }
}

it(`reads strings as a transaction does (SEED=${seed})`, () => {
  const rng = new SeededRng(seed);
  const world = new TypeWorld();
  const seen = new Set<string | undefined>();
  let nowMs = 1_000_000;
  for (let turn = 0; turn < 400; turn++) {
    const key = keys[rng.below(keys.length)] as Uint8Array;
    world.change((database) => change(database, key, nowMs, rng));
    nowMs += rng.below(100);
    world.store.transact((transaction) => moveClock(transaction, transaction, nowMs));
    const known = world.change((database) => keys.map((each) => stringOf(database, each)));
    expect(world.read((database) => keys.map((each) => stringOf(database, each)))).toEqual(known);
    const used: boolean[] = [];
    const onUse = (_hash: number, exists: boolean): unknown => used.push(exists);
    const database = new KeySpace(world.store, undefined, onUse).database(0);
    keys.forEach((each) => stringOf(database, each));
    expect(used).toEqual(known.map((text) => text !== undefined));
    known.forEach((text) => seen.add(text));
  }
  expect(seen.size).toBeGreaterThan(50);
});
