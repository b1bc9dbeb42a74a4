import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { RisingMap } from "../../src/base/index.ts";

const step = fc.oneof(
  // Steps above 1 leave places out, as the odd ids of streams do.
  { weight: 3, arbitrary: fc.record({ add: fc.integer({ min: 1, max: 9 }) }) },
  { weight: 2, arbitrary: fc.record({ remove: fc.double({ min: 0, max: 1, noNaN: true }) }) },
);

describe("a map of rising keys", () => {
  it("holds what a map would, whatever stays and whatever goes", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 300 }), fc.nat(2 ** 33), (steps, start) => {
        const map = new RisingMap<{ key: number }>();
        const twin = new Map<number, { key: number }>();
        let last = start;
        for (const one of steps) {
          if ("add" in one) {
            last += one.add;
            const value = { key: last };
            map.set(last, value);
            twin.set(last, value);
          } else {
            // Some that are there, some that are gone.
            const key = start + Math.round((last - start) * one.remove);
            map.delete(key);
            twin.delete(key);
            expect(map.get(key)).toBeUndefined();
          }
          expect(map.size).toBe(twin.size);
        }
        expect(new Set(map.values())).toEqual(new Set(twin.values()));
        for (let key = start; key <= last + 1; key++) {
          expect(map.get(key)).toBe(twin.get(key));
        }
      }),
      { numRuns: 300 },
    );
  });
});
