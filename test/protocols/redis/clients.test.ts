// Clients that others wrote, each in a program as its users write it, on the port that all
// protocols share. Debian's clients are passed over where they are not installed, but not under
// CI=true.

import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { available, run } from "../../support/programs.ts";

let node: EmbeddedNode;
let port = "";

beforeAll(async () => {
  node = await startNode({ memory: true });
  ({ port } = new URL(node.clientUrl));
});

afterAll(async () => {
  await node.close();
});

/** What each program prints; each has a database of its own. */
const expected = {
  name: "Manish",
  user: { name: "Manish", age: "25" },
  notifications: ["New message!", "Order shipped!"],
  leaders: ["player:2", "2200", "player:3", "1800"],
  message: ["news", "hello"],
  visits: 100,
  transaction: ["OK", 2, "2"],
  wrongType: "WRONGTYPE Operation against a key holding the wrong kind of value",
};

const programOf = (name: string): string =>
  fileURLToPath(new URL(`clients/${name}`, import.meta.url));

test.each([
  ["ioredis.js", "1"],
  ["node-redis.js", "2"],
])("%s", async (name, database) => {
  const output = await run(process.execPath, programOf(name), port, database);
  expect(JSON.parse(output)).toEqual(expected);
});

test("cluster.js", async () => {
  expect(JSON.parse(await run(process.execPath, programOf("cluster.js"), port))).toEqual({
    ioredisCluster: "written",
    ioredisSentinel: "written",
    nodeRedisCluster: "written",
    nodeRedisSentinel: "written",
  });
});

test("queue.js", async () => {
  expect(JSON.parse(await run(process.execPath, programOf("queue.js"), port, "4"))).toEqual({
    completed: 60,
    different: 60,
    markers: 6,
    waiting: 0,
    timeout: null,
  });
});

test("redis_py.py", async () => {
  // Debian's own, whatever other Python stands first in the path.
  const python = "/usr/bin/python3";
  if (available(python, "-c", "import redis")) {
    expect(JSON.parse(await run(python, programOf("redis_py.py"), port, "3"))).toEqual(expected);
  }
});

test("redis-cli", async () => {
  if (!available("redis-cli", "--version")) {
    return;
  }
  const cli = (...args: readonly string[]): Promise<string> =>
    run("redis-cli", "-p", port, "--no-raw", ...args);
  expect(await cli("SET", "session:abc", "data", "EX", "3600")).toBe("OK\n");
  expect(await cli("TTL", "session:abc")).toBe("(integer) 3600\n");
  expect(await cli("-3", "HSET", "user:42", "name", "Manish")).toBe("(integer) 1\n");
  expect(await cli("-3", "HGETALL", "user:42")).toBe('1# "name" => "Manish"\n');
  expect(await cli("CLUSTER", "KEYSLOT", "foo{bar}")).toBe("(integer) 5061\n");
  expect(await cli("INFO", "replication")).toContain("role:master");
});
