// A store that skips revisions, as a bump makes it: what it keeps through restarts and compactions.

import { expect, it } from "vitest";
import { SeededRng, toRevision, utf8 } from "../../../src/base/index.ts";
import { KeyValue } from "../../../src/wire/index.ts";
import { chosenSeed } from "../../support/seed.ts";
import { ColdStore, everything, plainQuery } from "./support/cold-store.ts";

const seed = chosenSeed();

it(`keeps every pair with its revision, whenever it is opened anew (SEED=${seed})`, () => {
  const rng = new SeededRng(seed);
  const cold = new ColdStore({ memoryBudgetBytes: 256 * 1024 });
  const expected = new Map<string, number>();
  const pairs = (): Map<string, number> => {
    const { kvs } = cold.attempt(() => cold.store.range({ ...plainQuery, ...everything }));
    const decoded = kvs.map(({ message }) => KeyValue.decode(message));
    return new Map(
      decoded.map(({ key, modRevision }) => [Buffer.from(key).toString(), modRevision]),
    );
  };
  const sometimes = (work: () => unknown): unknown => rng.below(2) === 0 && work();
  const restart = (): void => {
    cold.checkpoint();
    cold.reopen();
  };
  for (let power = 20; power < 48; power++) {
    for (let writes = rng.below(4) * rng.below(200); writes > 0; writes--) {
      const key = `key/${rng.below(500)}`;
      if (rng.below(4) === 0) {
        cold.delete(key);
        expected.delete(key);
      } else {
        expected.set(key, cold.put(key, utf8("v".repeat(rng.below(300)))).revision);
      }
    }
    sometimes(restart);
    sometimes(
      () =>
        cold.store.revision > cold.store.compactedRevision &&
        cold.compactFully(cold.store.revision),
    );
    const revision = toRevision(2 ** power);
    expect(cold.attempt(() => cold.store.skipTo(revision)).revision).toBe(revision);
    sometimes(restart);
    expect([cold.store.revision, cold.store.compactedRevision]).toEqual([revision, revision]);
    expect(pairs()).toEqual(expected);
    expect(cold.store.keyCount).toBe(expected.size);
  }
  expect(cold.put("last", "v").revision).toBe(2 ** 47 + 1);
});
