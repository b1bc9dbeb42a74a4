// CLIENT PAUSE holds for the clients of all members.

import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { must, nobody } from "../../../../src/base/index.ts";
import { Paused } from "../../../../src/protocols/redis/commands/execution/transaction.ts";
import type { Executor } from "../../../../src/protocols/redis/index.ts";
import { pauseQuestion } from "../../../../src/protocols/redis/admin/clients/pause-commands.ts";
import {
  startTestCluster,
  type TestCluster,
  type TestMember,
} from "../../../../src/testing/index.ts";
import { portOf } from "../../../admission/secured-cluster.ts";
import { commandOf, RedisCluster } from "../support/redis-cluster.ts";
import { Resp3Client } from "../support/resp3-client.ts";

let cluster: TestCluster;
const clients: Resp3Client[] = [];

async function connect(at: number): Promise<Resp3Client> {
  const client = await Resp3Client.connect(portOf(cluster.members[at] as TestMember));
  clients.push(client);
  return client;
}

async function untilHeld(observer: Resp3Client, count: number): Promise<void> {
  const info = () => observer.send("INFO clients");
  await expect.poll(info, { timeout: 30_000 }).toContain(`blocked_clients:${count}\r`);
}

beforeAll(async () => {
  cluster = await startTestCluster(3, { electionTimeoutMs: 3_000 });
});

afterAll(async () => {
  clients.forEach((client) => client.close());
  await cluster[Symbol.asyncDispose]();
});

it("lets no write pass behind its OK, and loses or repeats none", async () => {
  const [admin, ...writers] = await Promise.all([0, 0, 1, 2].map(connect));
  const send = (line: string) => (admin as Resp3Client).send(line);
  const progress = { count: 0, isOver: false };
  const writing = writers.map(async (writer) => {
    while (!progress.isOver) {
      await writer.send("INCR counter");
      progress.count++;
    }
  });
  for (let round = 0; round < 5; round++) {
    const before = progress.count;
    await expect.poll(() => progress.count, { timeout: 30_000 }).toBeGreaterThan(before + 6);
    expect(await send("CLIENT PAUSE 100000 WRITE")).toBe("OK");
    const paused = await send("GET counter");
    for (let reads = 0; reads < 20; reads++) {
      expect(await send("GET counter")).toBe(paused);
    }
    expect(await send("CLIENT UNPAUSE")).toBe("OK");
  }
  progress.isOver = true;
  await Promise.all(writing);
  expect(await send("GET counter")).toBe(String(progress.count));
});

it("holds reads with ALL, and is ended through another member", async () => {
  const [admin, reader] = [await connect(0), await connect(1)];
  await admin.send("CLIENT PAUSE 100000 ALL");
  let isAnswered = false;
  const read = reader.send("GET none").then(() => (isAnswered = true));
  const other = await connect(2);
  // It is served, and takes as long as a read.
  await fetch(`${cluster.members[1]?.clientUrl}/health`).then((response) => response.text());
  expect(isAnswered).toBe(false);
  expect(await other.send("CLIENT UNPAUSE")).toBe("OK");
  await read;
});

it("ends by itself on all members", async () => {
  const [admin, writer] = [await connect(0), await connect(1)];
  const sinceMs = performance.now();
  await admin.send("CLIENT PAUSE 300 WRITE");
  expect(await writer.send("SET ended 1")).toBe("OK");
  expect(performance.now() - sinceMs).toBeGreaterThan(250);
});

it("holds on a member that is told neither of it nor of its end", async () => {
  using _ = vi.spyOn(pauseQuestion, "answer").mockReturnValue("");
  const [admin, first, second, observer] = (await Promise.all([0, 1, 1, 1].map(connect))) as [
    Resp3Client,
    Resp3Client,
    Resp3Client,
    Resp3Client,
  ];
  await admin.send("CLIENT PAUSE 100000 WRITE");
  const pushes = [first.send("RPUSH order 1"), first.send("RPUSH order 2")];
  const published = second.send("PUBLISH channel text");
  // Storing a script that only reads is no write of a client. The second follows those above.
  await observer.send("EVAL_RO return(1) 0");
  await observer.send("EVAL_RO return(2) 0");
  const later = (await connect(1)).send("BLPOP none 0.01");
  await untilHeld(observer, 1);
  expect(await admin.send("LLEN order")).toBe(0);
  await admin.send("CLIENT UNPAUSE");
  expect(await Promise.all([...pushes, published, later])).toEqual([1, 2, 0, null]);
});

it("holds on a member that starts during it", async () => {
  const redis = await RedisCluster.start(3);
  const { leader, follower } = redis.cluster;
  await redis.on(leader, ({ pause }) => pause.begin("WRITE", 3_000));
  // Each call has a new `Executor`, as after a start.
  const tookMs = await redis.on(follower, async (data) => {
    const sinceMs = redis.cluster.world.scheduler.nowMs;
    await data.commands.run(nobody, [commandOf("SET key value")]);
    return redis.cluster.world.scheduler.nowMs - sinceMs;
  });
  expect(tookMs).toBeGreaterThan(2_900);
  expect(await redis.run(leader, "GET key")).toEqual(["value"]);
});

/** Two writes of one connection that take an entry each, on a member that has heeded no pause. */
async function lastOfTwoWrites(prepare: (redis: RedisCluster) => (data: Executor) => void) {
  const redis = await RedisCluster.start(1);
  const { leader } = redis.cluster;
  await redis.on(leader, ({ pause }) => pause.begin("WRITE", 1).then(() => pause.end()));
  const meanwhile = prepare(redis);
  const writes = ["1", "2"].map((digit) => commandOf(`SET key ${digit.repeat(600_000)}`));
  await redis.on(leader, (data) => {
    const replies = data.commands.run(nobody, writes);
    meanwhile(data);
    return replies;
  });
  return redis.run(leader, "GETRANGE key 0 0");
}

it("keeps a pipeline in order when the entry of another one is refused", async () => {
  expect(await lastOfTwoWrites(() => (data) => data.pause.heed([2, 0, 0]))).toEqual(["2"]);
});

it("keeps a pipeline in order when a pause ends between its entries", async () => {
  const refusal = (number: number, leftMs: number) =>
    ({ kind: "operation", value: new Paused([number, leftMs, 0]) }) as never;
  const last = await lastOfTwoWrites((redis) => {
    vi.spyOn(must(redis.cluster.leader.node).operations, "execute")
      .mockResolvedValueOnce(refusal(1, 100_000))
      .mockResolvedValueOnce(refusal(2, 0));
    return () => undefined;
  });
  expect(last).toEqual(["2"]);
});
