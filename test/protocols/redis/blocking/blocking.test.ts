// Clients that wait for elements: on several members in simulated time, and through a socket.

import { expect, it, onTestFinished, vi } from "vitest";
import { nobody, QuorateError } from "../../../../src/base/index.ts";
import type { NodeHandle } from "../../../../src/node/handle.ts";
import { LocalQueue } from "../../../../src/protocols/redis/blocking/local-queues.ts";
import { wrongType } from "../../../../src/protocols/redis/commands/execution/execution.ts";
import { commands } from "../../../../src/protocols/redis/commands/index.ts";
import { tooLarge } from "../../../../src/protocols/redis/commands/limits.ts";
import { BlockingAttempts } from "../../../../src/protocols/redis/commands/blocking/attempts.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import type { SimMember } from "../../../sim/member.ts";
import type { SimProcess } from "../../../sim/process.ts";
import { type Plain, plain } from "../support/command-world.ts";
import { FrontEndWorld, talk } from "../support/front-end-world.ts";
import { commandOf } from "../support/redis-cluster.ts";
import { startThree, BlockingCluster, waitOf } from "./blocking-cluster.ts";

it("gives each element to one client, in the order in which they came", async () => {
  const world = await BlockingCluster.start(1);
  const { leader } = world.redis.cluster;
  await world.wait(leader, "a", "BLPOP k l 0");
  await world.wait(leader, "b", "BRPOP k 0");
  await world.wait(leader, "c", "BLPOP k 0");
  await world.wait(leader, "z", "BZPOPMIN k 0");
  expect(world.blockedOn(leader).count).toBe(4);
  await world.run(leader, "RPUSH k 1 2");
  expect(world.served).toEqual(['a ["k","1"]', 'b ["k","2"]']);
  // Of another type, and gone before anybody could take it.
  await world.run(leader, "SET k x", "DEL k", "SET k x");
  await world.run(leader, "DEL k", "LPUSH k 3", "DEL k", "ZADD k 1 m");
  expect(world.served.splice(0)).toHaveLength(3);
  await world.run(leader, "RPUSH l 4 5", "RENAME l k");
  expect(world.served.splice(0)).toEqual(['c ["k","4"]']);
  expect(await world.run(leader, "LRANGE k 0 -1")).toEqual([["5"]]);
  expect(world.blockedOn(leader).count).toBe(0);
  await world.run(leader, "RPUSH other 6", "MOVE other 1");
  await world.wait(leader, "d", "BLPOP other 0");
  expect(world.served).toEqual([]);
  await world.run(leader, "SWAPDB 0 1");
  expect(world.served).toEqual(['d ["other","6"]']);
});

it("serves the clients of all members in the order in which they came", async () => {
  const { world, cluster, leader, first, second } = await startThree();
  await world.wait(second, "a", "BLPOP k 0");
  await world.wait(first, "b", "BLMOVE k done LEFT RIGHT 60");
  await world.wait(leader, "c", "BLPOP l k 0.6");
  await world.wait(second, "d", "BLMPOP 0 2 l k LEFT");
  await world.wait(first, "e", "BRPOP k 0");
  await world.wait(leader, "z", "BZPOPMIN k 0");
  await world.run(leader, "RPUSH k 1 2");
  expect(world.served.splice(0)).toEqual(['a ["k","1"]', 'b "2"']);
  await cluster.run(500);
  // Its time is over, and nobody waits for it.
  expect(world.served.splice(0)).toEqual(["c null"]);
  await world.run(first, "RPUSH l 3");
  expect(world.served.splice(0)).toEqual(['d ["l",["3"]]']);
  await world.run(second, "RPUSH k 4");
  expect(world.served.splice(0)).toEqual(['e ["k","4"]']);
  await world.run(second, "ZADD k 1 m");
  expect(world.served).toEqual(['z ["k","m",1]']);
});

it("hands over in the entry that pushes the element, to clients of the same member", async () => {
  const world = await BlockingCluster.start(1);
  const { leader } = world.redis.cluster;
  await world.wait(leader, "a", "BLMOVE k l LEFT RIGHT 0");
  await world.wait(leader, "b", "BLMOVE l m LEFT RIGHT 0");
  await world.wait(leader, "c", "BLPOP k 0");
  await world.wait(leader, "d", "BLPOP k 0");
  await world.wait(leader, "z", "BZPOPMIN k 0");
  expect(await world.push(leader, "RPUSH k 1 2", "ZADD other 1 x")).toBe(1);
  expect(world.served.splice(0).sort()).toEqual(['a "1"', 'b "1"', 'c ["k","2"]']);
  expect(await world.run(leader, "LRANGE m 0 -1", "EXISTS k l")).toEqual([["1"], 0]);
  // What brings nothing after all leaves them waiting.
  await world.run(leader, "SET k x");
  await world.push(leader, "RPUSH k 3");
  await world.run(leader, "DEL k");
  expect(await world.push(leader, "ZADD k 1 m")).toBe(1);
  expect(world.served).toEqual(['z ["k","m",1]']);
  expect(await world.push(leader, "RPUSH k 4")).toBe(1);
  expect(world.served.slice(1)).toEqual(['d ["k","4"]']);
});

it("keeps the order when the leader changes", async () => {
  const { world, cluster, leader, first, second } = await startThree();
  await world.wait(first, "a", "BLPOP k 0");
  await world.wait(second, "b", "BLPOP k 0");
  await world.wait(first, "c", "BLPOP k 0");
  cluster.world.kill(leader, false);
  await cluster.run(10_000);
  expect(world.served).toEqual([]);
  await world.run(cluster.leader, "RPUSH k 1");
  await world.run(cluster.leader, "RPUSH k 2", "RPUSH k 3");
  expect(world.served).toEqual(['a ["k","1"]', 'b ["k","2"]', 'c ["k","3"]']);
});

it("skips the clients of a member that is gone, and lets a slow one keep their positions", async () => {
  const { world, cluster, leader, first, second } = await startThree();
  for (const name of ["a", "b", "c"]) {
    await world.wait(first, name, "BLPOP k 0");
  }
  await world.wait(second, "d", "BLPOP k 0");
  await world.wait(second, "e", "BLPOP k 0");
  processOf(first).pause();
  await world.run(leader, "RPUSH k 1");
  await cluster.run(700);
  expect(world.served).toEqual([]);
  await cluster.run(500);
  expect(world.served.splice(0)).toEqual(['d ["k","1"]']);
  processOf(first).resume();
  await cluster.run(1_000);
  await world.run(leader, "RPUSH k 2");
  expect(world.served.splice(0)).toEqual(['a ["k","2"]']);
  cluster.world.kill(first, false);
  await world.run(leader, "RPUSH k 3");
  await cluster.run(1_500);
  expect(world.served.splice(0)).toEqual(['e ["k","3"]']);
  // Once is enough.
  await world.wait(second, "f", "BLPOP k 0");
  await world.run(leader, "RPUSH k 4");
  expect(world.served).toEqual(['f ["k","4"]']);
});

it("gives new entries of a stream to every reader, and to one of a group", async () => {
  const world = await BlockingCluster.start(2);
  const { leader, follower } = world.redis.cluster;
  await world.run(leader, "XADD s 1 f old", "XGROUP CREATE s g $");
  await world.wait(leader, "a", "XREAD BLOCK 0 STREAMS s none $ $");
  await world.wait(leader, "b", "XREAD BLOCK 0 STREAMS s 1");
  await world.wait(leader, "c", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
  await world.wait(leader, "d", "XREADGROUP GROUP g d BLOCK 0 STREAMS s >");
  expect(world.served).toEqual([]);
  await world.run(leader, "XADD s 2 f new");
  const entries = '["s",[["2-0",["f","new"]]]]';
  expect(world.served.splice(0).sort()).toEqual([`a ${entries}`, `b ${entries}`, `c ${entries}`]);
  await world.run(leader, "DEL s");
  expect(world.served.splice(0)).toEqual([expect.stringContaining('d "NOGROUP No such key')]);
  // The time is over before it is known what "$" means. The next wait is not touched by that.
  await world.wait(follower, "e", "XREAD BLOCK 1 STREAMS s $", "BLPOP k 0");
  await world.run(leader, "RPUSH k 1");
  expect(world.served).toEqual(["e null", 'e ["k","1"]']);
});

it.each(["BLPOP k 0", "XREAD BLOCK 0 STREAMS k $"])(
  "unblocks %s before it is known that there is nothing",
  async (line) => {
    const world = await BlockingCluster.start(2);
    const { follower } = world.redis.cluster;
    const [blocked, client, command] = [
      world.blockedOn(follower),
      { caller: nobody },
      commandOf(line),
    ];
    const outcomes = await world.redis.on(follower, () =>
      Promise.all([
        blocked.run(client, command, waitOf(command)),
        blocked.unblock(client, "ended"),
      ]),
    );
    expect(outcomes).toEqual(["ended", true]);
  },
);

it("answers each mention of a stream that a waiting reader names twice", async () => {
  const world = await BlockingCluster.start(1);
  const { leader } = world.redis.cluster;
  await world.run(leader, "XADD s 1 f old");
  await world.wait(leader, "a", "XREAD BLOCK 0 STREAMS s s 0 1");
  await world.wait(leader, "b", "XREAD BLOCK 0 STREAMS s none s $ 0 1");
  await world.run(leader, "XADD s 2 f new");
  const added = '"s",[["2-0",["f","new"]]]';
  expect(world.served).toEqual(['a ["s",[["1-0",["f","old"]]]]', `b [${added},${added}]`]);
});

it("serves the next client after its member was cut off during the attempt of the first", async () => {
  const { world, cluster, leader, first } = await startThree();
  await world.wait(first, "a", "BLPOP k 0");
  await world.wait(first, "b", "BLPOP k 0");
  const stop = first.node?.dataChanges.subscribe(({ kind }) =>
    cluster.setCut(first, kind === "operation"),
  );
  await world.run(leader, "RPUSH k 1");
  await cluster.run(30_000);
  stop?.();
  cluster.setCut(first, false);
  await cluster.run(10_000);
  expect(world.served).toEqual([expect.stringMatching(/^a "ERR/), 'b ["k","1"]']);
});

it("waits on a connection as Redis does", async () => {
  const world = await FrontEndWorld.open();
  onTestFinished(() => world[Symbol.asyncDispose]());
  const other = world.connect();
  const clients = async (count: number): Promise<void> => {
    const expected = `blocked_clients:${count}`;
    for (let line = ""; line !== expected;) {
      other.send("INFO clients\r\n");
      for (line = await other.line(); !line.startsWith("blocked");) {
        line = await other.line();
      }
      for (let rest = line; rest !== "";) {
        rest = await other.line();
      }
    }
  };
  // What follows in a pipeline waits too, also when its turn took long.
  const { data } = world;
  const subscribe = data.subscribe.bind(data);
  data.subscribe = (listener) => {
    for (const untilMs = performance.now() + 15; performance.now() < untilMs;) {
      // Keeps the event loop busy.
    }
    return subscribe(listener);
  };
  await talk(world.connect(), [
    ["BLPOP k x", "-ERR timeout is not a float or out of range;"],
    ["BLPOP k -1", "-ERR timeout is negative;"],
    ["BLPOP k 0.01;PING", "*-1;+PONG;"],
    ["MULTI;BLPOP k 0;BLMOVE k l LEFT LEFT 0;EXEC", "+OK;+QUEUED;+QUEUED;*2;*-1;$-1;"],
    ["SET s 1;BLPOP k s 0;BLMPOP 0 1 k UP", `+OK;-${wrongType.message};-ERR syntax error;`],
    [
      `XREADGROUP GROUP ${"g".repeat(9_000)} c BLOCK 1 STREAMS${" k".repeat(900)}${" >".repeat(900)}`,
      `-${tooLarge.message};`,
    ],
  ]);
  const waiting = world.connect().send("CLIENT ID\r\n");
  const id = (await waiting.line()).slice(1);
  waiting.send("BLPOP k 0\r\nPING\r\n");
  await clients(1);
  await talk(other, [[`CLIENT UNBLOCK ${id} ERROR;CLIENT UNBLOCK ${id}`, ":1;:0;"]]);
  expect(await waiting.line()).toBe("-UNBLOCKED client unblocked via CLIENT UNBLOCK");
  expect(await waiting.line()).toBe("+PONG");
  waiting.send("BZPOPMIN k z 0\r\n");
  await clients(1);
  await talk(other, [["ZADD z 1 m", ":1;"]]);
  const popped = "*3;$1;z;$1;m;$1;1;".replaceAll(";", "\r\n");
  expect(await waiting.reads(popped)).toBe(popped);
  // Who is gone takes nothing.
  waiting.send("BLPOP k 0\r\n");
  await clients(1);
  await talk(other, [[`CLIENT KILL ID ${id}`, ":1;"]]);
  await clients(0);
  await talk(other, [["RPUSH k 1;LLEN k", ":1;:1;"]]);
});

const mishaps = ["none", "no room", "its user is deleted"];

it.each(mishaps)("puts back what was popped for a gone client; mishap: %s", async (mishap) => {
  const world = await BlockingCluster.start(3);
  const { leader, follower } = world.redis.cluster;
  const many = Array.from({ length: 400 }, (_, at) => at);
  const lines = [
    ["RPUSH k 1 2 3", "BLPOP k 0", "LRANGE k 0 -1"],
    ["RPUSH k 1 2 3", "BRPOP k 0", "LRANGE k 0 -1"],
    ["RPUSH k 1 2 3", "BLMPOP 0 1 k LEFT COUNT 2", "LRANGE k 0 -1"],
    ["RPUSH k 1 2 3", "BLMPOP 0 1 k RIGHT COUNT 2", "LRANGE k 0 -1"],
    [`RPUSH k ${many.join(" ")}`, "BLMPOP 0 1 k LEFT COUNT 300", "LRANGE k 0 -1"],
    ["ZADD k 1 a 2.5 b 3 c", "BZPOPMIN k 0", "ZRANGE k 0 -1 WITHSCORES"],
    ["ZADD k 1 a 2.5 b 3 c", "BZPOPMAX k 0", "ZRANGE k 0 -1 WITHSCORES"],
    ["ZADD k 1 a 2.5 b 3 c", "BZMPOP 0 1 k MIN COUNT 2", "ZRANGE k 0 -1 WITHSCORES"],
    ["XADD k 1 f v", "XREAD BLOCK 0 STREAMS k 0", "XLEN k"],
    ["XADD k 1 f v;XGROUP CREATE k g 0", "XREADGROUP GROUP g c BLOCK 0 STREAMS k >", "XLEN k"],
  ] as const;
  const moves = /move|poplpush/;
  const waiting = [...commands.values()].filter(({ waits, name }) => waits && !moves.test(name));
  expect(new Set(lines.map(([, line]) => commandOf(line).name))).toEqual(
    new Set(waiting.map(({ name }) => name)),
  );
  const blocked = world.blockedOn(follower);
  for (const [fill, taking, list] of lines) {
    const before = (await world.run(leader, ...fill.split(";"), list)).at(-1);
    const client = { caller: nobody };
    const command = commandOf(taking);
    let taken: Plain | undefined;
    processOf(follower).run(() => {
      void blocked.run(client, command, waitOf(command)).then((reply) => {
        taken = plain(reply as Reply);
      });
    });
    // The command is on its way to the leader.
    await world.redis.cluster.run(0.2);
    expect(taken, taking).toBeUndefined();
    const room = vi.spyOn((follower.node as NodeHandle).dataQuota, "hasSpaceFor");
    room.mockReturnValue(mishap !== "no room");
    if (mishap === "its user is deleted") {
      vi.spyOn(client, "caller", "get").mockImplementation(() => {
        throw new QuorateError("invalidAuthToken");
      });
    }
    processOf(follower).run(() => blocked.lose(client));
    await world.redis.cluster.run(500);
    room.mockRestore();
    expect(taken, taking).not.toBeNull();
    expect(await world.run(leader, list, "DEL k"), taking).toEqual([before, 1]);
  }
});

function processOf({ process }: SimMember): SimProcess {
  return process as SimProcess;
}

it("serves very many clients of one key without looking at all of them for each", async () => {
  const clients = await BlockingCluster.start(1);
  const { leader } = clients.redis.cluster;
  const looks = vi.spyOn(LocalQueue.prototype, "firstWaiters");
  onTestFinished(() => looks.mockRestore());
  const numbers = Array.from({ length: 500 }, (_, at) => String(at));
  const served: Plain[] = [];
  (leader.process as SimProcess).run(() => {
    const command = commandOf("BLPOP many 0");
    for (const _ of numbers) {
      const waiting = clients.blockedOn(leader).run({ caller: nobody }, command, waitOf(command));
      void waiting.then((reply) => served.push(plain(reply as Reply)));
    }
  });
  await clients.redis.cluster.run(200);
  await clients.run(leader, `RPUSH many ${numbers.join(" ")}`);
  await clients.redis.cluster.run(500);
  expect(served).toEqual(numbers.map((number) => ["many", number]));
  const looked = looks.mock.results.reduce((sum, { value }) => sum + value.length, 0);
  expect(looked).toBeLessThan(10 * numbers.length);
});

it("hands an entry on to a client with CLAIM once it is idle, also under a new leader", async () => {
  const { world, cluster, leader, first, second } = await startThree();
  await world.run(leader, "XGROUP CREATE s g 0 MKSTREAM");
  await world.wait(first, "a", "XREADGROUP GROUP g a BLOCK 0 STREAMS s >");
  await world.wait(first, "b", "XREADGROUP GROUP g b BLOCK 0 STREAMS s >");
  await world.wait(second, "c", "XREADGROUP GROUP g c BLOCK 0 CLAIM 8000 STREAMS s >");
  await cluster.run(2_000);
  await world.run(leader, "XADD s 1 f v");
  cluster.world.kill(leader, false);
  await cluster.run(7_800);
  expect(world.served).toHaveLength(1);
  await cluster.run(200);
  expect(world.served.slice(1)).toEqual([expect.stringMatching(/^c .*"1-0".*,80\d\d,1\]/)]);
});

it("hands a released entry to one client with CLAIM at once, and none to one that has left", async () => {
  const { world, cluster, leader, first, second } = await startThree();
  await world.run(
    leader,
    "XADD s 1 f v",
    "XGROUP CREATE s g 0",
    "XREADGROUP GROUP g x STREAMS s >",
  );
  await world.wait(first, "a", "XREADGROUP GROUP g a BLOCK 0 STREAMS s >");
  for (const member of [first, second]) {
    await world.wait(member, "b", "XREADGROUP GROUP g b BLOCK 1000 CLAIM 5000 STREAMS s >");
  }
  await world.run(leader, "XNACK s g FAIL IDS 1 1");
  expect(world.served).toEqual([expect.stringMatching(/^b .*"1-0"/)]);
  await cluster.run(12_000);
  expect(world.served.slice(1)).toEqual(["b null"]);
  expect(await world.run(leader, "XPENDING s g - + 9")).toEqual([
    [["1-0", "b", expect.any(Number), 2]],
  ]);
});

it("does not let every client with CLAIM make an attempt for each entry", async () => {
  const world = await BlockingCluster.start(1);
  const { cluster } = world.redis;
  const { leader } = cluster;
  await world.run(leader, "XADD s 1 f v", "XADD s 2 f v", "XGROUP CREATE s g 0");
  await world.run(leader, "XREADGROUP GROUP g x STREAMS s >");
  await world.wait(leader, "leaving", "XREADGROUP GROUP g c BLOCK 3000 CLAIM 5000 STREAMS s >");
  for (let at = 0; at < 50; at++) {
    await world.wait(
      leader,
      `${at}`,
      "XREADGROUP GROUP g c COUNT 1 BLOCK 0 CLAIM 5000 STREAMS s >",
    );
  }
  const tries = vi.spyOn(BlockingAttempts.prototype, "take");
  onTestFinished(() => tries.mockRestore());
  await cluster.run(4_500);
  await world.run(leader, "XNACK s g FAIL IDS 2 1 2");
  await cluster.run(5_000);
  expect(world.served.map((line) => line.split(" ")[0]).join(" ")).toBe("leaving 0 1 2 3 4 5");
  expect(tries.mock.calls.length).toBeLessThan(20);
});

it("lets no client that waits overtake the push of another user", async () => {
  const { redis } = await BlockingCluster.start(1);
  const userOf = (user: string) => ({ user, authRevision: 1 });
  await redis.on(redis.cluster.leader, async (data) => {
    void data.commands.run(userOf("ann"), [commandOf("SET other 1")]);
    void data.commands.run(userOf("bob"), [commandOf("RPUSH k 1 2")]);
    await data.commands.run(userOf("ann"), [{ ...commandOf("BLPOP k 0"), ticket: 0 }]);
  });
  expect(await redis.run(redis.cluster.leader, "LRANGE k 0 -1")).toEqual([["2"]]);
});
