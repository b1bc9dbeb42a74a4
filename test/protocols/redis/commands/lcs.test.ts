import { expect, it } from "vitest";
import { chosenSeed } from "../../../support/seed.ts";
import { randomOf } from "../../../state/keyspace/type-world.ts";
import { CommandWorld, type Plain } from "../support/command-world.ts";

/** Bytes that follow each other in both strings: the first places, and how many. */
type Match = readonly [startA: number, startB: number, length: number];

/** As Redis finds them, from the last one on: with the table of all lengths. */
function referenceMatches(a: string, b: string): Match[] {
  const lengths = Array.from({ length: a.length + 1 }, () => new Uint32Array(b.length + 1));
  const lengthAt = (i: number, j: number): number => lengths[i]?.[j] as number;
  for (let i = 1; i <= a.length; i++) {
    for (let j = 1; j <= b.length; j++) {
      (lengths[i] as Uint32Array)[j] =
        a[i - 1] === b[j - 1]
          ? lengthAt(i - 1, j - 1) + 1
          : Math.max(lengthAt(i - 1, j), lengthAt(i, j - 1));
    }
  }
  const matches: Match[] = [];
  for (let [i, j] = [a.length, b.length]; i > 0 && j > 0;) {
    let length = 0;
    for (; i > 0 && j > 0 && a[i - 1] === b[j - 1]; i--, j--) {
      length++;
    }
    if (length > 0) {
      matches.push([i, j, length]);
    } else if (lengthAt(i - 1, j) > lengthAt(i, j - 1)) {
      i--;
    } else {
      j--;
    }
  }
  return matches;
}

function worldOf(a: string, b: string): CommandWorld {
  const world = new CommandWorld();
  world.run("SET", "a", a);
  world.run("SET", "b", b);
  return world;
}

it("finds the longest common subsequence", () => {
  const world = worldOf("ohmytext", "mynewtext");
  expect(world.run("LCS a b")).toBe("mytext");
  expect(world.run("LCS a b LEN")).toBe(6);
  expect(world.run("LCS a b IDX MINMATCHLEN 4 WITHMATCHLEN")).toEqual([
    "matches",
    [[[4, 7], [5, 8], 4]],
    "len",
    6,
  ]);
  expect([world.run("LCS a none"), world.run("LCS none b LEN")]).toEqual(["", 0]);
});

it("finds the same matches as a table of all lengths", () => {
  const seed = chosenSeed();
  const random = randomOf(seed);
  const below = (end: number): number => Math.floor(random() * end);
  for (let round = 0; round < 400; round++) {
    const letters = "abcdefghijklmnopqrstuvwxyz".slice(0, 1 + below(26));
    const [a, b] = [below(150), below(150)].map((length) =>
      Array.from({ length }, () => letters[below(letters.length)]).join(""),
    ) as [string, string];
    const matches = referenceMatches(a, b);
    const text = matches.map(([start, , length]) => a.slice(start, start + length)).reverse();
    const lengthMin = below(4);
    const rows = matches
      .filter(([, , length]) => length >= lengthMin)
      .map(
        ([startA, startB, length]): Plain => [
          [startA, startA + length - 1],
          [startB, startB + length - 1],
          length,
        ],
      );
    const length = text.join("").length;
    const world = worldOf(a, b);
    expect(
      [
        world.run("LCS a b"),
        world.run("LCS a b LEN"),
        world.run(`LCS a b IDX MINMATCHLEN ${lengthMin} WITHMATCHLEN`),
      ],
      `seed ${seed}, round ${round}: ${a} and ${b}`,
    ).toEqual([text.join(""), length, ["matches", rows, "len", length]]);
  }
});

it("takes strings as long as Redis does", () => {
  // The product of both lengths, each with one more, may be 2 ** 27.
  const world = worldOf("x".repeat(8191), "xy".repeat(8191) + "x");
  expect(world.run("LCS a b")).toBe("x".repeat(8191));
  expect(world.run("LCS a b IDX")).toMatchObject(["matches", { length: 8191 }, "len", 8191]);
  world.run("APPEND b x");
  for (const options of ["", " LEN", " IDX"]) {
    expect(world.run(`LCS a b${options}`)).toMatch(/^ERR Insufficient memory/);
  }
});
