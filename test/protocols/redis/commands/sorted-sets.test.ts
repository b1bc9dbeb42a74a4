import { expect, it } from "vitest";
import { fromUtf8 } from "../../../../src/base/index.ts";
import { formatDouble } from "../../../../src/protocols/redis/resp/doubles.ts";
import { checkLines } from "../support/command-lines.ts";
import { CommandWorld } from "../support/command-world.ts";

it("adds and changes members as the options allow", () => {
  const world = new CommandWorld();
  checkLines(
    world,
    `ZADD k 1500 a 2200 b 1800 c -> 3
     ZREVRANGE k 0 1 WITHSCORES -> ["b", 2200, "c", 1800]
     ZADD k CH 1 a 2200 b 3 d -> 2
     ZADD k NX 5 a -> 0
     ZADD k XX 5 e -> 0
     ZADD k GT CH 0 a 2 a -> 1
     ZADD k LT INCR 1 a -> null
     ZADD k INCR 1 a -> 3
     ZINCRBY k 0.5 new -> 0.5
     ZADD k inf top -inf bottom -0 zero -> 3
     ZRANGE k 0 -1 -> ["bottom", "zero", "new", "a", "d", "c", "b", "top"]
     ZMSCORE k zero nobody c -> [0, null, 1800]
     ZRANK k new -> 2
     ZREVRANK k new -> 5
     ZRANK k new WITHSCORE -> [2, 0.5]
     ZREM k top nobody bottom -> 2
     ZSCAN k 0 MATCH [ab] -> ["0", ["a", "3", "b", "2200"]]
     ZSCAN k 0 NOSCORES MATCH [ab] -> ["0", ["a", "b"]]
     ZCARD k -> 6
     ZADD k 1 a 2 -> "ERR syntax error"
     ZADD k NX XX 1 a -> "ERR XX and NX options at the same time are not compatible"
     ZADD k GT LT 1 a -> "ERR GT, LT, and/or NX options at the same time are not compatible"
     ZADD k INCR 1 a 2 b -> "ERR INCR option supports a single increment-element pair"
     ZADD k 1 a nan b -> "ERR value is not a valid float"`,
  );
  world.run("ZADD i inf a");
  expect(world.run("ZINCRBY i -inf a")).toBe("ERR resulting score is not a number (NaN)");
  world.run("SET s x");
  expect(world.run("ZADD s 1 a")).toMatch(/^WRONGTYPE/);
});

it("finds ranges by rank, score and name", () => {
  checkLines(
    new CommandWorld(),
    `ZADD k 1 a 2 b 2 c 3 d 4 e -> 5
     ZRANGE k 3 1 -> []
     ZRANGE k -100 1 REV -> ["e", "d"]
     ZRANGE k (1 3 BYSCORE LIMIT 1 5 -> ["c", "d"]
     ZRANGE k 3 (1 BYSCORE REV WITHSCORES LIMIT 1 1 -> ["c", 2]
     ZREVRANGEBYSCORE k +inf -inf LIMIT 4 -1 -> ["a"]
     ZREVRANGEBYSCORE k +inf -inf LIMIT 5 -1 -> []
     ZRANGEBYSCORE k -inf +inf LIMIT -1 2 -> []
     ZCOUNT k 2 (4 -> 3
     ZADD n 0 a 0 b 0 ba 0 c 0 d -> 5
     ZRANGEBYLEX n [b (c -> ["b", "ba"]
     ZREVRANGEBYLEX n + (b LIMIT 1 1 -> ["c"]
     ZLEXCOUNT n - + -> 5
     ZLEXCOUNT n + - -> 0
     ZRANGE n 0 1 BYLEX -> "ERR min or max not valid string range item"
     ZRANGE n x 1 BYSCORE -> "ERR min or max is not a float"
     ZRANGE n 0 1 BYSCORE BYLEX -> "ERR syntax error"
     ZRANGESTORE t k 0 2 REV -> 3
     ZRANGE t 0 -1 WITHSCORES -> ["c", 2, "d", 3, "e", 4]
     ZRANGESTORE t none 0 -1 -> 0
     ZCARD t -> 0
     ZREMRANGEBYSCORE k 2 2 -> 2
     ZREMRANGEBYRANK k -1 -1 -> 1
     ZREMRANGEBYLEX n [b [c -> 3
     ZRANGE n 0 -1 -> ["a", "d"]
     ZREMRANGEBYRANK n 0 -1 -> 2
     ZRANGE n 0 -1 -> []`,
  );
});

it("pops from either end, and tells when the key goes", () => {
  const world = new CommandWorld();
  checkLines(
    world,
    `ZADD k 1 a 2 b 3 c 4 d 5 e -> 5
     ZPOPMIN k -> ["a", 1]
     ZPOPMAX k 2 -> ["e", 5, "d", 4]
     ZMPOP 2 none k MAX COUNT 1 -> ["k", [["c", 3]]]
     ZMPOP 1 none MIN -> null
     ZMPOP 0 k MIN -> "ERR numkeys should be greater than 0"
     ZPOPMIN k -1 -> "ERR value is out of range, must be positive"
     ZPOPMIN k 9 -> ["b", 2]`,
  );
  expect(world.events.map(({ event }) => event)).toEqual(["zpopmin", "del"]);
});

it("combines sorted sets and plain sets", () => {
  checkLines(
    new CommandWorld(),
    `ZADD a 1 x 2 y 3 z -> 3
     ZADD b 10 y 20 z 30 w -> 3
     SADD s z w -> 2
     ZUNION 3 a b s WITHSCORES -> ["x", 1, "y", 12, "z", 24, "w", 31]
     ZUNION 2 a b WEIGHTS 2 -1 AGGREGATE MIN WITHSCORES -> ["w", -30, "z", -20, "y", -10, "x", 2]
     ZINTER 2 a b AGGREGATE MAX WITHSCORES -> ["y", 10, "z", 20]
     ZUNION 2 a b AGGREGATE COUNT WITHSCORES -> ["w", 1, "x", 1, "y", 2, "z", 2]
     ZINTER 2 a b WEIGHTS 2 3 AGGREGATE COUNT WITHSCORES -> ["y", 5, "z", 5]
     ZINTER 2 a b AGGREGATE COUNT AGGREGATE MAX WITHSCORES -> ["y", 10, "z", 20]
     ZDIFF 2 a s WITHSCORES -> ["x", 1, "y", 2]
     ZINTERCARD 2 a b -> 2
     ZINTERCARD 2 a b LIMIT 1 -> 1
     ZADD zero 0 y -> 1
     ZADD c 5 y -> 1
     ZINTER 2 c zero WEIGHTS 1 inf WITHSCORES -> ["y", 0]
     ZINTER 2 c zero WEIGHTS 1 inf AGGREGATE MIN WITHSCORES -> ["y", 5]
     ZUNION 2 c zero WEIGHTS 1 inf WITHSCORES -> ["y", 5]
     ZUNIONSTORE a 2 a s -> 4
     ZRANGE a 0 -1 WITHSCORES -> ["w", 1, "x", 1, "y", 2, "z", 4]
     ZDIFFSTORE a 2 b b -> 0
     ZCARD a -> 0
     ZUNION 0 a -> "ERR at least 1 input key is needed for 'zunion' command"
     ZUNION 2 a b WEIGHTS 1 x -> "ERR weight value is not a float"
     ZINTERCARD 1 a LIMIT -1 -> "ERR LIMIT can't be negative"`,
  );
});

it("keeps thousands of members in order, and scans what stays", () => {
  const world = new CommandWorld();
  const scores = new Map<string, number>();
  for (let from = 0; from < 2000; from += 500) {
    const args: (string | number)[] = [];
    for (let at = from; at < from + 500; at++) {
      const score = ((at * 7919) % 5003) / 8 - 300;
      scores.set(`member:${at}`, score);
      args.push(score, `member:${at}`);
    }
    world.run("ZADD", "k", ...args);
  }
  const order = [...scores].sort((a, b) => a[1] - b[1]).map(([member]) => member);
  expect(world.run("ZRANGE k 0 -1")).toEqual(order);
  expect(world.run("ZREVRANGE k 1000 1002")).toEqual(order.slice(997, 1000).reverse());
  expect(world.run("ZRANK", "k", order[1234] as string)).toBe(1234);
  expect(world.run("ZCOUNT k -inf (-200")).toBe(
    [...scores.values()].filter((s) => s < -200).length,
  );
  expect(new Set(world.run("ZRANDMEMBER k 300") as string[]).size).toBe(300);
  const seen = new Set<string>();
  let cursor = "0";
  do {
    const [next, rows] = world.run(`ZSCAN k ${cursor} COUNT 100`) as [string, string[]];
    rows.forEach((value, at) => at % 2 === 0 && seen.add(value));
    expect(rows.length).toBeLessThan(250);
    world.run("ZREM", "k", order[seen.size] as string);
    world.run("ZADD", "k", 1, `late:${seen.size}`);
    cursor = next;
  } while (cursor !== "0");
  const left = (world.run("ZRANGE k 0 -1") as string[]).filter((member) => scores.has(member));
  expect(left.length).toBeLessThan(2000);
  expect(left.filter((member) => !seen.has(member))).toEqual([]);
});

it("holds members of any bytes", () => {
  const world = new CommandWorld();
  const members = [[0], [0, 0], [0xff], [0xff, 0xff, 0xff], []].map((bytes) =>
    Uint8Array.from(bytes),
  );
  members.forEach((member) => world.run("ZADD", "k", "inf", member));
  expect((world.run("ZRANGE k 0 -1") as string[]).length).toBe(5);
  expect(world.run("ZRANGE k 0 0")).toEqual([fromUtf8(members[4] as Uint8Array)]);
  members.forEach((member, at) => expect(world.run("ZREM", "k", member)).toBe(at < 5 ? 1 : 0));
  expect(world.run("ZCARD k")).toBe(0);
});

it("writes scores as Redis does", () => {
  const forms = {
    "-0": -0,
    "0.1": 0.1,
    "-2.5": -2.5,
    "0.000001": 1e-6,
    "1.5e-6": 1.5e-6,
    "0.0012345678": 0.0012345678,
    "1766300000.123456": 1766300000.123456,
    "1.7663000001234567e+9": 1766300000.1234567,
    "9999.1234567": 9999.1234567,
    "1.00001234567e+4": 10000.1234567,
    "1234567890123456768": 1234567890123456768,
    "4611686018427387904": 2 ** 62,
    "-1e+19": -1e19,
    "-12345678901234567000": -12345678901234567000,
    "1.2345e+25": 1.2345e25,
    "1.7976931348623157e+308": Number.MAX_VALUE,
    inf: Number.POSITIVE_INFINITY,
  };
  expect(Object.values(forms).map(formatDouble)).toEqual(Object.keys(forms));
});
