// What was popped for nobody goes back with its deadline, and never into a key that was discarded
// since, through whichever member and at whichever moment.

import { describe, expect, it } from "vitest";
import { nobody, release03Level } from "../../../../src/base/index.ts";
import { BlockedClients } from "../../../../src/protocols/redis/blocking/blocked-clients.ts";
import { createExecutor } from "../../../../src/protocols/redis/index.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import { evict, KeySpace } from "../../../../src/state/keyspace/index.ts";
import { headsRange } from "../../../../src/state/keyspace/records.ts";
import type { SimMember } from "../../../sim/member.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { waitOf } from "../blocking/blocking-cluster.ts";
import { Replica } from "../replicas/replica.ts";
import { CommandWorld, type Plain } from "../support/command-world.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";

/** The member learns of what comes before its reservation from the log, of the rest it cannot. */
const moments = ["with the pop", "popreserve", "popreturn"] as const;
type ReadSnapshot = (typeof moments)[number];

interface Story {
  readonly fill: readonly string[];
  readonly pop?: string;
  /** Executed after the pop: in its entry, or by another member just before the named command. */
  readonly meanwhile?: readonly string[];
  readonly pauseMs?: number;
  readonly look: readonly string[];
}

async function play(moment: ReadSnapshot, story: Story): Promise<Plain[]> {
  const { fill, pop = "BLPOP k 0", meanwhile = ["DEL other"], pauseMs = 0, look } = story;
  const redis = await RedisCluster.start(3);
  const { cluster } = redis;
  const { leader } = cluster;
  const follower = cluster.world.members.find((each) => each !== leader) as SimMember;
  const process = follower.process as SimProcess;
  const data = createExecutor(follower.node as never, redis.rng, process.clock, scriptRuntime);
  const run = data.commands.run.bind(data.commands);
  const { promise: isOpen, resolve: open } = Promise.withResolvers<void>();
  data.commands.run = (caller, commands, ...rest) =>
    commands[0]?.name === (moment === "with the pop" ? "popreserve" : moment)
      ? isOpen.then(() => run(caller, commands, ...rest))
      : run(caller, commands, ...rest);
  const blocked = new BlockedClients(data, process.clock);
  await redis.run(leader, ...fill);
  const [client, command] = [{ caller: nobody }, commandOf(pop)];
  process.run(() => {
    void blocked.run(client, command, waitOf(command));
    blocked.lose(client);
    if (moment === "with the pop") {
      void run(nobody, meanwhile.map(commandOf));
    }
  });
  await cluster.run(200);
  if (moment !== "with the pop") {
    await redis.run(leader, ...meanwhile);
  }
  await cluster.run(pauseMs);
  process.run(open);
  await cluster.run(500);
  return redis.run(leader, ...look);
}

const last = ["RPUSH k v"];
const ofTwo = ["RPUSH k v w"];
const look = ["LRANGE k 0 -1"];

describe.each(moments)("others act: %s", (moment) => {
  it.each([
    [last, ["DEL k"], []],
    [last, ["UNLINK other k"], []],
    [last, ["FLUSHALL"], []],
    [last, ["FLUSHDB"], []],
    [last, ["SWAPDB 1 0"], []],
    [last, ["SORT none STORE k"], []],
    [last, ["SET k text", "GETDEL k"], []],
    [last, ["RPUSH t x", "RENAME t k"], ["x"]],
    [last, ["RPUSH t x", "COPY t k"], ["x"]],
    [last, ["EVAL redis.call('del',KEYS[1]) 1 k"], []],
    [ofTwo, ["DEL k", "RPUSH k x"], ["x"]],
    [ofTwo, ["RENAME k t"], []],
    [ofTwo, ["MOVE k 1"], []],
    [ofTwo, ["EXPIRE k -1"], []],
    [ofTwo, ["SWAPDB 0 1", "SWAPDB 0 1"], ["w"]],
    [last, ["LREM k 0 v"], []],
    [last, ["LTRIM k 1 0"], []],
    [ofTwo, ["LTRIM k 1 0"], []],
    // These do not discard it.
    [last, ["DEL other", "SWAPDB 1 2"], ["v"]],
    [last, ["RPUSH k x y", "LPOP k"], ["v", "y"]],
    [ofTwo, ["LPOP k"], ["v"]],
    [ofTwo, ["LMOVE k t LEFT LEFT", "DEL t"], ["v"]],
  ])("%j, the pop, %j: %j", async (fill, meanwhile, left) => {
    expect(await play(moment, { fill, meanwhile, look })).toEqual([left]);
  });

  it.each([
    [["ZPOPMIN k"], ["v"]],
    [["DEL k"], []],
    [["ZREM k v w"], []],
    [["ZREMRANGEBYRANK k 0 -1"], []],
    [["ZPOPMIN k", "ZREMRANGEBYSCORE k -inf +inf"], []],
    [["ZPOPMIN k", "ZUNIONSTORE k 1 none"], []],
  ])("a sorted set, %j: %j", async (meanwhile, left) => {
    const story = { fill: ["ZADD k 1 v 2 w"], pop: "BZPOPMIN k 0", look: ["ZRANGE k 0 -1"] };
    expect(await play(moment, { ...story, meanwhile })).toEqual([left]);
  });

  it("leaves a key of another type alone", async () => {
    const story = { fill: last, meanwhile: ["SET k text"], look: ["GET k"] };
    expect(await play(moment, story)).toEqual(["text"]);
  });

  const at = 4_000_000_000_000;
  it.each([
    [["DEL other"], ["v"], at],
    [["RPUSH k x", `PEXPIREAT k ${at + 1}`], ["v", "x"], at + 1],
    [["RPUSH k x"], ["x"], -1],
  ])("a key with a deadline, %j: %j until %d", async (meanwhile, left, deadline) => {
    const fill = [...last, `PEXPIREAT k ${at}`];
    const story = { fill, meanwhile, look: [...look, "PEXPIRETIME k"] };
    expect(await play(moment, story)).toEqual([left, deadline]);
  });

  it.each([
    [[...last, "PEXPIRE k 1000"], ["DEL other"]],
    [[...ofTwo, "PEXPIRE k 1000"], ["DEL other"]],
    [ofTwo, ["PEXPIRE k 100"]],
  ])("a key that expires: %j, the pop, %j", async (fill, meanwhile) => {
    expect(await play(moment, { fill, meanwhile, pauseMs: 2_000, look })).toEqual([[]]);
  });
});

it("is not hindered by a deletion before the pop in the same entry", async () => {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  await redis.on(leader, (data) => {
    const blocked = new BlockedClients(data, (leader.process as SimProcess).clock);
    const [client, command] = [{ caller: nobody }, commandOf("BLPOP k 0")];
    void data.commands.run(nobody, ["DEL k", "FLUSHALL", "RPUSH k v"].map(commandOf));
    const taken = blocked.run(client, command, waitOf(command));
    blocked.lose(client);
    return taken.then(() => 1);
  });
  await redis.cluster.run(500);
  expect(await redis.run(leader, ...look)).toEqual([["v"]]);
});

it("ends a reservation when its key is evicted", () => {
  const world = new CommandWorld();
  world.run("RPUSH k w");
  const id = world.run("POPRESERVE k") as number;
  world.store.transact((data) => {
    const heads = data.keys(...headsRange, 10, false);
    evict(data, data, new KeySpace(data, data), heads, world.store.revision);
  });
  expect([world.run(`POPRETURN k ${id} 0 lpush v`), world.run("EXISTS k")]).toEqual([null, 0]);
});

it("costs a deletion nothing once a reservation is released", () => {
  const replica = new Replica();
  const apply = (line: string) => replica.apply(line.split(" "));
  replica.level = release03Level - 1;
  const before = apply("DEL k");
  replica.level = release03Level;
  apply(`POPRELEASE k ${Number.parseInt(apply("POPRESERVE k").reply.slice(1), 10)}`);
  expect(apply("DEL k")).toEqual(before);
});
