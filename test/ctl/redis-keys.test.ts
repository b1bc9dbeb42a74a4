// get, put, del, tree, watch and edit with --redis.

import { Redis } from "ioredis";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { runControl } from "../../src/ctl/main.ts";
import { noTerminal } from "../../src/ctl/terminal/terminal.ts";
import { type EmbeddedNode, startNode } from "../../src/server/start-node.ts";
import { control, printed, RunningControl } from "../support/control.ts";
import { MemoryIo } from "../support/memory-io.ts";

let node: EmbeddedNode;
let redis: Redis;
const wordsOf = (line: string, ...more: string[]) => [
  `--endpoints=${node.clientUrl}`,
  ...line.split(" "),
  ...more,
];

beforeAll(async () => {
  node = await startNode({ memory: true });
  redis = new Redis(Number(new URL(node.clientUrl).port), "127.0.0.1");
});

beforeEach(async () => {
  await redis.flushall();
  await redis.set("session:1", "Ada", "EX", 1_000);
  await redis.mset("session:2", "Bo", "s*:odd", "star");
  await redis.hset("user:1:profile", "name", "Ada", "7", Buffer.of(0xff));
  await redis.zadd("scores", 2.5, "b", 1, "a");
  await redis.call("JSON.SET", "settings", "$", '{"size":1.0}');
});

afterAll(async () => {
  redis.disconnect();
  await node.close();
});

it.each([
  ["get --redis session:1", "session:1\nAda\n"],
  ["get --redis missing", ""],
  ["get --redis --db=1 session:1", ""],
  ["get --redis session: --prefix --print-value-only", "Ada\nBo\n"],
  ["get --redis s* --prefix --keys-only", "s*:odd\n\n"],
  ["get --redis se --prefix --limit=1", "session:1\nAda\n"],
  ["get --redis settings --print-value-only", '{"size":1.0}\n'],
  ["get --redis scores --print-value-only", '{"a":"1","b":"2.5"}\n'],
  ["get --redis user:1:profile --print-value-only", '{"name":"Ada","7":"\\\\xff"}\n'],
  ["tree --redis se", "se (3)\n├── ssion: (2)\n│   ├── 1\n│   └── 2\n└── ttings\n"],
])("%s", async (line, out) => {
  expect(await control(wordsOf(line))).toEqual({ exit: 0, out, err: "" });
});

it("put keeps the type and the expiry, and del takes a prefix", async () => {
  await printed(wordsOf("put --redis session:1 Eve"));
  await printed(wordsOf("put --redis settings"), { input: "[1, 2]\n" });
  expect([await redis.get("session:1"), await redis.call("JSON.GET", "settings")]).toEqual([
    "Eve",
    "[1,2]",
  ]);
  expect(await redis.ttl("session:1")).toBeGreaterThan(0);
  await redis.mset(
    Object.fromEntries(Array.from({ length: 2_500 }, (_, at) => [`session:x${at}`, at])),
  );
  expect(await printed(wordsOf("del --redis session: --prefix"))).toBe("2502\n");
  expect(await redis.dbsize()).toBe(4);
});

it.each([
  ["put --redis scores 1", "scores is of the type zset, and only strings and JSON can be written"],
  ["edit --redis --editor=false scores", "scores is of the type zset"],
  ["put --redis settings {", "ERR key must be a string"],
  ["get --redis a --rev=1", "--rev cannot be used with --redis"],
  ["del --redis a z", "del --redis needs one key"],
  ["del --db=1 a", "--db needs --redis"],
  ["tree --redis --db=99", "ERR DB index is out of range"],
])("%s is refused", async (line, error) => {
  const { exit, err } = await control(wordsOf(line));
  expect([exit === 0, err]).toEqual([false, expect.stringContaining(error)]);
});

it("edit writes what was typed, unless another client was faster", async () => {
  await printed(wordsOf("edit --redis settings", "--editor=perl -pi -e s/1.0/2/"));
  expect(await redis.call("JSON.GET", "settings")).toBe('{"size":2}');
  const { port } = new URL(node.clientUrl);
  const request = JSON.stringify("*3\r\n$3\r\nSET\r\n$9\r\nsession:1\r\n$3\r\nEve\r\n");
  const interfering = `net.connect(${port}, "127.0.0.1").on("data", () => process.exit()).write(${request})`;
  const editor = `--editor=node -e '${interfering}' && echo mine >`;
  const { exit, err } = await control(wordsOf("edit --redis session:1", editor));
  expect([exit, await redis.get("session:1")]).toEqual([1, "Eve"]);
  expect(err).toContain("session:1 was changed meanwhile, and was not overwritten");
});

it("watch prints the changes under a prefix", async () => {
  using running = new RunningControl(wordsOf("watch --redis session: --prefix"));
  await expect.poll(() => redis.pubsub("CHANNELS"), { timeout: 30_000 }).toHaveLength(1);
  await redis.mset("other", 1, "session:3", "Cy");
  await expect.poll(() => running.out, { timeout: 30_000 }).toBe("PUT\nsession:3\nCy\n");
  await redis.pexpire("session:2", 0);
  await expect.poll(() => running.out, { timeout: 30_000 }).toMatch(/\nDELETE\nsession:2\n\n$/);
  await redis.client("KILL", "TYPE", "PUBSUB");
  expect(await running.end()).toMatchObject({
    err: expect.stringContaining("the connection was closed"),
  });
});

it.each([
  ["tree", "Hint: Redis clients have keys of their own; add --redis\n"],
  ["get session:1", "Hint: Redis clients have such a key; add --redis\n"],
  ["del session:1", "Hint: Redis clients have such a key; add --redis\n"],
  ["get missing", ""],
  [
    "put redis/0/session:2 x",
    "Hint: Redis clients do not see this key of etcd; for theirs: put --redis --db=0 session:2\n",
  ],
])("%s hints at --redis where that is meant", async (line, hint) => {
  const io = new MemoryIo("", {
    ...noTerminal,
    errors: { ...noTerminal.errors, isTerminal: true },
  });
  expect(await runControl(wordsOf(line), { XDG_CONFIG_HOME: "/nonexistent" }, io)).toBe(0);
  expect(/Hint.*\n/.exec(io.err)?.[0] ?? "").toBe(hint);
});
