// Keys, fields and members lie in the index of the store, which has a limit on their length.

import { expect, it } from "vitest";
import { storedKeyBytesMax, utf8 } from "../../../../src/base/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, type Plain, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";

/** A word of so many bytes stands for "#". Another client's command shares the entry. */
function run(world: CommandWorld, line: string, lengthBytes: number): Plain {
  const [name = "", ...words] = line.split(" ");
  const args = words.map((word) => (word === "#" ? new Uint8Array(lengthBytes) : utf8(word)));
  const commands = [{ databaseIndex: 0, name, args }, commandOf("SET other 1")];
  const { replies, next } = apply(world, { commands, isPipeline: true });
  expect(next === 1 || replies[1] === "OK").toBe(true);
  return plain(replies[0] ?? null);
}

it.each([
  ["set # v ex 100", "exists #"],
  ["rpush # v", "llen #"],
  ["rename other #", "exists #"],
  ["hset h # v", "hexists h #"],
  ["sadd s #", "sismember s #"],
  ["zadd z 1 #", "zrem z #"],
  ["xgroup create x # 0 mkstream", "xgroup destroy x #"],
])("refuses a name that is too long, and keeps one just below: %s", (write, question) => {
  const world = new CommandWorld();
  world.run("SET other 1");
  expect(run(world, write, 17_000_000)).toBe(tooLarge.message);
  expect(world.run("KEYS *")).toEqual(["other"]);
  run(world, write, storedKeyBytesMax - 32);
  expect(run(world, question, storedKeyBytesMax - 32)).toBe(1);
});

it("refuses it also where WATCH has looked for it", () => {
  const key = new Uint8Array(17_000_000);
  const { replies } = apply(new CommandWorld(), {
    watched: [{ databaseIndex: 0, key, revision: 0, missingUntil: 1, spaceMark: 0 }],
    commands: [{ databaseIndex: 0, name: "incr", args: [key] }],
  });
  expect(replies).toEqual([tooLarge]);
});

it.each([
  ["set # v", "redis.call('del','other')redis.call('randomkey')"],
  ["sadd s #", "redis.call('sadd','s',1)redis.call('srem','s',1)"],
])("counts a long name that is read on the way: %s", (write, calls) => {
  const world = new CommandWorld();
  run(world, write, 1_000_000);
  expect(run(world, `eval for\ti=1,600\tdo\t${calls}end 0`, 0)).toBe(tooLarge.message);
});
