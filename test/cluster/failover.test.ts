// Failover as clients see it: watches resume, leases survive restarts and leader changes,
// leadership is transferred, a member is restored from a snapshot.

import { Etcd3 } from "etcd3";
import { describe, expect, test } from "vitest";
import { WatchCreateRequest, type WatchRequest, type WatchResponse } from "../../src/wire/index.ts";
import { ClusterProcesses, type MemberProcess } from "../support/processes.ts";
import { bytes, prefixEnd, RawClient, type RawStream, text } from "../conformance/raw-client.ts";
import { eventually, leaderOf } from "../conformance/targets.ts";

function watchFrom(
  client: RawClient,
  prefix: string,
  startRevision: number,
): RawStream<WatchRequest, WatchResponse> {
  const stream = client.watch();
  const range = { key: bytes(prefix), rangeEnd: prefixEnd(prefix) };
  const value = WatchCreateRequest.create({ ...range, startRevision });
  stream.send({ requestUnion: { kind: "createRequest", value } });
  return stream;
}

function others(cluster: ClusterProcesses, member: MemberProcess): MemberProcess[] {
  return cluster.members.filter((other) => other !== member);
}

/** Puts one after the other through `client` until told to stop. */
class SteadyWriter {
  readonly #client: RawClient;
  readonly #prefix: string;
  readonly #done: Promise<void>;
  #stopping = false;
  acknowledged = 0;
  readonly failures: string[] = [];

  constructor(client: RawClient, prefix: string) {
    this.#client = client;
    this.#prefix = prefix;
    this.#done = this.#run();
  }

  async #run(): Promise<void> {
    while (!this.#stopping) {
      const request = { key: bytes(this.#prefix + String(this.acknowledged)) };
      try {
        await this.#client.call("put", request, { deadlineMs: 5_000 });
        this.acknowledged++;
      } catch (error) {
        this.failures.push((error as Error).message);
      }
    }
  }

  async reach(count: number): Promise<void> {
    await eventually(
      () => this.acknowledged,
      (value) => expect(value).toBeGreaterThan(count),
      20_000,
    );
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#done;
  }
}

describe.concurrent("three members", () => {
  test("a watch goes on elsewhere after its member, the leader, is killed", async () => {
    await using cluster = await ClusterProcesses.start(3);
    const leader = await leaderOf(cluster);
    const [survivor] = others(cluster, leader);
    using before = new RawClient(leader.endpoint);
    using after = new RawClient(survivor?.endpoint ?? "");
    using stream = watchFrom(before, "w/", 0);
    await stream.next();
    // Through the npm client at the same time, which knows all members and resumes by itself.
    const client = new Etcd3({ hosts: cluster.endpoints });
    const watcher = await client.watch().prefix("w/").create();
    const heard: string[] = [];
    watcher.on("put", (kv) => heard.push(kv.key.toString()));
    watcher.on("error", () => {});

    const { header } = await before.call("put", { key: bytes("w/000") });
    const first = header?.revision ?? 0;
    expect((await stream.next()).events).toHaveLength(1);
    const writer = new SteadyWriter(after, "w/1");
    await writer.reach(50);
    await leader.stop("SIGKILL");
    expect((await stream.end()).code).toBe(14);
    await writer.reach(writer.acknowledged + 50);
    await writer.stop();

    const last = (await after.call("put", { key: bytes("w/2") })).header?.revision ?? 0;
    using resumed = watchFrom(after, "w/", first);
    await resumed.next();
    const keys: string[] = [];
    const revisions: number[] = [];
    while (revisions.at(-1) !== last) {
      const { events } = await resumed.next();
      keys.push(...events.map((event) => text(event.kv?.key)));
      revisions.push(...events.map((event) => event.kv?.modRevision ?? 0));
    }
    // Every revision once, in order: nothing else writes.
    expect(revisions).toEqual(revisions.map((_, i) => first + i));
    await eventually(
      () => heard.at(-1),
      (value) => expect(value).toBe("w/2"),
      20_000,
    );
    expect(heard).toEqual(keys);
    client.close();
  }, 60_000);

  test("leases: a leader's death does not end them, their time does; restarts change nothing", async () => {
    await using cluster = await ClusterProcesses.start(3);
    const leader = await leaderOf(cluster);
    const [survivor] = others(cluster, leader);
    using client = new RawClient(survivor?.endpoint ?? "");
    const beforeMs = performance.now();
    for (const [id, ttl] of [
      [3n, 8],
      [4n, 600],
      [5n, 10],
    ] as const) {
      await client.call("grant", { id, ttl });
      await client.call("put", { key: bytes(`lease${id}`), lease: id });
    }
    // Renewed through a member that forwards, on one stream that outlives the leader.
    using stream = client.keepAlive();
    const renewing = setInterval(() => stream.send({ id: 5n }), 500);
    expect((await stream.next()).ttl).toBe(10);
    await leader.stop("SIGKILL");
    // Nobody leads now: who asks waits for the next leader.
    const { grantedTtl } = await client.call("timeToLive", { id: 4n });
    expect(grantedTtl).toBe(600);
    const count = async (key: string): Promise<number> =>
      (await client.call("range", { key: bytes(key) })).count;
    await eventually(
      () => count("lease3"),
      (value) => expect(value).toBe(0),
      20_000,
    );
    expect(performance.now() - beforeMs).toBeGreaterThan(8_000);
    expect([await count("lease4"), await count("lease5")]).toEqual([1, 1]);
    const { ttl } = await client.call("timeToLive", { id: 4n });
    expect(ttl).toBeGreaterThan(500);
    expect(ttl).toBeLessThanOrEqual(600);
    clearInterval(renewing);

    // All of them down and up again.
    await Promise.all(cluster.members.map((member) => member.stop("SIGKILL")));
    await Promise.all(cluster.members.map((member) => member.start()));
    const kept = await client.call("timeToLive", { id: 4n, keys: true });
    expect([kept.grantedTtl, kept.keys.map(text)]).toEqual([600, ["lease4"]]);
    await eventually(
      () => count("lease5"),
      (value) => expect(value).toBe(0),
      26_000,
    );
    expect(await count("lease4")).toBe(1);
  }, 120_000);

  test("a member that fell behind the log is refilled by a snapshot", async () => {
    const flags = ["--snapshot-count=100", "--snapshot-catchup-entries=50"];
    await using cluster = await ClusterProcesses.start(3, flags);
    const leader = await leaderOf(cluster);
    const [behind, other] = others(cluster, leader) as [MemberProcess, MemberProcess];
    using client = new RawClient(leader.endpoint);
    await client.call("grant", { id: 9n, ttl: 600 });
    await client.call("put", { key: bytes("before"), value: bytes("x"), lease: 9n });
    await behind.stop("SIGKILL");
    const value = new Uint8Array(2_000).fill(1);
    for (let round = 0; round < 30; round++) {
      await Promise.all(
        Array.from({ length: 50 }, (_, i) =>
          client.call("put", { key: bytes(`k${(round * 7 + i) % 200}`), value }),
        ),
      );
    }
    await client.call("deleteRange", { key: bytes("k100") });
    const revision = (await client.call("status")).header?.revision ?? 0;
    await client.call("compact", { revision: revision - 10, physical: true });
    await behind.start();
    const members = [leader, other, behind].map((member) => new RawClient(member.endpoint));
    const last = (await client.call("put", { key: bytes("after") })).header?.revision ?? 0;
    const [, , refilled] = members as [RawClient, RawClient, RawClient];
    const applied = async (): Promise<number> =>
      (await refilled.call("range", { key: bytes("a"), serializable: true })).header?.revision ?? 0;
    await eventually(applied, (value) => expect(value).toBe(last), 20_000);
    expect(behind.log).toContain("snapshot");
    await Promise.all(members.map((member) => member.call("range", { key: bytes("a") })));
    const hashes = await Promise.all(
      members.map((member) => member.call("hashKv", { revision: last })),
    );
    expect(new Set(hashes.map((reply) => reply.hash)).size).toBe(1);
    expect(new Set(hashes.map((reply) => reply.compactRevision))).toEqual(new Set([revision - 10]));
    // What is not in the pairs came along too.
    const lease = await refilled.call("timeToLive", { id: 9n, keys: true });
    expect([lease.grantedTtl, lease.keys.map(text)]).toEqual([600, ["before"]]);
    // And it stays a member like any other, after a restart too.
    await behind.stop("SIGKILL");
    await behind.start();
    await other.stop("SIGKILL");
    await client.call("put", { key: bytes("with it") });
    const { kvs } = await refilled.call("range", { key: bytes("with it") });
    expect(kvs).toHaveLength(1);
    for (const member of members) {
      member[Symbol.dispose]();
    }
  }, 60_000);
});

test("one node told to stop says that it is ready again, with all it had", async () => {
  await using cluster = await ClusterProcesses.start(1);
  const [member] = cluster.members as [MemberProcess];
  using client = new RawClient(member.endpoint);
  await client.call("grant", { id: 7n, ttl: 10 });
  await client.call("put", { key: bytes("a"), lease: 7n });
  await client.call("put", { key: bytes("b") });
  using stream = watchFrom(client, "a", 0);
  await stream.next();
  await member.stop("SIGTERM");
  expect((await stream.end()).code).toBe(14);
  await member.start();
  expect(member.log.match(/ready to serve client requests/g)).toHaveLength(2);
  const { kvs } = await client.call("range", { key: bytes("b") });
  expect(kvs[0]?.version).toBe(1);
  const gone = async (): Promise<number> => (await client.call("range", { key: bytes("a") })).count;
  await eventually(gone, (value) => expect(value).toBe(0), 22_000);
}, 60_000);

test("told to stop, a leader has a successor before it exits, and no write fails", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const leader = await leaderOf(cluster);
  const [one, other] = others(cluster, leader);
  using client = new RawClient(one?.endpoint ?? "");
  using second = new RawClient(other?.endpoint ?? "");
  const writer = new SteadyWriter(client, "steady/");
  await writer.reach(100);
  const before = await client.call("status");
  await leader.stop("SIGTERM");
  // Without a handover, the others would still be waiting for their election timeout.
  const statuses = await Promise.all([client.call("status"), second.call("status")]);
  const leading = statuses.filter((status) => status.leader === status.header?.memberId);
  expect(leading.map((status) => status.raftTerm)).toEqual([before.raftTerm + 1]);
  await writer.reach(writer.acknowledged + 100);
  await writer.stop();
  expect(writer.failures).toEqual([]);
  await leader.start();
  using back = new RawClient(leader.endpoint);
  const range = { key: bytes("steady/"), rangeEnd: prefixEnd("steady/"), countOnly: true };
  expect((await back.call("range", range)).count).toBe(writer.acknowledged);
}, 90_000);
