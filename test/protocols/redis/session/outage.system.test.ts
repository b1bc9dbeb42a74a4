// Redis clients of a reachable member that has lost its quorum.

import { Cluster, Redis } from "ioredis";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type MemberId, must, noMember } from "../../../../src/base/index.ts";
import { budgets, RequestThrottle } from "../../../../src/net/listener/index.ts";
import { Outage } from "../../../../src/protocols/redis/session/outage.ts";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { connectTo, portOf } from "../../../admission/secured-cluster.ts";
import { RawClient } from "../support/front-end-world.ts";

const patience = { timeout: 40_000 };
const steady = { electionTimeoutMs: 1_500 };
const clusterDown = "CLUSTERDOWN The cluster has no leader";

it("cluster and sentinel clients move to the majority, and count nothing twice", async () => {
  await using cluster = await startTestCluster(3, steady);
  const leader = await cluster.leader();
  const members = [leader, ...cluster.members.filter((each) => each !== leader)];
  const sentinels = members.map((each) => ({ host: "127.0.0.1", port: portOf(each) }));
  const clients = [new Redis({ sentinels, name: "mymaster" }), new Cluster(sentinels)];
  for (const client of clients) {
    onTestFinished(() => client.disconnect());
    client.on("error", () => undefined);
    await client.incr("count");
  }
  await cluster.isolate(leader);
  await Promise.all(
    clients.map((client) => expect.poll(() => client.incr("count"), patience).toBeGreaterThan(2)),
  );
  expect(await clients[0]?.get("count")).toBe("4");
}, 60_000);

it("closes a connection after a timeout, when all is answered and nothing would be lost", async () => {
  await using cluster = await startTestCluster(3, steady);
  const leader = await cluster.leader();
  const after = async (line: string) => {
    const client = await connectTo(leader);
    await client.send(line);
    return client;
  };
  const idle = await after("SET k 1");
  const [watcher, patient] = [await after("WATCH k"), await after("WATCH k")];
  const [writer, bulkWriter] = [await after("PING"), await after("PING")];
  const subscriber = new RawClient(portOf(leader));
  onTestFinished(() => void subscriber.socket.destroy());
  let heard = "";
  subscriber.socket.on("data", (chunk) => {
    heard += String(chunk);
  });
  subscriber.send("*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\nSUBSCRIBE news\r\n");
  await expect.poll(() => heard, patience).toContain("news");
  await cluster.isolate(leader);
  subscriber.send("INCR k\r\n");
  const pipeline = Array.from({ length: 5_000 }, () =>
    bulkWriter.send(["SET", "k", "x".repeat(1_000)]),
  );
  const first = [watcher, patient, writer].map((client) => client.send("BLPOP l 0"));
  const lines = ["GET k", "INCR k", "BLPOP l 0", "PUBLISH c m"];
  expect(await Promise.all(lines.map((line) => writer.send(line)))).toEqual(
    lines.map(() => clusterDown),
  );
  expect(await Promise.all(first)).toEqual(first.map(() => expect.stringMatching(/^ERR .*timed/)));
  await writer.closed;
  expect((await Promise.all(pipeline)).at(-1)).toBe(clusterDown);

  expect(await watcher.send("MULTI")).toBe("OK");
  expect(await watcher.send("INCR k")).toBe(clusterDown);
  expect(await watcher.send("EXEC")).toMatch(/^EXECABORT/);
  await watcher.closed;

  const sentinel = ["SENTINEL MASTER mymaster", "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"];
  for (const line of ["CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES", ...sentinel]) {
    expect(await idle.send(line)).toBe(clusterDown);
  }
  expect(String(await idle.send("SENTINEL MASTERS"))).toMatch("s_down,master");
  await expect.poll(() => heard, patience).toContain("timed out");
  const held = idle.send("INCR k");
  cluster.heal();
  expect(await held).toBe(2);
  expect(await patient.send("UNWATCH")).toBe("OK");
  expect(await patient.send("GET k")).toBe("2");
  expect(await idle.send("PUBLISH news back")).toBe(1);
}, 60_000);

it("answers the whole pipeline of a client that was not read for a backlog", async () => {
  const count: RequestThrottle["countWrites"] = Reflect.get(
    RequestThrottle.prototype,
    "countWrites",
  );
  const add = vi.spyOn(RequestThrottle.prototype, "countWrites");
  onTestFinished(() => add.mockRestore());
  add.mockImplementation(function (this: RequestThrottle, sizeBytes, answered) {
    count.call(this, sizeBytes > 10_000 ? budgets.writeBacklog.bytesMax : sizeBytes, answered);
  });
  await using cluster = await startTestCluster(3, steady);
  const leader = await cluster.leader();
  const client = await connectTo(leader);
  await client.send("SET k 1");
  await cluster.isolate(leader);
  const first = client.send(["SET", "k", "x".repeat(20_000)]);
  await expect.poll(() => add).toHaveBeenCalledTimes(2);
  const unread = Promise.race([client.send("INCR n"), client.closed]);
  expect(await Promise.all([first, unread])).toEqual([expect.stringMatching(/timed/), clusterDown]);
}, 60_000);

it("sends away clients that would wait for ever, and takes nothing for them", async () => {
  await using cluster = await startTestCluster(3, steady);
  const leader = await cluster.leader();
  const other = await connectTo(must(cluster.members.find((each) => each !== leader)));
  const [observer, popper] = [await connectTo(leader), await connectTo(leader)];
  const reader = await connectTo(leader);
  const worker = new Cluster([{ host: "127.0.0.1", port: portOf(leader) }]);
  onTestFinished(() => worker.disconnect());
  worker.on("error", () => undefined);
  const waits = [popper.send("BLPOP l 0"), reader.send("XREAD BLOCK 0 STREAMS s $")];
  const job = worker.brpop("jobs", 0);
  const subscriber = await connectTo(leader);
  void subscriber.send("SUBSCRIBE news");
  await expect.poll(() => observer.send("PUBSUB CHANNELS")).toEqual(["news"]);
  await expect.poll(() => observer.send("INFO clients")).toMatch("blocked_clients:3");
  await cluster.isolate(leader);
  expect(await Promise.all(waits)).toEqual([clusterDown, clusterDown]);
  await Promise.all([popper.closed, reader.closed, subscriber.closed]);
  await other.send("RPUSH l kept");
  await other.send("RPUSH jobs first");
  expect(await job).toEqual(["jobs", "first"]);
  cluster.heal();
  expect(await observer.send("BLPOP l 0")).toEqual(["l", "kept"]);
}, 60_000);

describe("an outage", () => {
  const someLeader = 1n as MemberId;

  function begin() {
    const member = { standing: { leader: noMember }, isStalled: false };
    const due: (() => void)[] = [];
    const after = (_: number, look: () => void) => {
      due.push(look);
      return { cancel: () => undefined };
    };
    const onLong = vi.fn<() => void>();
    const outage = new Outage(member, { after }, onLong);
    outage.start();
    const refusalAfter = (seconds: number): string | undefined => {
      for (let look = 0; look < 2 * seconds; look++) {
        must(due.pop())();
      }
      return outage.refusal?.message;
    };
    return { member, outage, refusalAfter, onLong };
  }

  it("begins after five seconds in a row without a leader, and ends with one", () => {
    const { member, refusalAfter } = begin();
    expect([4.5, 0.5].map(refusalAfter)).toEqual([undefined, clusterDown]);
    member.standing.leader = someLeader;
    expect([0, 1].map(refusalAfter)).toEqual([undefined, undefined]);
    member.standing.leader = noMember;
    expect(refusalAfter(4.5)).toBeUndefined();
  });

  it("is long after fifteen seconds, whatever times out meanwhile", () => {
    const { outage, refusalAfter, onLong } = begin();
    refusalAfter(14.5);
    outage.noteFailure(7_000);
    expect(onLong).not.toHaveBeenCalled();
    for (const seconds of [0.5, 60]) {
      refusalAfter(seconds);
      expect(onLong).toHaveBeenCalledOnce();
    }
  });

  it("is shown by a timeout while the disk hangs, not by overload or another error", () => {
    const { member, outage, refusalAfter } = begin();
    member.standing.leader = someLeader;
    expect(outage.noteFailure(7_000)).toBe(false);
    member.isStalled = true;
    expect(outage.noteFailure(1)).toBe(false);
    expect(outage.noteFailure(7_000)).toBe(true);
    expect(refusalAfter(0)).toMatch(/^CLUSTERDOWN .*disk/);
  });
});
