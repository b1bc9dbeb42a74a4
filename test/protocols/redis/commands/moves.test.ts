// Commands that move several elements from one key to another: LMOVEM, ZMOVE, ZMOVEMEMBER, and the
// forms that wait.

import { expect, it, vi } from "vitest";
import { fromUtf8, nobody } from "../../../../src/base/index.ts";
import type { NodeHandle } from "../../../../src/node/handle.ts";
import { wrongType } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { BlockingAttempts } from "../../../../src/protocols/redis/commands/blocking/attempts.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { CommandWorld } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";
import { startThree, waitOf } from "../blocking/blocking-cluster.ts";

function worldWith(...lines: readonly string[]): CommandWorld {
  const world = new CommandWorld();
  lines.forEach((line) => world.run(line));
  return world;
}

const eventsOf = ({ events }: CommandWorld): string[] =>
  events.map(({ event, key }) => `${event} ${fromUtf8(key)}`);

it.each([
  ["LEFT RIGHT", "a", "bc", "xa"],
  ["LEFT RIGHT COUNT 2 OBO", "ab", "c", "xab"],
  ["LEFT RIGHT COUNT 2 BULK", "ab", "c", "xab"],
  ["LEFT LEFT COUNT 2 OBO", "ba", "c", "bax"],
  ["LEFT LEFT COUNT 2 BULK", "ab", "c", "abx"],
  ["RIGHT LEFT COUNT 2 OBO", "bc", "a", "bcx"],
  ["RIGHT LEFT COUNT 2 BULK", "bc", "a", "bcx"],
  ["RIGHT RIGHT COUNT 2 OBO", "cb", "a", "xcb"],
  ["right right exactly 2 bulk", "bc", "a", "xbc"],
  ["LEFT RIGHT EXACTLY 3 OBO", "abc", "", "xabc"],
  ["LEFT RIGHT COUNT 9223372036854775807 OBO", "abc", "", "xabc"],
])("LMOVEM %s answers the elements as they stand in the target", (options, moved, left, target) => {
  const world = worldWith("RPUSH k a b c", "RPUSH l x");
  expect(world.run(`LMOVEM k l ${options}`)).toEqual(moved.split(""));
  expect(world.run("LRANGE k 0 -1")).toEqual(left.split(""));
  expect(world.run("LRANGE l 0 -1")).toEqual(target.split(""));
});

it("moves nothing where EXACTLY finds too few, or the target has another type", () => {
  const world = worldWith("RPUSH k a b", "SET s 1");
  expect(world.run("LMOVEM k s LEFT LEFT EXACTLY 3 OBO")).toBeNull();
  expect(world.run("LMOVEM none s LEFT LEFT")).toBeNull();
  expect(world.run("LMOVEM k s LEFT LEFT")).toBe(wrongType.message);
  expect(world.run("LLEN k")).toBe(2);
});

it.each([3, 300])("rotates a list of %i in place, which keeps its deadline", (size) => {
  const elements = Array.from({ length: size }, (_, at) => String(at));
  const world = worldWith(`RPUSH k ${elements.join(" ")}`, "EXPIRE k 100");
  world.run("LMOVEM k k LEFT LEFT COUNT 1000 OBO");
  expect(eventsOf(world)).toEqual(["lpush k", "lpop k"]);
  expect(world.run("LRANGE k 0 -1")).toEqual(elements.toReversed());
  expect(world.run("TTL k")).toBe(100);
});

it.each([
  ["ZMOVE k l MIN", ["a", 1], ["zpopmin k", "zadd l"]],
  ["ZMOVE k l MAX COUNT 2", ["c", 3, "b", 2.5], ["zpopmax k", "zadd l"]],
  ["ZMOVE k l MAX", ["c", 3], ["zpopmax k"]],
  ["ZMOVE k l BYSCORE (1 +inf", ["b", 2.5, "c", 3], ["zrem k", "zadd l"]],
  ["ZMOVE k l BYSCORE -inf 9 COUNT 1", ["a", 1], ["zrem k", "zadd l"]],
  ["ZMOVE k l MIN COUNT 9", ["a", 1, "b", 2.5, "c", 3], ["zpopmin k", "del k", "zadd l"]],
  ["ZMOVEMEMBER k l MEMBERS 4 b none a b", ["b", 2.5, "a", 1], ["zrem k", "zadd l"]],
  ["ZMOVEMEMBER k l NX MEMBERS 2 a b", ["a", 1], ["zrem k", "zadd l"]],
  ["ZMOVEMEMBER k l MEMBERS 3 a b NX XX", ["b", 2.5], ["zrem k", "zadd l"]],
])("%s moves members with their scores", (line, moved, events) => {
  const world = worldWith("ZADD k 1 a 2.5 b 3 c", "ZADD l 7 b 3 c");
  const pairs = world.run(line) as [string, number][];
  expect(pairs.flat()).toEqual(moved);
  expect(eventsOf(world)).toEqual(events);
  expect(world.run("ZCARD k")).toBe(3 - pairs.length);
  for (const [member, score] of pairs) {
    expect(world.run(`ZSCORE k ${member}`)).toBeNull();
    expect(world.run(`ZSCORE l ${member}`)).toBe(score);
  }
});

it.each([
  ["ZMOVE k k MIN", null],
  ["BZMOVE k k MIN 0", null],
  ["ZMOVE none s MIN", null],
  ["ZMOVE k l BYSCORE 5 6", null],
  ["ZMOVEMEMBER k l XX MEMBERS 1 a", null],
  ["ZMOVE k s MIN", wrongType.message],
  ["ZMOVE s s MIN", wrongType.message],
  ["ZMOVEMEMBER k s MEMBERS 1 none", wrongType.message],
  ["ZMOVE k l FIRST", "ERR syntax error"],
  ["ZMOVE k l MIN COUNT 0", "ERR count should be greater than 0"],
  ["ZMOVE k l MIN COUNT 0 more", "ERR syntax error"],
  ["ZMOVE k l BYSCORE 1", "ERR wrong number of arguments for 'zmove' command"],
  ["ZMOVE k l BYSCORE 1 x", "ERR min or max is not a float"],
  ["BZMOVE k l MIN -1", "ERR timeout is negative"],
  ["ZMOVEMEMBER k l NX NX MEMBERS 1 a", "ERR syntax error"],
  ["ZMOVEMEMBER k l NX XX MEMBERS 1 a", expect.stringContaining("not compatible")],
  ["ZMOVEMEMBER k l MEMBERS 0 a", "ERR Number of members must be a positive integer"],
  ["ZMOVEMEMBER k l MEMBERS 2 a", expect.stringContaining("must match the number")],
  ["LMOVEM k l LEFT LEFT COUNT 2", "ERR syntax error"],
  ["LMOVEM k l LEFT LEFT COUNT x ANY", "ERR count should be greater than 0"],
  ["LMOVEM k l LEFT LEFT EXACTLY 2 ANY", "ERR syntax error"],
])("%s changes nothing", (line, reply) => {
  const world = worldWith("ZADD k 1 a", "SET s 1");
  expect(world.run(line)).toEqual(reply);
  expect(world.events).toEqual([]);
  expect([world.run("ZCARD k"), world.run("DBSIZE")]).toEqual([1, 2]);
});

it("lets EXACTLY wait for its number, on any member, and holds up nobody meanwhile", async () => {
  const { world, cluster, leader, first, second } = await startThree();
  await world.wait(first, "a", "BLMOVEM k l LEFT RIGHT 0 EXACTLY 3 BULK");
  await world.wait(second, "b", "BLMOVEM k l LEFT RIGHT 0 EXACTLY 3 BULK");
  await world.wait(leader, "c", "BLPOP k 0");
  await world.run(leader, "RPUSH k 1");
  expect(world.served.splice(0)).toEqual(['c ["k","1"]']);
  await world.run(leader, "RPUSH k 2 3");
  // Too few are no reason to pass a client, or to try again and again.
  const node = leader.node as NodeHandle;
  const { revision } = node.dataReads;
  using tries = vi.spyOn(BlockingAttempts.prototype, "take");
  await cluster.run(5_000);
  expect([tries.mock.calls.length, node.dataReads.revision]).toEqual([0, revision]);
  expect(world.served).toEqual([]);
  await world.run(second, "RPUSH k 4 5 6");
  expect(world.served.splice(0)).toEqual(['a ["2","3","4"]']);
  await world.push(second, "RPUSH k 7");
  expect(world.served.splice(0)).toEqual(['b ["5","6","7"]']);
});

it("lets nobody with EXACTLY take a batch that an earlier client needs", () => {
  const world = new CommandWorld();
  const commands = [commandOf("BLMOVEM k l LEFT LEFT 0 EXACTLY 3 BULK")];
  const tryAs = (member: string) =>
    world.takeTurns({ commands, waiters: [{ commandIndex: 0, member, ticket: 0 }] });
  tryAs("a.1");
  world.run("RPUSH k 1 2 3 4 5");
  expect(tryAs("b.1").queueChanges?.changed).toMatchObject([
    { first: { member: "a.1" }, readyCount: 1 },
  ]);
  expect(world.run("LLEN k")).toBe(5);
  world.run("RPUSH k 6 7 8 9");
  tryAs("c.1");
  expect(world.run("LLEN k")).toBe(6);
});

it("hands members on from one waiting client to the next", async () => {
  const { world, leader, first, second } = await startThree();
  await world.wait(first, "a", "BZMOVE due running MIN 0 COUNT 2");
  await world.wait(second, "b", "BZPOPMAX running 0");
  await world.run(leader, "ZADD later 1 x 2 y 3 z", "ZMOVE later due BYSCORE -inf 2");
  expect(world.served).toEqual(['a [["x",1],["y",2]]', 'b ["running","y",2]']);
});

it.each([
  ["RPUSH k a b c", "BLMOVE k l RIGHT LEFT 0", "LLEN", 1],
  ["RPUSH k a b c", "BRPOPLPUSH k l 0", "LLEN", 1],
  ["RPUSH k a b c", "BLMOVEM k l LEFT LEFT 0 COUNT 2 OBO", "LLEN", 2],
  ["ZADD k 1 a 2 b 3 c", "BZMOVE k l MAX 0 COUNT 2", "ZCARD", 2],
])("never moves back for a client that is gone: %s, %s", async (fill, line, count, moved) => {
  const { world, cluster, leader, first } = await startThree();
  await world.run(leader, fill);
  const [client, command] = [{ caller: nobody }, commandOf(line)];
  const blocked = world.blockedOn(first);
  const process = first.process as SimProcess;
  process.run(() => void blocked.run(client, command, waitOf(command)));
  process.run(() => blocked.lose(client));
  await cluster.run(2_000);
  expect(await world.run(leader, `${count} k`, `${count} l`)).toEqual([3 - moved, moved]);
});
