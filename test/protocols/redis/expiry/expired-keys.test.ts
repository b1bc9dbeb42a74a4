// Keys that expire together are hidden at once and removed bit by bit, so commands meet their
// records in between.

import { expect, it, onTestFinished, vi } from "vitest";
import { equalBytes, fromUtf8, SeededRng } from "../../../../src/base/index.ts";
import { Execution } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { fitsArity } from "../../../../src/protocols/redis/commands/spec.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { GuardedTransaction } from "../../../../src/state/apply/guarded-transaction.ts";
import { backlogOf, KeySpace } from "../../../../src/state/keyspace/index.ts";
import { deadlinesRange } from "../../../../src/state/keyspace/records.ts";
import { startTestCluster, type TestMember } from "../../../../src/testing/index.ts";
import { chosenSeed } from "../../../support/seed.ts";
import { drawSequence } from "../compare/compare.ts";
import { keyNames } from "../compare/families.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

function worldWithExpired(keys: readonly string[]): CommandWorld {
  const world = new CommandWorld();
  for (const key of keys) {
    world.run("SADD", key, "old");
    world.run("PEXPIRE", key, 5);
  }
  world.pass(100);
  return world;
}

it.each(["DBSIZE", "SCAN 0", "KEYS *", "RANDOMKEY"])("reads %s behind one of them", (line) => {
  const world = worldWithExpired(["k"]);
  const execution = new Execution(new KeySpace(world.store), world.nowMs, 1, scriptRuntime);
  const replies = ["SCARD k", line, "HLEN k", line]
    .map(commandOf)
    .map(({ name, args }) => plain(execution.run(0, name, args)));
  expect(replies).toEqual([0, world.run(line), 0, world.run(line)]);
});

it.each([
  ["SET k new", ["expired k", "set k"]],
  ["SETRANGE k 9000 new", ["expired k", "setrange k"]],
  ["RPUSH k new", ["expired k", "rpush k"]],
  ["SREM k old", ["expired k"]],
  ["RENAME other k", ["expired k", "rename_from other", "rename_to k"]],
  ["COPY other k", ["expired k", "copy_to k"]],
  ["DEL k", []],
])("tells of the expiry before the events of %s, unless the record stays", (line, events) => {
  const world = worldWithExpired(["k"]);
  world.run("SET other 1");
  world.run(line);
  expect(world.events.map(({ event, key }) => `${event} ${fromUtf8(key)}`)).toEqual(events);
});

it("tells of each one exactly once, or leaves that to its removal", () => {
  const rng = new SeededRng(chosenSeed());
  let toldCount = 0;
  for (let sequence = 0; sequence < 30; sequence++) {
    const world = worldWithExpired(keyNames);
    const told: string[] = [];
    for (const [name = "", ...args] of drawSequence(rng)) {
      const command = commands.get(name.toLowerCase());
      if (command === undefined || command.keys.length === 0 || !fitsArity(command, args)) {
        continue;
      }
      world.events = [];
      world.run(name, ...args.map((arg) => Buffer.from(arg, "latin1")));
      const expired = world.events.filter(({ eventClass }) => eventClass === "x");
      told.push(...expired.map(({ key }) => fromUtf8(key)));
    }
    const { expired: leftCount } = backlogOf(world.store, new KeySpace(world.store));
    expect([new Set(told).size, told.length + leftCount]).toEqual([told.length, keyNames.length]);
    toldCount += told.length;
  }
  expect(toldCount).toBeGreaterThan(30);
});

it("invalidates a client's cache, and counts the key, when another client removes it", async () => {
  // The member finds nothing to remove, as if other keys stood before this one.
  const { prototype } = GuardedTransaction;
  const usual = Reflect.get(prototype, "keys");
  using _ = vi.spyOn(prototype, "keys").mockImplementation(function (
    this: GuardedTransaction,
    ...query
  ) {
    return equalBytes(query[0], deadlinesRange[0]) ? [] : usual.apply(this, query);
  });
  await using cluster = await startTestCluster(1);
  const port = Number(new URL((cluster.members[0] as TestMember).clientUrl).port);
  const pushed: Value[] = [];
  const reader = await Resp3Client.connect(port, (message) => pushed.push(message));
  const writer = await Resp3Client.connect(port);
  onTestFinished(() => [reader, writer].forEach((client) => client.close()));
  await writer.send("SADD k old");
  await writer.send("PEXPIRE k 20");
  await reader.send("CLIENT TRACKING ON");
  await expect.poll(() => reader.send("SCARD k")).toBe(0);
  expect(await writer.send("SREM k old")).toBe(0);
  await reader.send("GET other");
  expect(pushed).toEqual([["invalidate", ["k"]]]);
  expect(await writer.send("INFO stats")).toContain("expired_keys:1\r\n");
});
