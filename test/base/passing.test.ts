import { expect, it } from "vitest";
import { PassingMap, PassingSet, SeededRng } from "../../src/base/index.ts";
import { promotedBytesOf } from "../support/reachable.ts";
import { chosenSeed } from "../support/seed.ts";

it("keeps entries and their order as a Map does", () => {
  const rng = new SeededRng(chosenSeed());
  const model = new Map<number, number>();
  const map = new PassingMap<number, number>();
  const set = new PassingSet<number>();
  for (let step = 0; step < 3_000; step++) {
    const key = rng.below(20);
    expect(map.get(key)).toBe(model.get(key));
    if (rng.below(2) === 0) {
      [model, map, set].forEach((each) => each.delete(key));
    } else {
      [model, map].forEach((each) => each.set(key, step));
      set.add(key);
    }
    expect([map.size, ...map.values()]).toEqual([model.size, ...model.values()]);
    expect([set.size, ...set]).toEqual([model.size, ...model.keys()]);
  }
});

it("lets what was deleted die young", () => {
  const map = new PassingMap<object, object>();
  const set = new PassingSet<object>();
  const present: object[] = [];
  const promotedBytes = promotedBytesOf(() => {
    // 8 MB in all.
    for (let count = 0; count < 10_000; count++) {
      const entry = new Array<number>(100).fill(count);
      map.set(entry, entry);
      set.add(entry);
      if (present.push(entry) > 30) {
        const oldest = present.shift() as object;
        map.delete(oldest);
        set.delete(oldest);
      }
    }
  });
  expect(promotedBytes).toBeLessThan(2_000_000);
});
