import { expect, it } from "vitest";
import { SeededRng, utf8 } from "../../../src/base/index.ts";
import { Glob } from "../../../src/protocols/redis/glob.ts";
import { chosenSeed } from "../../support/seed.ts";

function matches(pattern: string, text: string): boolean {
  return new Glob(utf8(pattern)).matches(utf8(text));
}

it("matches as Redis does", () => {
  const matching = [
    ["*", ""],
    ["**", "abc"],
    ["a*", "a"],
    ["a*c", "abcabc"],
    ["*b*", "abc"],
    ["a?c", "abc"],
    ["[ab]x", "bx"],
    ["[a-c]x", "bx"],
    ["[c-a]x", "bx"],
    ["[^a]x", "bx"],
    ["[^]x", "bx"],
    ["[\\]a]x", "]x"],
    ["[ab", "b"],
    ["\\*", "*"],
    ["a\\", "a\\"],
    [`${"a?".repeat(40)}*z`, `${"ab".repeat(40)}z`],
  ] as const;
  const different = [
    ["", "a"],
    ["a", ""],
    ["a", "ab"],
    ["a*c", "abcab"],
    ["a?c", "ac"],
    ["[ab]x", "cx"],
    ["[^a-c]x", "bx"],
    ["[]x", "x"],
    ["[a-]x", "bx"],
    ["\\*", "a"],
    ["A", "a"],
    [`${"a?".repeat(40)}*z`, `${"ab".repeat(40)}y`],
  ] as const;
  expect(matching.filter(([pattern, text]) => !matches(pattern, text))).toEqual([]);
  expect(different.filter(([pattern, text]) => matches(pattern, text))).toEqual([]);
});

it("takes no longer for patterns with many ways to match", () => {
  const text = "a".repeat(100_000);
  expect(matches(`${"*a".repeat(100)}*b`, text)).toBe(false);
  expect(matches(`${"*a?".repeat(100)}*`, text)).toBe(true);
});

it("knows patterns that match one text only", () => {
  expect(new Glob(utf8("a\\*b")).literal).toEqual(utf8("a*b"));
  expect(["a*", "a?", "[a]"].map((pattern) => new Glob(utf8(pattern)).literal)).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});

const seed = chosenSeed();

it(`matches random texts as a regular expression does (SEED=${seed})`, () => {
  const parts = [
    ["a", "a"],
    ["b", "b"],
    ["*", ".*"],
    ["?", "."],
    ["\\*", "\\*"],
    ["[^a]", "[^a]"],
    ["[b-a]", "[ab]"],
    ["a".repeat(30), "a{30}"],
  ] as const;
  const letters = ["a", "b", "*", "a".repeat(30)];
  const rng = new SeededRng(seed);
  const some = <T>(all: readonly T[]): T[] =>
    Array.from({ length: rng.below(5) }, () => all[rng.below(all.length)] as T);
  for (let round = 0; round < 2_000; round++) {
    const chosen = some<(typeof parts)[number]>(parts);
    const pattern = chosen.map(([part]) => part).join("");
    const glob = new Glob(utf8(pattern));
    const expression = new RegExp(`^${chosen.map(([, part]) => part).join("")}$`);
    const texts = Array.from({ length: 30 }, () => some(letters).join(""));
    const wrong = texts.filter((text) => glob.matches(utf8(text)) !== expression.test(text));
    expect(wrong, pattern).toEqual([]);
  }
});
