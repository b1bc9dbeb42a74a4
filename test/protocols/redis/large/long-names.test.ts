// Thousands of lookups of long strings take minutes (src/protocols/redis/name-map.ts).

import { expect, it } from "vitest";
import { startTestCluster } from "../../../../src/testing/index.ts";
import { connectTo } from "../../../admission/secured-cluster.ts";

/** Of the strings that any map is asked for meanwhile. A mock of `get` would use a map itself. */
async function countLongLookups(run: () => Promise<void>): Promise<number> {
  let count = 0;
  const originals = ["get", "has"].map((method) => {
    const original = Reflect.get(Map.prototype, method) as (key: unknown) => unknown;
    Reflect.set(Map.prototype, method, function (this: unknown, key: unknown) {
      count += Number(typeof key === "string" && key.length > 16_383);
      return original.call(this, key);
    });
    return [method, original] as const;
  });
  try {
    await run();
  } finally {
    originals.forEach(([method, original]) => Reflect.set(Map.prototype, method, original));
  }
  return count;
}

it("looks up no long key, channel or command that nobody has asked for", async () => {
  await using cluster = await startTestCluster(1);
  const leader = await cluster.leader();
  const client = await connectTo(leader);
  for (const line of ["BLPOP a 0", "SUBSCRIBE a"]) {
    void (await connectTo(leader)).send(line);
  }
  const other = await connectTo(leader);
  for (const line of ["CLIENT TRACKING ON", "GET a", "WATCH a"]) {
    await other.send(line);
  }
  await expect.poll(() => client.send("INFO")).toMatch(/blocked_clients:1.*pubsub_channels:1/s);
  const script = `local long = ('y'):rep(17000)
    redis.call('rpush', long, 1)
    redis.call('publish', long, 1)
    pcall(redis.acl_check_cmd, long)
    return redis.pcall('get' .. long)`;
  const count = await countLongLookups(async () => {
    expect(await client.send(["EVAL", script, "0", "a"])).toMatch("Unknown Redis command");
  });
  expect(count).toBe(0);
});
