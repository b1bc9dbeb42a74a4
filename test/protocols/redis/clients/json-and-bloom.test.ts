// JSON and Bloom filters through node-redis, on a cluster.

import { createClient } from "redis";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { startTestCluster, type TestCluster } from "../../../../src/testing/index.ts";

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await startTestCluster(3);
});

afterAll(() => cluster[Symbol.asyncDispose]());

async function connect(member: number, RESP: 2 | 3 = 2) {
  const url = cluster.members[member]?.clientUrl.replace("http:", "redis:") as string;
  const client = await createClient({ url, RESP }).connect();
  onTestFinished(() => client.destroy());
  return client;
}

it.each([2, 3] as const)(
  "are written on one member and read on another in RESP%i",
  async (version) => {
    const [writer, reader] = [await connect(0, version), await connect(1, version)];
    const [order, seen] = [`order:${version}`, `seen:${version}`];
    const replies = await writer
      .multi()
      .json.set(order, "$", { items: [{ price: 25 }, { price: 4.5 }] })
      .json.numIncrBy(order, "$.items[?(@.price > 10)].price", -5)
      .bf.mAdd(seen, ["a", "a"])
      .exec();
    expect(replies).toEqual(["OK", [20], [true, false]]);
    expect(await reader.json.get(order, { path: "$..price" })).toEqual([20, 4.5]);
    expect(await reader.json.type(order, { path: "$.items" })).toEqual(["array"]);
    expect(await reader.bf.mExists(seen, ["a", "b"])).toEqual([true, false]);
    expect(await reader.bf.info(seen)).toMatchObject({ Capacity: 100 });
  },
);

it("tell subscribers and watchers of changes", async () => {
  const [writer, watcher, subscriber] = [await connect(0), await connect(1), await connect(2)];
  await subscriber.configSet("notify-keyspace-events", "Kd");
  const events: string[] = [];
  await subscriber.pSubscribe("__keyspace@0__:watched*", (event) => events.push(event));
  await writer.json.set("watched", "$", [true]);
  await watcher.watch("watched");
  await writer.json.toggle("watched", "$[0]");
  await expect(watcher.multi().json.del("watched").exec()).rejects.toThrow(/watched keys/);
  await writer.bf.add("watched filter", "a");
  await expect.poll(() => events).toEqual(["json.set", "json.toggle", "bf.add"]);
});

it("have categories of their own in ACL rules", async () => {
  const client = await connect(0);
  await client.aclSetUser("editor", ["on", ">secret", "~page:*", "+@json"]);
  const tried = (line: string) => client.aclDryRun("editor", line.split(" "));
  expect(await tried("JSON.MSET page:1 $ 1 page:2 $ 2")).toBe("OK");
  for (const line of ["JSON.MGET page:1 other $", "JSON.DEBUG MEMORY other", "BF.ADD page:1 a"]) {
    expect(await tried(line)).toMatch(/no permissions/);
  }
});
