// A union or difference that is stored in its large source costs what the other sources have.

import { expect, it, vi } from "vitest";
import { SeededRng, utf8 } from "../../../../src/base/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { Collection } from "../../../../src/state/keyspace/collections/collection.ts";
import { KeySpace } from "../../../../src/state/keyspace/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { CommandWorld } from "../support/command-world.ts";
import { Replica } from "../replicas/replica.ts";
import { textOf } from "../support/reply-text.ts";

const members = Array.from({ length: 2_000 }, (_, at) => `m${at}`);
const filling = [
  ["SADD", "set", ...members],
  ["ZADD", "zset", ...members.flatMap((member) => ["1", member])],
  ["SADD", "few", "m1", "m2", "new"],
];

it.each([
  ["SUNIONSTORE set few set", 2_001],
  ["SDIFFSTORE set set few", 1_998],
  ["ZUNIONSTORE zset 2 few zset WEIGHTS 3 1", 2_001],
  ["ZDIFFSTORE zset 3 zset few few", 1_998],
])("%s does not read or write the other members", (line, size) => {
  const replica = new Replica();
  filling.forEach((each) => replica.apply(each));
  expect(replica.apply(line.split(" "), { records: 50 }).reply).toBe(textOf(size));
});

it.each([
  "SUNIONSTORE set set others",
  "SUNIONSTORE set set half",
  "SDIFFSTORE set set half",
  "ZUNIONSTORE zset 2 zset others",
  "ZUNIONSTORE zset 2 zset half",
  "ZUNIONSTORE zset 2 zset half AGGREGATE MAX",
  "ZDIFFSTORE zset 2 zset half",
  "ZDIFFSTORE zset 2 zset others",
])("%s is refused before it writes, and only if it does not fit", (text) => {
  const half = members.slice(0, 1_000);
  const sources = [
    ["SADD", "half", ...half],
    ["SADD", "others", ...half.map((each) => `${each}!`)],
  ];
  const [free, bounded] = [new Replica(), new Replica()];
  [...filling, ...sources].forEach((each) => [free, bounded].forEach((one) => one.apply(each)));
  const line = text.split(" ");
  const { reply, records } = free.apply(line);
  using set = vi.spyOn(Collection.prototype, "set");
  using deleted = vi.spyOn(Collection.prototype, "delete");
  expect(bounded.apply(line, { records: records - 50 }).reply).toBe(textOf(tooLarge));
  expect(set.mock.calls.length + deleted.mock.calls.length).toBe(0);
  expect(bounded.apply(line, { records }).reply).toBe(reply);
});

it.each([
  ["sunionstore", "set", "set"],
  ["sdiffstore", "set", "set none"],
  ["zunionstore", "zset", "1 zset"],
  ["zdiffstore", "zset", "2 zset none"],
])("%s counts as a change and removes the deadline, though all stays", (name, key, sources) => {
  const world = new CommandWorld();
  filling.forEach((each) => world.run(each.join(" ")));
  const revision = (): number => new KeySpace(world.store).database(0).revisionOf(utf8(key));
  const before = revision();
  expect(world.run(`${name} ${key} ${sources}`)).toBe(2_000);
  expect(world.events.map(({ event }) => event)).toEqual([name]);
  expect(revision()).toBeGreaterThan(before);
  world.run(`EXPIRE ${key} 100`);
  world.run(`${name} ${key} ${sources}`);
  expect(world.run(`TTL ${key}`)).toBe(-1);
});

it("stores what the same command stores in another key", () => {
  const rng = new SeededRng(chosenSeed());
  const any = <T>(...choices: T[]): T => choices[rng.below(choices.length)] as T;
  const score = (): string => any("0.1", "0.2", "-0.3", "1e16", "0", "inf", "-inf");
  const world = new CommandWorld();
  const fill = (key: string, length: number, isSorted: boolean): void => {
    const words = Array.from(
      { length },
      () => `${isSorted ? `${score()} ` : ""}m${rng.below(500)}`,
    );
    world.run(`DEL ${key}`);
    world.run(`${isSorted ? "ZADD" : "SADD"} ${key} ${words.join(" ")}`);
  };
  for (let round = 0; round < 150; round++) {
    const name = any("SUNIONSTORE", "SDIFFSTORE", "ZUNIONSTORE", "ZUNIONSTORE", "ZDIFFSTORE");
    const isSorted = name.startsWith("Z");
    for (const [key, length] of Object.entries({ own: 500, a: 60, b: any(5, 70, 160) })) {
      fill(key, length, isSorted && rng.below(5) > 0);
    }
    const keys = any("own a b", "own a a", "b own a", "own a own", "own none b");
    const weights = keys.split(" ").map(() => any("1", "1", "1", score()));
    const aggregate = any("SUM", "SUM", "MIN", "MAX", "COUNT");
    const options = ` WEIGHTS ${weights.join(" ")} AGGREGATE ${aggregate}`;
    const rest = `${isSorted ? "3 " : ""}${keys}${name === "ZUNIONSTORE" ? options : ""}`;
    const storedIn = (key: string) => [
      world.run(`${name} ${key} ${rest}`),
      world.run(isSorted ? `ZRANGE ${key} 0 -1 WITHSCORES` : `SMEMBERS ${key}`),
    ];
    const expected = storedIn("other");
    expect(storedIn("own"), `${name} own ${rest}`).toEqual(expected);
  }
}, 60_000);
