// Commands that may wait answer at once in a script. The replies are those of Redis 7.4.

import { afterAll, beforeAll, expect, it } from "vitest";
import { release03Level, utf8 } from "../../../../src/base/index.ts";
import { startTestCluster, type TestCluster } from "../../../../src/testing/index.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

const calling = "return redis.pcall(unpack(ARGV))";
const entries = [["x", [["1-1", ["f", "v"]]]]];
const cases: readonly (readonly [line: string, reply: Value])[] = [
  ["BLPOP none l 0", ["l", "a"]],
  ["BRPOP none l 0", ["l", "b"]],
  ["BLMOVE l m LEFT LEFT 0", "a"],
  ["BRPOPLPUSH l m 0", "b"],
  ["BZPOPMIN z 0", ["z", "a", "1"]],
  ["BZPOPMAX z 0", ["z", "b", "2"]],
  ["XREAD BLOCK 0 STREAMS x 0", entries],
  ["XREADGROUP GROUP g c BLOCK 0 STREAMS x >", entries],
  ...["BLPOP", "BRPOP", "BZPOPMIN", "BZPOPMAX"].map((name) => [`${name} none 0`, null] as const),
  ["BLMOVE none m LEFT LEFT 0", null],
  ["BRPOPLPUSH none m 0", null],
  ["XREAD BLOCK 0 STREAMS x $", null],
  ["XREADGROUP GROUP late c BLOCK 0 STREAMS x >", null],
  ["BLPOP l -1", "ERR timeout is negative"],
  ["WAIT 5 0", 1],
  ["WAITAOF 1 5 0", [1, 1]],
  ["WAIT 1 -1", "ERR timeout is negative"],
  ["WAITAOF 2 0 0", "ERR value is out of range, value must between 0 and 1"],
  ["WAITAOF 0 x 0", "ERR value is out of range, must be positive"],
];
const filling = [
  "FLUSHALL",
  "RPUSH l a b",
  "ZADD z 1 a 2 b",
  "XADD x 1-1 f v",
  "XGROUP CREATE x g 0",
  "XGROUP CREATE x late $",
];

let cluster: TestCluster;
let client: Resp3Client;

beforeAll(async () => {
  cluster = await startTestCluster(3);
  client = await Resp3Client.connect(Number(new URL((await cluster.leader()).clientUrl).port));
});

afterAll(() => {
  client.close();
  return cluster[Symbol.asyncDispose]();
});

it.each(cases)("answers %s", async (line, reply) => {
  await Promise.all(filling.map((each) => client.send(each)));
  expect(await client.send(["EVAL", calling, "0", ...line.split(" ")])).toEqual(reply);
});

it("writes once although it asks for the followers, and asks in a read too", async () => {
  const counting = "return {redis.call('INCR', 'n'), redis.call('WAIT', 1, 0)}";
  expect(await client.send(["EVAL", counting, "0"])).toEqual([1, 1]);
  expect(await client.send(["EVAL_RO", calling, "0", "WAIT", "1", "0"])).toBe(1);
});

it("refuses them all in the log of release 0.2", () => {
  for (const [line] of cases) {
    const args = [calling, "0", ...line.split(" ")].map(utf8);
    const commands = [{ databaseIndex: 0, name: "eval", args }];
    const { replies } = apply(new CommandWorld(), { commands }, release03Level - 1);
    expect(plain(replies), line).toEqual([expect.stringMatching(/is not allowed .*from script/)]);
  }
});
