// Replies for clients are encoded while the collection is read. They are what a script gets.

import { expect, it } from "vitest";
import { fromUtf8 } from "../../../../src/base/index.ts";
import { Execution } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { BulkStrings } from "../../../../src/protocols/redis/resp/bulk-strings.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { ReplyWriter } from "../../../../src/protocols/redis/resp/reply-writer.ts";
import { KeySpace } from "../../../../src/state/keyspace/index.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";
import type { Command } from "../../../../src/protocols/redis/commands/command.ts";

const count = 2_000;
const names = Array.from({ length: count }, (_, at) => `${at}${"x".repeat(at % 70)}`);
names[7] = "";
names[1_000] = "y".repeat(100_000);

function worldOf(): CommandWorld {
  const world = new CommandWorld();
  world.run("RPUSH", "list", ...names);
  world.run("HSET", "hash", ...names.flatMap((name, at) => [name, `value ${at}`]));
  world.run("HPEXPIRE", "hash", 1_000, "FIELDS", 2, names[3] as string, names[4] as string);
  world.run("HPEXPIRE", "hash", 9_000, "FIELDS", 1, names[5] as string);
  world.run("HSET", "lasting", ...names.flatMap((name) => [name, "value"]));
  world.run("SADD", "set", ...names);
  const others = names.slice(0, 900).map((name, at) => (at % 3 === 0 ? `other ${at}` : name));
  world.run("SADD", "others", ...others);
  world.run("SADD", "few", "few", ...names.slice(1_500, 1_600));
  world.run("ZADD", "zset", ...names.flatMap((name, at) => [at / 4 - 100, name]));
  names.slice(0, 20).forEach((name, at) => world.run("XADD", "stream", at + 1, name, at));
  world.pass(2_000);
  return world;
}

const lines = [
  "LRANGE list 0 -1",
  "LRANGE list 3 -600",
  "LRANGE list 1990 4000",
  "HGETALL hash",
  "HKEYS hash",
  "HKEYS lasting",
  "HVALS hash",
  "SMEMBERS set",
  "SUNION set",
  "SUNION few set none others",
  "SDIFF set",
  "SDIFF set others none few",
  "ZRANGE zset 0 -1",
  "ZRANGE zset 10 -5 REV WITHSCORES",
  "ZRANGEBYSCORE zset -50 (200 LIMIT 3 700",
  "ZREVRANGEBYSCORE zset 200 -50 WITHSCORES LIMIT 3 700",
  "ZRANGEBYSCORE zset 5 6",
  "ZUNION 2 zset set WITHSCORES",
  "XRANGE stream - +",
  "KEYS *",
];

function encoded(reply: Reply, version: 2 | 3): string {
  const writer = new ReplyWriter();
  writer.version = version;
  writer.write(reply);
  return fromUtf8(writer.take());
}

it.each(lines)("%s", (line) => {
  const world = worldOf();
  const reply = world.reply(line);
  const execution = new Execution(new KeySpace(world.store), world.nowMs, 1, scriptRuntime);
  const { name, args } = commandOf(line);
  const listed = execution.runInScript(0, execution.commandOf(name) as Command, args);
  expect(listed).not.toBeInstanceOf(BulkStrings);
  expect(reply).toBeInstanceOf(BulkStrings);
  expect(plain(reply)).toEqual(plain(listed));
  for (const version of [2, 3] as const) {
    expect(encoded(reply, version) === encoded(listed, version)).toBe(true);
  }
});
