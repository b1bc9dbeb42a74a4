// How often keys were used.

import { expect, test } from "vitest";
import { SeededRng, utf8 } from "../../../src/base/index.ts";
import { KeyFrequencies } from "../../../src/node/expiry/key-frequencies.ts";
import { KeyReads } from "../../../src/node/expiry/key-reads.ts";
import { hashOf } from "../../../src/state/keyspace/records.ts";

const hash = (name: string | number): number => hashOf(utf8(`key:${name}`));

function use(counter: Pick<KeyReads, "note">, name: string | number, times: number): void {
  for (let time = 0; time < times; time++) {
    counter.note(hash(name));
  }
}

test("a count is about the root of twice the uses, and at most 255", () => {
  const frequencies = new KeyFrequencies(new SeededRng(1));
  const uses = [0, 1, 200, 5_000, 100_000];
  uses.forEach((times) => use(frequencies, times, times));
  const [never, once, some = 0, many = 0, most] = uses.map((at) => frequencies.countOf(hash(at)));
  expect([never, once, most]).toEqual([0, 1, 255]);
  expect(Math.abs(some - 20)).toBeLessThan(8);
  expect(Math.abs(many - 100)).toBeLessThan(18);
});

test("it falls by one a minute", () => {
  const frequencies = new KeyFrequencies(new SeededRng(1));
  use(frequencies, "hot", 100_000);
  for (let nowMs = 0; nowMs <= 10 * 60_000; nowMs += 250) {
    frequencies.tick(nowMs);
  }
  expect(frequencies.countOf(hash("hot"))).toBe(245);
});

test("millions of keys that are used once do not look like those that are used often", () => {
  const frequencies = new KeyFrequencies(new SeededRng(1));
  const rng = new SeededRng(2);
  const any = (): number => rng.next() * 2 ** 16 + rng.below(2 ** 16);
  use(frequencies, "hot", 1_000);
  for (let count = 0; count < 5_000_000; count++) {
    frequencies.note(any());
  }
  const unused = Array.from({ length: 10_000 }, () => frequencies.countOf(any()));
  expect(unused.filter((count) => count > 0).length).toBeLessThan(1_000);
  expect(frequencies.countOf(hash("hot"))).toBeGreaterThan(Math.max(...unused));
});

test("other members come to the same count", () => {
  const [here, there] = [1, 2].map((seed) => {
    const reads = new KeyReads(() => 10);
    reads.isOn = true;
    reads.frequencies = new KeyFrequencies(new SeededRng(seed));
    return reads;
  }) as [KeyReads, KeyReads];
  use(here, "hot", 500);
  there.merge(here.takeReport() as Uint8Array);
  expect(here.frequencies?.countOf(hash("hot"))).toBeGreaterThan(20);
  expect(there.frequencies?.countOf(hash("hot"))).toBe(here.frequencies?.countOf(hash("hot")));
});
