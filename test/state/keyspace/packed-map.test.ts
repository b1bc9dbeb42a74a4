import { expect, it } from "vitest";
import { compareBytes, emptyBytes, fromUtf8, utf8 } from "../../../src/base/index.ts";
import { PackedMap } from "../../../src/state/keyspace/collections/packed-map.ts";
import { Work } from "../../../src/state/keyspace/index.ts";
import { chosenSeed } from "../../support/seed.ts";
import { randomOf } from "./type-world.ts";

it("is what an ordered map would be, and leaves alone what was read from it", () => {
  const seed = chosenSeed();
  const random = randomOf(seed);
  const below = (end: number) => Math.floor(random() * end);
  const model = new Map<string, string>();
  const read: [value: Uint8Array, text: string][] = [];
  let stored: Uint8Array = emptyBytes;
  for (let transaction = 0; transaction < 100; transaction++) {
    const map = new PackedMap(stored);
    for (let step = below(20); step > 0; step--) {
      const name = `key ${below(25)}`.padEnd(below(2) * 150, ".");
      const value = "v".repeat(below([4, 200][below(2)] as number)) + step;
      const key = utf8(name);
      const old = map.get(key);
      expect(old && fromUtf8(old), `seed ${seed}`).toBe(model.get(name));
      if (old !== undefined) {
        read.push([old, model.get(name) as string]);
      }
      if (random() < 0.7) {
        expect(map.set(key, utf8(value)), `seed ${seed}`).toBe(!model.has(name));
        model.set(name, value);
      } else {
        expect(map.delete(key), `seed ${seed}`).toBe(model.delete(name));
      }
    }
    const expected = [...model].sort(([a], [b]) => compareBytes(utf8(a), utf8(b)));
    const rows = [...map.walk(undefined, undefined, false, new Work())];
    const found = rows.map(({ key, value }) => [fromUtf8(key), fromUtf8(value)]);
    expect(found, `seed ${seed}`).toEqual(expected);
    expect(map.isEmpty).toBe(model.size === 0);
    stored = map.encode(0).slice();
  }
  expect(
    read.map(([value]) => fromUtf8(value)),
    `seed ${seed}`,
  ).toEqual(read.map(([, text]) => text));
});
