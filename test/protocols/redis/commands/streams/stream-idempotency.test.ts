// XADD with IDMP and IDMPAUTO, and XCFGSET.

import { expect, it } from "vitest";
import { SeededRng, utf8 } from "../../../../../src/base/index.ts";
import { KeySpace } from "../../../../../src/state/keyspace/index.ts";
import { chosenSeed } from "../../../../support/seed.ts";
import { checkLines } from "../../support/command-lines.ts";
import { CommandWorld, type Plain } from "../../support/command-world.ts";

function factOf(world: CommandWorld, name: string): Plain | undefined {
  const facts = world.run("XINFO STREAM s") as Plain[];
  return facts.includes(name) ? facts[facts.indexOf(name) + 1] : undefined;
}

it("answers a repeated message with its first id, also when that entry is gone", () => {
  const world = new CommandWorld();
  const id = world.run("XADD s IDMP p 1 * a b");
  expect(world.run("XADD s IDMP p 1 MAXLEN 0 * c d")).toBe(id);
  expect(world.events).toEqual([]);
  expect(world.run("XTRIM s MAXLEN 0")).toBe(1);
  world.run("COPY s t");
  expect(world.run("XADD t IDMP p 1 * a b")).toBe(id);
  expect([factOf(world, "iids-added"), factOf(world, "iids-duplicates")]).toEqual([1, 1]);
});

it("tells messages apart by their fields, in any order", () => {
  const world = new CommandWorld();
  const add = (fields: string): Plain => world.run(`XADD s IDMPAUTO p * ${fields}`);
  const different = ["a 1 b 2", "a 2 b 1", "a bc", "ab c", "a 1 a 1", "b 2 b 2", "a 1"];
  const ids = different.map(add);
  expect(new Set(ids).size).toBe(different.length);
  expect(add("b 2 a 1")).toBe(ids[0]);
});

it.each([3, 60])("remembers the newest messages of %i producers for their time", (producers) => {
  const rng = new SeededRng(chosenSeed());
  const world = new CommandWorld();
  world.run("XADD s * a b");
  world.run("XCFGSET s IDMP-DURATION 2 IDMP-MAXSIZE 4");
  let known: { producer: number; message: number; id: Plain; atMs: number }[] = [];
  for (let step = 0; step < 3_000; step++) {
    world.pass(rng.below(200) === 0 ? 1_500 : 10 * rng.below(2));
    known = known.filter(({ atMs }) => world.nowMs - atMs <= 2_000);
    const [producer, message] = [rng.below(producers), rng.below(13)];
    const own = known.filter((each) => each.producer === producer);
    const earlier = own.find((each) => each.message === message);
    const id = world.run(`XADD s IDMP ${producer} ${message} * a b`);
    expect(world.events).toHaveLength(earlier === undefined ? 1 : 0);
    expect(id).toBe(earlier?.id ?? factOf(world, "last-generated-id"));
    if (earlier === undefined) {
      known = known.filter((each) => each !== own.at(-4));
      known.push({ producer, message, id, atMs: world.nowMs });
    }
    expect(factOf(world, "iids-tracked")).toBe(known.length);
  }
});

it("leaves nothing behind of producers that come and go", () => {
  const world = new CommandWorld();
  const sizes = Array.from({ length: 300 }, (_, producer) => {
    world.pass(10_000);
    world.run(`XADD s IDMP ${producer} 1 MAXLEN 1 * a b`);
    return new KeySpace(world.store).database(0).collection(utf8("s"), "stream").size;
  });
  expect(sizes.at(-1)).toBe(sizes[20]);
  expect(factOf(world, "pids-tracked")).toBe(11);
});

it.each([2, 500])("forgets %i messages only when a setting changes", (count) => {
  const world = new CommandWorld();
  const ids = Array.from({ length: count }, (_, at) => world.run(`XADD s IDMP ${at} 1 * a b`));
  world.run("XCFGSET s IDMP-DURATION 100");
  expect(world.run("XADD s IDMP 0 1 * a b")).toBe(ids[0]);
  world.run("XCFGSET s IDMP-DURATION 101");
  expect(ids).not.toContain(world.run("XADD s IDMP 0 1 * a b"));
  expect(factOf(world, "iids-tracked")).toBe(1);
});

it("refuses wrong arguments, and shows no such facts of other streams", () => {
  const world = new CommandWorld();
  checkLines(
    world,
    `XCFGSET s IDMP-MAXSIZE 1 -> "ERR no such key"
     XADD s NOMKSTREAM IDMP p 1 * a b -> null
     XADD s IDMP p 1 5-* a b -> "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs"
     XADD s IDMP p 1 IDMPAUTO p * a b -> "ERR syntax error, IDMP/IDMPAUTO specified multiple times"
     XADD s IDMP p  * a b -> "ERR syntax error, IDMP requires a non-empty idempotent ID"
     XADD s 1 a b -> "1-0"
     XCFGSET s -> "ERR At least one parameter must be specified"
     XCFGSET s IDMP-MAXSIZE 5 IDMP-DURATION 0 -> "ERR IDMP-DURATION must be between 1 and 86400 seconds"`,
  );
  expect(factOf(world, "idmp-maxsize")).toBeUndefined();
});
