// Commands with more arguments than a function of JavaScript can take. A stack overflow stops the
// member, and in a command of the log all of them.

import { expect, it } from "vitest";
import { nobody, utf8 } from "../../../../src/base/index.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

const count = 150_000;

/** Words in brackets are repeated; `#` is how often. */
const lines = [
  ...["MGET [k]", "EXISTS [k]", "TOUCH [k]", "DEL [k]", "MSET [k v]", "MSETNX [k v]"],
  ...["BITOP OR d [k]", "BITFIELD k [GET u8 0]", "PFADD p [a]", "SORT l [GET k] STORE d"],
  ...["RPUSH l [a]", "LMPOP # [l] LEFT", "BLPOP [n] 1", "HSET h [a 1]", "HMGET h [a]"],
  ...["HDEL h [a]", "HEXPIRE h 9 FIELDS # [a]", "HGETDEL h FIELDS # [a]", "SADD s [a]"],
  ...["SREM s [a]", "SMISMEMBER s [a]", "SUNION [s]", "SINTER [s]", "SDIFF [s]"],
  ...["SUNIONSTORE d [s]", "SINTERSTORE d [s]", "SDIFFSTORE d [s]", "SINTERCARD # [s]"],
  ...["SUNIONCARD # [s]", "SDIFFCARD # [s]", "ZMOVEMEMBER z d MEMBERS # [a]"],
  ...["ZADD z [1 a]", "ZREM z [a]", "ZMSCORE z [a]", "ZMPOP # [z] MIN", "ZUNION # [z]"],
  ...["ZINTER # [z]", "ZDIFF # [z]", "ZUNIONSTORE d # [z]", "ZINTERSTORE d # [z]"],
  ...["ZDIFFSTORE d # [z]", "ZINTERCARD # [z]", "GEOPOS z [a]", "XADD x * [a 1]", "XDEL x [1-1]"],
  ...["XACK x g [1-1]", "XCLAIM x g c 0 [1-1]", "EVAL return(1) # [k]"],
  ...["GEOSEARCHSTORE d z FROMMEMBER a [BYBOX 1 1 km]", "GEORADIUS z 0 0 1 km [ASC] STORE d"],
];

it.each(lines)("executes %s", (line) => {
  const world = new CommandWorld();
  for (const before of ["SET k v", "RPUSH l 1", "HSET h a 1", "SADD s a", "ZADD z 1 a"]) {
    world.run(before);
  }
  world.run("XGROUP CREATE x g 0 MKSTREAM");
  const [first = "", repeated = "", last = ""] = line.replace("#", String(count)).split(/[[\]]/);
  const wordsOf = (text: string): Uint8Array[] => text.split(" ").filter(Boolean).map(utf8);
  const [args, middle] = [wordsOf(first).slice(1), wordsOf(repeated)];
  for (let at = 0; at < count; at++) {
    args.push(...middle);
  }
  args.push(...wordsOf(last));
  const { name } = commandOf(first);
  expect(commands.has(name)).toBe(true);
  expect(String(plain(world.execute(0, name, args))).slice(0, 100)).not.toMatch(/^(ERR|WRONG)/);
});

it("takes a transaction of very many commands while there is no space", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  await redis.on(leader, () => leader.node?.dataQuota.changeSettings(nobody, { maxBytes: 1 }));
  const queued = [...new Array(count).fill(commandOf("GET k")), commandOf("SET k v")];
  await expect(
    redis.on(leader, (data) => data.transactions.exec(nobody, queued, [])),
  ).rejects.toThrow(/OOM/);
});

it("lets a client leave the wait queues of very many keys", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const place = { databaseIndex: 0, key: utf8("k"), purpose: "list", ticket: 1 };
  await redis.on(leader, (data) => data.waitQueues.leave(new Array(count).fill(place)));
  expect(await redis.run(leader, "INCR n")).toEqual([1]);
});
