import { expect, it, onTestFinished, vi } from "vitest";
import { SeededRng, utf8 } from "../../../../src/base/index.ts";
import { latin1Bytes } from "../../../../src/protocols/redis/commands/arguments/arguments.ts";
import { Glob } from "../../../../src/protocols/redis/glob.ts";
import { PatternIndex } from "../../../../src/protocols/redis/pubsub/pattern-index.ts";
import { chosenSeed } from "../../../support/seed.ts";

it.each(["#", "*#*"])("finds what trying every pattern %s finds, in the same order", (form) => {
  const rng = new SeededRng(chosenSeed());
  const pieces = [..."a a a b b * * ? [ ] ^ - \\ \xff".split(" "), "a".repeat(127)];
  const randomText = (): string =>
    Array.from({ length: rng.below(6) }, () => pieces[rng.below(pieces.length)]).join("");
  const index = new PatternIndex();
  const globs = new Map<string, Glob>();
  let matchCount = 0;
  for (let round = 0; round < 10_000; round++) {
    const added = form.replace("#", randomText());
    index.add(added);
    globs.set(added, new Glob(latin1Bytes(added)));
    const deleted = [...globs.keys()][rng.below(300)] ?? randomText();
    index.delete(deleted);
    globs.delete(deleted);
    const channel = latin1Bytes(randomText());
    const expected = [...globs].filter(([, glob]) => glob.matches(channel)).map(([text]) => text);
    expect(index.matching(channel)).toEqual(expected);
    matchCount += expected.length;
  }
  expect(matchCount).toBeGreaterThan(10_000);
});

it.each([
  ["user:#:*", "user:7:news"],
  ["*:user:#", "news:user:7"],
  ["__keyspace@*__:job:#", "__keyspace@0__:job:7"],
  ["*:u#:*", "app:u7:events"],
  ["__keyspace@0__:*:u#:*", "__keyspace@0__:app:u7:cart"],
  ["*[a-z]:u#:*:notifications:*", "app:u7:mail:notifications:new"],
])("matches few of a thousand patterns like %s", (form, channel) => {
  const index = new PatternIndex();
  for (let at = 0; at < 1_000; at++) {
    index.add(form.replace("#", String(at)));
  }
  // One of them may have been grouped by a text that all have.
  const tried = vi.spyOn(Glob.prototype, "matches");
  onTestFinished(() => tried.mockRestore());
  expect(index.matching(utf8(channel))).toEqual([form.replace("#", "7")]);
  expect(tried.mock.calls.length).toBeLessThanOrEqual(2);
});
