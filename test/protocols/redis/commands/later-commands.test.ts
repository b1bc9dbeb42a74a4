// Below their feature level, commands and options do nothing that an earlier version would not.

import { expect, it } from "vitest";
import { extendedStreamsLevel, nobody } from "../../../../src/base/index.ts";
import type { SimMember } from "../../../sim/member.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const earlier = extendedStreamsLevel - 1;

it.each([
  ["XADD s ACKED * a b", "Invalid stream ID"],
  ["XADD s IDMP p 1 * a b", "Invalid stream ID"],
  ["XTRIM s MAXLEN 0 DELREF", "syntax error"],
  ["XREADGROUP GROUP g c CLAIM 1 STREAMS s >", "syntax error"],
  ["EVAL return(redis.call('XDELEX','s','IDS',1,1)) 0", "Unknown Redis command"],
  ["EVAL return(redis.acl_check_cmd('XCFGSET','s')) 0", "Invalid command"],
])("%s fails as before", (line, text) => {
  const world = new CommandWorld();
  world.run("XGROUP CREATE s g 0 MKSTREAM");
  const request = { commands: [commandOf(line)] };
  expect(String(plain(apply(world, request).replies))).not.toContain("ERR");
  expect(String(plain(apply(world, request, earlier).replies))).toContain(text);
});

it.each([
  ["BITOP DIFF t a b", "syntax error"],
  ["BITOP ONE t a", "syntax error"],
  ["ZUNIONSTORE t 1 z AGGREGATE COUNT", "syntax error"],
  ["EVAL return(redis.call('INCREX','n')) 0", "Unknown Redis command"],
])("%s fails as before at level 24", (line, text) => {
  const world = new CommandWorld();
  const request = { commands: [commandOf(line)] };
  expect(String(plain(apply(world, request).replies))).not.toContain("ERR");
  expect(String(plain(apply(world, request, 24).replies))).toContain(text);
});

const ofLevel31 = [
  ["XREAD MAXCOUNT 1 STREAMS s 0", "syntax error"],
  ["XREADGROUP GROUP g c MAXSIZE 1 STREAMS s >", "syntax error"],
  ["XREADGROUP GROUP g c CLAIM 1 MAXCOUNT 1 STREAMS s >", "syntax error"],
  ["EVAL return(redis.call('LMOVEM','a','b','LEFT','LEFT')) 0", "Unknown Redis command"],
  ["EVAL return(redis.call('BZMOVE','a','b','MIN',0)) 0", "Unknown Redis command"],
  ["EVAL return(redis.call('SUNIONCARD',1,'a')) 0", "Unknown Redis command"],
] as const;

it.each(ofLevel31)("%s fails as before at level 30", (line, text) => {
  const world = new CommandWorld();
  world.run("XGROUP CREATE s g 0 MKSTREAM");
  const request = { commands: [commandOf(line)] };
  expect(String(plain(apply(world, request).replies))).not.toContain("ERR");
  expect(String(plain(apply(world, request, 30).replies))).toContain(text);
});

it("keeps what is of level 31 out of the log while a member knows level 30 only", async () => {
  const redis = await RedisCluster.start(3, { olderMembers: 1, olderLevel: 30 });
  const newer = redis.cluster.world.members[1] as SimMember;
  const later = [
    "LMOVEM a b LEFT LEFT",
    "BLMOVEM a b LEFT LEFT 0",
    "ZMOVE a b MIN",
    "BZMOVE a b MIN 0",
    "ZMOVEMEMBER a b MEMBERS 1 m",
    "SUNIONCARD 1 a",
    "SDIFFCARD 1 a",
    "XREAD MAXCOUNT 1 STREAMS s 0",
    "XREADGROUP GROUP g c CLAIM 1 MAXSIZE 1 STREAMS s >",
  ];
  expect(await redis.run(newer, "INCR n", ...later)).toEqual([
    1,
    ...later.map(() => expect.stringContaining("all members are upgraded")),
  ]);
});

it.each(["'xgroup','destroy','s','g'", "'hexpire','h',1,'fields',1,'a'"])(
  "refuses a script's %s at the quota as before at level 25",
  (words) => {
    const world = new CommandWorld();
    world.run("XGROUP CREATE s g 0 MKSTREAM");
    const request = { commands: [commandOf(`EVAL return(redis.call(${words})) 0`)], isFull: true };
    expect(String(plain(apply(world, request, 25).replies))).toContain("OOM");
    expect(String(plain(apply(world, request).replies))).not.toContain("OOM");
  },
);

it("keeps INCREX out of the log while a member knows level 24 only", async () => {
  const redis = await RedisCluster.start(3, { olderMembers: 1, olderLevel: 24 });
  const newer = redis.cluster.world.members[1] as SimMember;
  expect(await redis.run(newer, "INCR n", "INCREX n")).toEqual([
    1,
    expect.stringContaining("all members are upgraded"),
  ]);
});

it("tells that later options need an upgrade, and calls a wrong one wrong", async () => {
  const redis = await RedisCluster.start(3, { olderMembers: 1, olderLevel: earlier });
  const newer = redis.cluster.world.members[1] as SimMember;
  const later = [
    "XADD s ACKED * a b",
    "XADD s IDMP p 1 * a b",
    "XTRIM s MAXLEN 0 DELREF",
    "XREADGROUP GROUP g c CLAIM 1 STREAMS s >",
    "BITOP DIFF t a b",
    "BITOP one t a",
    "ZUNIONSTORE t 1 z AGGREGATE COUNT",
    "ZINTERSTORE t 2 y z WEIGHTS 1 2 aggregate count",
  ];
  expect(await redis.run(newer, ...later)).toEqual(
    later.map(() => expect.stringContaining("all members are upgraded")),
  );
  const others = {
    "XADD s 1 ACKED DELREF": "1-0",
    "XTRIM s MAXLEN 0 WRONG": "ERR syntax error",
    "BITOP WRONG t a": "ERR syntax error",
    "BITOP OR DIFF ONE": 0,
    "ZUNIONSTORE t 2 AGGREGATE COUNT": 0,
    "ZDIFFSTORE t 1 z AGGREGATE COUNT": "ERR syntax error",
  };
  expect(await redis.run(newer, ...Object.keys(others))).toEqual(Object.values(others));
});

it.each(["INCREX n", "XADD s IDMP p 1 * a b"])(
  "takes %s on a member that has not applied the level yet, while another one is down",
  async (line) => {
    const redis = await RedisCluster.start(3, { olderMembers: 1, olderLevel: earlier });
    const { cluster } = redis;
    const { world } = cluster;
    const [older, other, late] = world.members as [SimMember, SimMember, SimMember];
    await redis.run(other, "SET a 1");
    // With its third start it is upgraded.
    for (let start = 2; start <= 3; start++) {
      world.kill(older, false);
      world.start(older);
      await cluster.run(5_000);
    }
    world.kill(late, false);
    await cluster.run(5_000);
    expect(await redis.run(other, line)).not.toEqual([expect.stringContaining("ERR")]);
    world.kill(other, false);
    world.start(late);
    await cluster.run(50);
    expect(late.featureLevel).toBeLessThanOrEqual(earlier);
    expect(await redis.run(late, line)).not.toEqual([expect.stringContaining("ERR")]);
  },
);

it("gives a client with CLAIM no place in a line, also where it is not its turn", () => {
  const world = new CommandWorld();
  const wait = (options: string) => {
    const commands = [commandOf(`XREADGROUP GROUP g c ${options} STREAMS s >`)];
    const waiters = [{ commandIndex: 0, member: "a.1", ticket: 0 }];
    return plain(apply(world, { commands, waiters }, earlier).replies);
  };
  world.run("XGROUP CREATE s g 0 MKSTREAM");
  wait("BLOCK 0");
  world.run("XADD s 1 a b");
  expect(wait("BLOCK 0 CLAIM 5")).toEqual([["ERR syntax error", 0]]);
});

it("keeps new commands out of the log until the last member is upgraded", async () => {
  const redis = await RedisCluster.start(3, { olderMembers: 1, olderLevel: 15 });
  const { cluster } = redis;
  const [older, newer] = cluster.world.members as [SimMember, SimMember];
  const lines = ["XDELEX s IDS 1 1", "XACKDEL s g IDS 1 1", "XNACK s g FAIL IDS 1 1", "XCFGSET s"];
  const refusals = lines.map(() => expect.stringContaining("all members are upgraded"));
  expect(await redis.run(newer, "XADD s 1 a b", ...lines)).toEqual(["1-0", ...refusals]);
  const together = redis.on(newer, (data) => data.transact(nobody, lines.map(commandOf), []));
  await expect(together).rejects.toMatchObject({ message: refusals[0] });
  // With its third start it is upgraded.
  for (let start = 2; start <= 3; start++) {
    cluster.world.kill(older, false);
    cluster.world.start(older);
    await cluster.run(5_000);
  }
  expect(cluster.leader.featureLevel).toBe(15);
  expect(await redis.run(cluster.leader, "XDELEX s IDS 1 1")).toEqual([[1]]);
});
