// Clients of a member that they can reach, and that cannot reach a majority.

import { Cluster, Redis } from "ioredis";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type MemberId, must, noMember } from "../../src/base/index.ts";
import { Outage } from "../../src/redis/session/outage.ts";
import type { Session } from "../../src/redis/session/session.ts";
import { startTestCluster } from "../../src/testing/index.ts";
import { connectTo, portOf } from "../requests/secured-cluster.ts";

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

it("closes only connections that were refused and would lose nothing", async () => {
  await using cluster = await startTestCluster(3, steady);
  const leader = await cluster.leader();
  const after = async (line: string) => {
    const client = await connectTo(leader);
    await client.send(line);
    return client;
  };
  const idle = await after("SET k 1");
  const stateful = [await after("WATCH k"), await after("MULTI")];
  const writer = await after("PING");
  await cluster.isolate(leader);
  await expect
    .poll(async () => String(await idle.send("SENTINEL MASTERS")), patience)
    .toMatch("s_down");
  for (const client of stateful) {
    expect(await client.send("INCR k")).toBe(clusterDown);
  }
  const lines = [
    ...["GET k", "INCR k", "BLPOP l 0", "PUBLISH c m", "CLUSTER SLOTS", "CLUSTER SHARDS"],
    ...["SENTINEL MASTER mymaster", "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"],
  ];
  expect(await Promise.all(lines.map((line) => writer.send(line)))).toEqual(
    lines.map(() => clusterDown),
  );
  await writer.closed;
  expect(await Promise.all(stateful.map((each) => each.send("PING")))).toEqual(["PONG", "QUEUED"]);
  cluster.heal();
  await expect.poll(() => stateful[0]?.send("GET k"), patience).toBe("1");
  expect(await idle.send("INCR k")).toBe(2);
}, 60_000);

describe("an outage", () => {
  const someLeader = 1n as MemberId;

  function begin(electionTimeoutMs = 1_000) {
    const member = { standing: { leader: noMember }, isStalled: false };
    const due: (() => void)[] = [];
    const after = (_: number, look: () => void) => {
      due.push(look);
      return { cancel: () => undefined };
    };
    const outage = new Outage(member, { after }, electionTimeoutMs);
    outage.start();
    const pass = (seconds: number): void => {
      for (let look = 0; look < 2 * seconds; look++) {
        must(due.pop())();
      }
    };
    const end = vi.fn<() => void>();
    const old = { link: { end }, watched: { isEmpty: true }, sinceMs: Number.NEGATIVE_INFINITY };
    const ask = (state: Partial<Session> = {}) =>
      outage.refusalFor({ ...old, ...state } as Session)?.message;
    return { member, pass, ask, end };
  }

  it.each([
    [100, 5],
    [4_000, 12],
  ])("with elections after %i ms begins after %i s without a leader", (timeoutMs, seconds) => {
    const { pass, ask } = begin(timeoutMs);
    pass(seconds - 0.5);
    expect(ask()).toBeUndefined();
    pass(0.5);
    expect(ask()).toBe(clusterDown);
  });

  it("also comes of a disk that hangs", () => {
    const { member, pass, ask } = begin();
    Object.assign(member, { standing: { leader: someLeader }, isStalled: true });
    pass(5);
    expect(ask()).toMatch(/^CLUSTERDOWN .*disk/);
  });

  it("ends at once with a leader, and closes nobody who may have written since", () => {
    const { member, pass, ask, end } = begin();
    pass(5);
    ask();
    member.standing.leader = someLeader;
    expect(ask()).toBeUndefined();
    member.standing.leader = noMember;
    pass(20);
    expect(end).not.toHaveBeenCalled();
  });

  it("spares subscribers and new connections, and closes others a few at a time", () => {
    const { pass, ask, end } = begin();
    pass(5);
    ask({ isSubscriber: true });
    ask({ sinceMs: performance.now() });
    pass(2);
    Array.from({ length: 200 }, () => ask());
    pass(0.5);
    expect(end).not.toHaveBeenCalled();
    pass(0.5);
    expect(end).toHaveBeenCalledTimes(50);
  });
});
