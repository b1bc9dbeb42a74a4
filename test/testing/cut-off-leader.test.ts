// A leader on a paused virtual machine wakes up with both clocks where they were, and has not heard
// yet that another one leads. It is like a leader that was cut off a moment ago, so by default no
// leader may answer a read by itself.

import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { keyBytes } from "../../src/client/transport/index.ts";
import { startTestCluster, type TestMember } from "../../src/testing/index.ts";
import { KvClient } from "../support/kv-client.ts";

function clientsOf({ clientUrl }: TestMember): { redis: Redis; kv: KvClient } {
  const { host, port } = new URL(clientUrl);
  const redis = new Redis(Number(port), "127.0.0.1", { retryStrategy: () => null });
  const kv = new KvClient(host);
  onTestFinished(() => {
    redis.disconnect();
    kv.close();
  });
  return { redis, kv };
}

it("answers no GET and no Range from its own state", async () => {
  await using cluster = await startTestCluster(3);
  const leader = await cluster.leader();
  const old = clientsOf(leader);
  // Long enough for a lease to have begun.
  for (let round = 0; round < 20; round++) {
    await Promise.all([old.redis.set("k", "old"), old.kv.put("k", "old")]);
  }
  await cluster.isolate(leader);
  const answers = Promise.allSettled([
    old.redis.get("k"),
    old.kv
      .range({ key: keyBytes("k") })
      .then(({ kvs }) => Buffer.from(kvs[0]?.value ?? []).toString()),
  ]);
  const next = clientsOf(await cluster.leader());
  await Promise.all([next.redis.set("k", "new"), next.kv.put("k", "new")]);
  cluster.heal();
  const values = (await answers).map((each) => (each.status === "fulfilled" ? each.value : "none"));
  expect(values.filter((value) => value !== "new" && value !== "none")).toEqual([]);
});
