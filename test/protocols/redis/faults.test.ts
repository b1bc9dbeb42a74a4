// A bug in a command's implementation, on a cluster.

import { afterEach, expect, it, vi } from "vitest";
import { nobody, system, utf8 } from "../../../src/base/index.ts";
import { type Command, defineCommand } from "../../../src/protocols/redis/commands/command.ts";
import { commands, loggedCommands } from "../../../src/protocols/redis/commands/index.ts";
import type { Message } from "../../../src/protocols/redis/executor/contract.ts";
import { KeyEntry } from "../../../src/state/keyspace/key-entry.ts";
import { AlarmRequest, AlarmRequestAlarmAction, AlarmType } from "../../../src/wire/index.ts";
import type { SimMember } from "../../sim/member.ts";
import { commandOf, RedisCluster } from "./support/redis-cluster.ts";

/** Writes, tells of it, and fails by an error that nobody expected. */
const faulty = defineCommand("string", {
  name: "faulty",
  arity: 2,

  flags: ["write"],

  execute: ({ database, notify }, [key]) => {
    database.setString(key as Uint8Array, key as Uint8Array);
    notify("$", "set", key as Uint8Array);
    return (undefined as unknown as { readonly reply: string }).reply;
  },
});
const tables = [commands, loggedCommands] as Map<string, Command>[];

afterEach(() => {
  tables.forEach((table) => table.delete(faulty.name));
});

/** Everything in the data store, and when each record was written. */
async function recordsOf(redis: RedisCluster, member: SimMember): Promise<string[]> {
  return redis.on(member, () =>
    (member.node as NonNullable<SimMember["node"]>).dataReads.read(system, [], true, (data) =>
      data
        .rows(Uint8Array.of(0), Uint8Array.of(255), 1000, false)
        .map(
          ({ key, value }) =>
            `${Buffer.from(key).toString("hex")} ${Buffer.from(value).toString("hex")} ` +
            `${data.revisionOf(key)}`,
        ),
    ),
  );
}

it("goes on after a faulty command, with the same state on all members, also when they replay it", async () => {
  tables.forEach((table) => table.set(faulty.name, faulty));
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower } = cluster;
  const heard: string[] = [];
  await redis.on(follower, (data) => {
    data.changes.subscribe(({ events }) => heard.push(...events.map(({ event }) => event)));
  });
  const failed = "ERR internal error, and nothing was changed";
  expect(await redis.run(leader, "SET a 1", "FAULTY a", "INCR a", "FAULTY b")).toEqual([
    "OK",
    failed,
    2,
    failed,
  ]);
  expect(await redis.run(follower, "MGET a b")).toEqual([["2", null]]);
  expect(heard).toEqual(["new", "set", "incrby"]);
  const script = "redis.call('SET', 'c', 1) return redis.pcall('FAULTY', 'c')";
  const evaluated = { databaseIndex: 0, name: "eval", args: [script, "0"].map(utf8) };
  const [reply] = await redis.on(leader, (data) => data.commands.run(nobody, [evaluated]));
  expect(reply).toMatchObject({ message: failed });
  expect(await redis.run(follower, "GET c")).toEqual([null]);

  for (const member of [follower, leader]) {
    cluster.world.kill(member, false);
    await cluster.run(3000);
    cluster.world.start(member);
    await cluster.run(5000);
  }
  const [first, ...others] = await Promise.all(
    cluster.world.members.map((member) => recordsOf(redis, member)),
  );
  expect(first?.length).toBeGreaterThan(1);
  for (const records of others) {
    expect(records).toEqual(first);
  }
  const lines = cluster.lines.filter((line) => line.includes("fault in the program"));
  expect(lines.length).toBeGreaterThanOrEqual(9);
});

it("fails a transaction as a whole, with its messages, when a command is faulty", async () => {
  tables.forEach((table) => table.set(faulty.name, faulty));
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  const sent = ["SET a 1", "FAULTY b"].map(commandOf);
  const heard: Message[] = [];
  const transact = (messages: readonly Message[]) =>
    redis.on(leader, (data) => {
      data.changes.subscribe((changes) => heard.push(...changes.messages));
      return data.transactions.exec(nobody, sent, [], undefined, messages);
    });
  await expect(transact([])).rejects.toThrow(/^EXECABORT .* internal error/);
  await expect(
    transact([{ channel: utf8("news"), text: utf8("1"), isSharded: false }]),
  ).rejects.toThrow(/^EXECABORT .* internal error/);
  expect([await redis.run(leader, "EXISTS a b"), heard]).toEqual([[0], []]);
});

it("reports a gap to a change subscriber that has failed", async () => {
  const redis = await RedisCluster.start(3);
  const { leader, follower } = redis.cluster;
  const heard: string[] = [];
  await redis.on(follower, (data) => {
    data.changes.subscribe(({ events }) => {
      heard.push(...events.map(({ event }) => event));
      if (heard.length === 3) {
        throw new TypeError("x is undefined");
      }
    });
  });
  await redis.run(leader, "SET a 1", "INCR a");
  await redis.run(leader, "INCR a");
  expect(await redis.run(follower, "GET a")).toEqual(["3"]);
  expect(heard).toEqual(["new", "set", "incrby", "restore", "incrby"]);
});

it("goes on when keys that have expired cannot be removed, and removes them as soon as they can", async () => {
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader, follower } = cluster;
  await redis.run(leader, "SET gone 1 PX 1000", "SET kept 1");
  const before = await recordsOf(redis, follower);
  const removing = vi.spyOn(KeyEntry.prototype, "remove").mockImplementation(() => {
    throw new TypeError("x is undefined");
  });
  try {
    await cluster.run(5_000);
    expect(await redis.run(follower, "GET gone", "GET kept")).toEqual([null, "1"]);
    const lines = cluster.lines.filter((line) => line.includes("fault in the program"));
    // One on each member, time after time, but not all the time.
    expect(lines.length).toBeGreaterThanOrEqual(3);
    expect(removing.mock.calls.length).toBeLessThan(50);
  } finally {
    removing.mockRestore();
  }
  await cluster.run(2_000);
  expect((await recordsOf(redis, follower)).length).toBe(before.length - 2);
});

it("removes what has expired while an alarm was raised, when that is over", async () => {
  const redis = await RedisCluster.start(1);
  const { cluster } = redis;
  const { leader } = cluster;
  await redis.run(leader, "SET gone 1 PX 1000", "SET kept 1");
  const before = await recordsOf(redis, leader);
  const alarm = async (action: AlarmRequestAlarmAction): Promise<void> => {
    const request = AlarmRequest.encode({ action, memberId: 1n, alarm: AlarmType.CORRUPT });
    await redis.on(leader, () => leader.node?.propose("alarm", request, system));
  };
  await alarm(AlarmRequestAlarmAction.ACTIVATE);
  await cluster.run(5_000);
  expect((await recordsOf(redis, leader)).length).toBe(before.length);
  await alarm(AlarmRequestAlarmAction.DEACTIVATE);
  await cluster.run(3_000);
  expect((await recordsOf(redis, leader)).length).toBe(before.length - 2);
});
