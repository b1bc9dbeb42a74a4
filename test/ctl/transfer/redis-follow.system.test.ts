// import --redis --follow from a redis-server, into one member.

import { once } from "node:events";
import { describe, expect, it, onTestFinished } from "vitest";
import { SeededRng } from "../../../src/base/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { drawSequence } from "../../protocols/redis/compare/compare.ts";
import { isRedisInstalled } from "../../protocols/redis/compare/redis-server.ts";
import { CuttingProxy } from "../../support/cutting-proxy.ts";
import { freePorts } from "../../support/ports.ts";
import { chosenSeed } from "../../support/seed.ts";
import { clientOf, Migration, runLines, startRedis } from "./following.ts";

async function openTarget() {
  const node = await startNode({ memory: true });
  onTestFinished(() => node.close());
  const { host, port } = new URL(node.clientUrl);
  return { endpoint: host, target: clientOf(Number(port)) };
}

/** The follower reaches both sides through a proxy. */
async function open(flags = "", path = "") {
  const server = await startRedis(...flags.split(" ").filter((flag) => flag !== ""));
  const { endpoint, target } = await openTarget();
  const toSource = await CuttingProxy.to(`127.0.0.1:${server.port}`);
  const toTarget = await CuttingProxy.to(endpoint);
  onTestFinished(async () => {
    await Promise.all([toSource.close(), toTarget.close(), server[Symbol.asyncDispose]()]);
  });
  const migration = new Migration(toSource.endpoint + path, [toTarget.endpoint]);
  return { server, source: clientOf(server.port), target, toSource, toTarget, migration };
}

describe.skipIf(!isRedisInstalled())("import --redis --follow", () => {
  it.each(["yes", "no"])(
    "carries random commands over; diskless: %s",
    async (isDiskless) => {
      const { server, source, migration } = await open(`--repl-diskless-sync ${isDiskless}`);
      // A master passes some changes of consumer groups to no replica.
      await using replica = await startRedis("--replicaof", "127.0.0.1", String(server.port));
      const rng = new SeededRng(chosenSeed());
      await source.rpush("long", ...Array.from({ length: 50_000 }, (_, at) => at));
      await source.function("LOAD", "#!lua name=a\nredis.register_function('a',function()end)");
      let running = migration.start();
      for (let round = 0; round < 20; round++) {
        for (let index = 1; index < 16; index++) {
          // The stored distances differ in their last digits, and so do ties among them.
          const lines = drawSequence(rng).filter(([name = ""]) => !/^(?:GEO|FLUSHALL)/.test(name));
          const together = rng.below(2) === 0 ? lines : [["MULTI"], ...lines, ["EXEC"]];
          await server.run([["SELECT", String(index)], ...together]);
        }
        if (round % 5 === 4) {
          await expect.poll(() => running.out + running.err).toContain("following the writes");
          await source.incr("rounds");
          expect(await source.wait(2, 20_000)).toBe(2);
          await migration.finish(running, `127.0.0.1:${replica.port}`);
          running = migration.start();
        }
      }
      await expect.poll(() => running.out).toContain("from where they were left");
    },
    120_000,
  );

  it("applies each transaction whole and once, through broken links and its own death", async () => {
    const { source, target, toSource, toTarget, migration } = await open();
    let running = await migration.follow();
    const work = new AbortController();
    const halves = new Set<number>();
    const writing = (async () => {
      while (!work.signal.aborted) {
        await source.multi().incr("a").rpush("log", "x").incr("b").exec();
        const [a, b] = await target.mget("a", "b");
        halves.add(Number(a) - Number(b));
      }
    })();
    const advances = async (): Promise<void> => {
      const goal = Number(await source.get("a")) + 20;
      await expect.poll(async () => Number(await target.get("a"))).toBeGreaterThan(goal);
    };
    for (const proxy of [toSource, toTarget, toTarget, toTarget]) {
      await advances();
      const told = running.err;
      proxy.cut();
      await expect.poll(() => running.err).not.toBe(told);
      proxy.heal();
    }
    await advances();
    running.kill("SIGKILL");
    await expect(target.set("a", "0")).rejects.toThrow(/^READONLY/);
    running = await migration.follow();
    await advances();
    work.abort();
    await writing;
    expect((await migration.finish(running)).out).not.toContain("copied");
    expect(halves).toEqual(new Set([0]));
    expect(await source.info("stats")).toContain("sync_full:1\r");
  }, 60_000);

  it("keeps what expires while it is behind, if the source has renewed it", async () => {
    const { source, target, migration } = await open();
    const killed = await migration.follow();
    await runLines(source, "SET session a PX 3000", "SET counter 1 PX 3000", "SET over a PX 3000");
    expect(await source.wait(1, 20_000)).toBe(1);
    killed.kill("SIGKILL");
    await killed.end();
    await runLines(source, "PEXPIRE session 600000", "INCR counter", "PERSIST counter");
    await runLines(source, "SET brief a PX 200", "APPEND brief b", "PERSIST brief");
    await expect.poll(() => target.exists("session", "counter", "over")).toBe(0);
    // A script reads in the log, where expired keys are removed when they are met.
    expect(await target.eval("return redis.call('get', 'session')", 0)).toBeNull();
    await migration.finish(await migration.follow());
    expect(await target.mget("session", "counter", "over", "brief")).toEqual([
      "a",
      "2",
      null,
      "ab",
    ]);
  });

  it("copies anew when the backlog is overrun, and refuses a source that has lost its data", async () => {
    const { source, target, migration } = await open("--repl-backlog-size 16kb");
    await runLines(source, "SET gone a", "SET kept a");
    await migration.finish(await migration.follow());
    await source.del("gone");
    for (let count = 0; count < 100; count++) {
      await source.set("large", "x".repeat(10_000));
    }
    expect((await migration.finish(await migration.follow())).err).toContain("repl-backlog-size");
    await runLines(source, "REPLICAOF 127.0.0.1 1", "REPLICAOF NO ONE", "FLUSHALL");
    await runLines(source, "REPLICAOF 127.0.0.1 1", "REPLICAOF NO ONE", "SET other a");
    expect(await migration.start().end()).toMatchObject({
      exit: 1,
      err: expect.stringMatching(/has another history.*\nHint: .*--prune/),
    });
    expect(await target.get("kept")).toBe("a");
    await migration.finish(await migration.follow("--prune"));
  });

  it("never overwrites what clients of the cluster have written", async () => {
    const { source, target, migration } = await open();
    await source.set("a", "source");
    await migration.finish(await migration.follow());
    await target.set("a", "own");
    const refused = { exit: 1, err: expect.stringContaining("its own clients have written") };
    expect(await migration.start().end()).toMatchObject(refused);
    const running = await migration.follow("--prune");
    await expect(target.eval("redis.call('del', 'a')", 0)).rejects.toThrow(/READONLY/);
    await runLines(target, "REPLICAOF NO ONE", "SET a own");
    await source.set("a", "late");
    expect(await running.end()).toMatchObject({ exit: 1, err: expect.stringContaining("NO ONE") });
    expect(await target.get("a")).toBe("own");
  });

  it("takes a compressed string, a run of heavy writes, and a long transaction", async () => {
    const { source, target, migration } = await open();
    await source.setrange("sparse", 300_000_000, "a");
    await source.setrange("text", 0, "a".repeat(20_000_000));
    const first = await migration.follow();
    expect(await target.getrange("sparse", -1, -1)).toBe("a");
    await source.del("sparse");
    await migration.finish(first);
    for (let count = 0; count < 12; count++) {
      await runLines(source, "BITOP NOT text text", "INCR count");
    }
    await source.eval("for i = 1, 150000 do redis.call('rpush', 'list', i) end", 0);
    await migration.finish(await migration.follow());
  }, 120_000);

  it("keeps the cluster's own libraries, and its copy if the source has other slots", async () => {
    const { endpoint, target } = await openTarget();
    await using server = await startRedis();
    await clientOf(server.port).set("a", "1");
    const migration = new Migration(`127.0.0.1:${server.port}`, [endpoint]);
    await target.function("LOAD", "#!lua name=own\nredis.register_function('own',function()end)");
    const refused = migration.start();
    await expect.poll(() => refused.out + refused.err).toContain("its own clients have written");
    await target.function("DELETE", "own");
    await migration.finish(await migration.follow());

    const [busPort] = await freePorts(1);
    await using empty = await startRedis(
      "--cluster-enabled",
      "yes",
      "--cluster-port",
      `${busPort}`,
    );
    await runLines(clientOf(empty.port), "CLUSTER ADDSLOTSRANGE 0 16383");
    const other = new Migration(`127.0.0.1:${empty.port}`, [endpoint]).start();
    await expect.poll(() => other.out + other.err).toMatch(/other slots.*\nHint: .*--prune/);
    expect(await target.get("a")).toBe("1");
  });

  it("needs no more permissions than the manual names", async () => {
    const { server, source } = await open();
    const { endpoint } = await openTarget();
    await runLines(source, "ACL SETUSER mover on >secret +psync +replconf +info +time", "SET a 1");
    const migration = new Migration(`mover:secret@127.0.0.1:${server.port}`, [endpoint]);
    await migration.finish(await migration.follow(), `127.0.0.1:${server.port}`);
    await runLines(source, "ACL SETUSER mover -psync");
    expect((await migration.start().end()).err).toMatch(/NOPERM.*\nHint: the user needs \+psync/);
  });

  it("passes messages on to the subscribers of the cluster", async () => {
    const { source, target, migration } = await open();
    await migration.follow();
    await target.subscribe("news");
    const message = once(target, "message");
    await source.publish("news", "moved");
    expect(await message).toEqual(["news", "moved"]);
  });

  it("follows one database beside others that are in use", async () => {
    const { source, target, migration } = await open("", "/3");
    await target.set("own", "1");
    const running = await migration.follow();
    await runLines(source, "SET other a", "SELECT 3", "SET gone a", "FLUSHALL", "SET a b");
    await target.incr("own");
    await expect(target.flushall()).rejects.toThrow(/^READONLY/);
    await migration.finish(running);
    expect([await target.keys("*"), await target.get("own")]).toEqual([["own"], "2"]);
    await source.move("a", 4);
    expect((await migration.start().end()).err).toContain("MOVE between database 3 and another");
  });

  it("stops at what it cannot carry over, with nothing of its transaction", async () => {
    const { source, target, migration } = await open("--databases 20");
    const running = await migration.follow();
    await runLines(source, "SET a 1", "WAIT 1 0", "MULTI", "INCR a", "PFADD h a");
    await runLines(source, "PFDEBUG TODENSE h", "EXEC");
    expect(await running.end()).toMatchObject({
      exit: 1,
      err: expect.stringContaining('cannot be carried over: the command "PFDEBUG" is not known'),
    });
    expect(await target.get("a")).toBe("1");
    await runLines(source, "SELECT 17", "SET far a");
    expect((await migration.start().end()).err).toContain("key far of database 17: there are 16");
    await source.flushdb();
    await migration.finish(await migration.follow());
  });

  it("takes every shard of a Redis Cluster, and stops when slots move", async () => {
    const busPorts = await freePorts(2);
    const start = (at: number) =>
      startRedis("--cluster-enabled", "yes", "--cluster-port", String(busPorts[at]));
    await using low = await start(0);
    await using high = await start(1);
    const [first, second] = [clientOf(low.port), clientOf(high.port)];
    await runLines(first, "CLUSTER ADDSLOTSRANGE 0 8191", "CLUSTER SET-CONFIG-EPOCH 1");
    await runLines(second, "CLUSTER ADDSLOTSRANGE 8192 16383", "CLUSTER SET-CONFIG-EPOCH 2");
    await runLines(first, `CLUSTER MEET 127.0.0.1 ${high.port} ${busPorts[1]}`);
    for (const node of [first, second]) {
      await expect.poll(() => node.cluster("INFO")).toContain("cluster_state:ok");
    }
    // They are in the slots 3300 and 15495.
    await Promise.all([first.incr("b"), second.incr("a")]);
    const { endpoint, target } = await openTarget();
    const migration = new Migration(`127.0.0.1:${low.port}`, [endpoint]);
    const running = await migration.follow();
    await Promise.all([first.incr("b"), second.incr("a")]);
    await migration.finish(running);
    expect(await target.mget("a", "b")).toEqual(["2", "2"]);
    await first.flushall();
    const again = migration.start();
    await expect.poll(() => again.out).toContain("1 keys copied");
    await runLines(first, `CLUSTER SETSLOT 15495 IMPORTING ${await second.cluster("MYID")}`);
    await runLines(second, `MIGRATE 127.0.0.1 ${low.port} a 0 10000`);
    expect((await again.end()).err).toContain("slots move between the shards");
  }, 60_000);
});
