// The data store as a cache: keys are evicted before the limit is reached.

import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { silentLogger } from "../../../../src/base/index.ts";
import { configOf } from "../../../../src/server/node-options.ts";
import { startServer } from "../../../../src/server/member-server.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

const quotaBytes = 1_000_000;
const value = "x".repeat(1_000);

let server: Awaited<ReturnType<typeof startServer>>;
let client: Resp3Client;

beforeAll(async () => {
  const config = { ...configOf({ memory: true }), dataQuotaBytes: quotaBytes };
  server = await startServer(config, silentLogger);
  client = await Resp3Client.connect(Number(new URL(server.clientUrls[0] ?? "").port));
});

afterAll(async () => {
  client.close();
  await server.stop();
});

beforeEach(async () => {
  await client.send("FLUSHALL");
});

/** A field of INFO. */
async function info(name: string): Promise<string> {
  const text = String(await client.send("INFO"));
  return new RegExp(`^${name}:(.*)\r$`, "m").exec(text)?.[1] ?? "";
}

/** Writes keys, some at a time; returns the errors. */
async function fill(prefix: string, count: number, options = ""): Promise<Value[]> {
  const replies: Value[] = [];
  for (let at = 0; at < count; at += 50) {
    const some = Array.from({ length: 50 }, (_, i) => `SET ${prefix}${at + i} ${value}${options}`);
    replies.push(...(await Promise.all(some.map((line) => client.send(line)))));
  }
  return replies.filter((reply) => reply !== "OK");
}

test("allkeys-lru: no write fails, and keys that are read survive", async () => {
  expect(await client.send("CONFIG SET maxmemory-policy allkeys-lru")).toBe("OK");
  await fill("read", 50);
  const reading = Array.from({ length: 50 }, (_, i) => `read${i}`).join(" ");
  const usedBytes = async (): Promise<number> => Number(await info("used_memory"));
  for (let round = 0; round < 20; round++) {
    expect(await fill(`new${round}:`, 100)).toEqual([]);
    await client.send(`MGET ${reading}`);
  }
  expect(Number(await client.send(`EXISTS ${reading}`))).toBeGreaterThan(40);
  // Each of the writes that are under way together has found space for itself.
  expect(await usedBytes()).toBeLessThan(quotaBytes * 1.1);
  await expect.poll(usedBytes).toBeLessThanOrEqual(quotaBytes * 0.9);
  // Not more than was needed.
  const countKeys = async (): Promise<number> => Number(await client.send("DBSIZE"));
  expect(await countKeys()).toBeGreaterThan(500);
  // Space is still freed for the last ones.
  const countAll = async (): Promise<number> =>
    (await countKeys()) + Number(await info("evicted_keys"));
  await expect.poll(countAll).toBe(50 + 2_000);
});

test.each([
  ["allkeys-lfu", ""],
  ["volatile-lfu", " EX 1000"],
])("%s: keys that were used often outlast many that came later", async (policy, expiry) => {
  expect(await client.send(`CONFIG SET maxmemory-policy ${policy}`)).toBe("OK");
  const names = (prefix: string): string =>
    Array.from({ length: 50 }, (_, i) => `${policy}${prefix}${i}`).join(" ");
  for (let round = 0; round < 30; round++) {
    await (round === 0 ? fill(`${policy}read`, 50, expiry) : client.send(`MGET ${names("read")}`));
    await fill(`${policy}written`, 50, expiry);
  }
  expect(await fill(`${policy}new`, 2_000, expiry)).toEqual([]);
  expect(await client.send(`EXISTS ${names("read")} ${names("written")}`)).toBeGreaterThan(90);
  expect(await client.send(`OBJECT FREQ ${policy}read0`)).toBeGreaterThan(1);
  expect(await client.send("OBJECT FREQ missing")).toBeNull();
  await client.send("CONFIG SET maxmemory-policy allkeys-lru");
  // Eviction may still be under way, and now takes the oldest keys.
  await client.send("SET newest 1");
  expect(await client.send("OBJECT FREQ newest")).toMatch(/^ERR An LFU maxmemory policy/);
});

test("allkeys-lru: writes that come faster than keys go wait for them", async () => {
  await client.send("CONFIG SET maxmemory-policy allkeys-lru");
  const port = Number(new URL(server.clientUrls[0] ?? "").port);
  const clients = await Promise.all(Array.from({ length: 20 }, () => Resp3Client.connect(port)));
  const script = 'return(redis.call("SET",KEYS[1],ARGV[1]))';
  // Together four times what there is space for.
  const replies = await Promise.all(
    clients.flatMap((each, of) =>
      Array.from({ length: 200 }, (_, at) =>
        each.send(`${at % 10 === 0 ? `EVAL ${script} 1` : "SET"} burst${of}:${at} ${value}`),
      ),
    ),
  );
  clients.forEach((each) => each.close());
  expect(replies.filter((reply) => reply !== "OK")).toEqual([]);
  // What never fits is refused.
  const large = await client.send(`SET large ${"x".repeat(quotaBytes)}`);
  expect(large).toBe("OOM command not allowed when used memory > 'maxmemory'.");
});

test("volatile-lru: keys without a deadline stay, and writes fail when no other is left", async () => {
  await client.send("CONFIG SET maxmemory-policy volatile-lru");
  expect(await fill("kept", 300)).toEqual([]);
  expect(await fill("cached", 1_000, " EX 1000")).toEqual([]);
  expect(Number(await client.send("DBSIZE"))).toBeLessThan(1_000);
  const refused = await fill("more", 1_000);
  expect(new Set(refused)).toEqual(
    new Set(["OOM command not allowed when used memory > 'maxmemory'."]),
  );
  let keys: readonly string[];
  do {
    // The last ones go while writes are refused already.
    keys = (await client.send("KEYS *")) as readonly string[];
  } while (keys.some((key) => key.startsWith("cached")));
  expect(keys.filter((key) => key.startsWith("kept"))).toHaveLength(300);
  expect(keys.filter((key) => key.startsWith("more"))).toHaveLength(1_000 - refused.length);
  const doomed = Array.from({ length: 100 }, (_, at) => `more${at}`).join(" ");
  expect(await client.send(`DEL ${doomed}`)).toBe(100);
  expect(await client.send("SET small enough")).toBe("OK");
});

test("a lower maxmemory evicts at once, and clients hear of the keys", async () => {
  const heard = new Set<Value>();
  let isOver: () => void = () => undefined;
  const over = new Promise<void>((resolve) => {
    isOver = resolve;
  });
  const port = Number(new URL(server.clientUrls[0] ?? "").port);
  const listener = await Resp3Client.connect(port, ([kind, , , key]) => {
    if (kind === "pmessage") {
      heard.add(key as Value);
    }
    if (heard.size === 10) {
      isOver();
    }
  });
  // Its confirmation is no reply, so the one that comes is that of PING.
  const subscribed = listener.send("PSUBSCRIBE __keyevent@0__:evicted");
  void listener.send("PING");
  await subscribed;
  await client.send("CONFIG SET maxmemory-policy volatile-ttl");
  for (let at = 0; at < 100; at++) {
    await client.send(`SET at${at} ${value} EX ${1_000 + at}`);
  }
  await client.send(`CONFIG SET maxmemory ${Number(await info("used_memory")) - 10_000}`);
  await over;
  // Those that would have expired first.
  expect([...heard].slice(0, 10)).toEqual(Array.from({ length: 10 }, (_, at) => `at${at}`));
  await client.send("CONFIG SET maxmemory 0");
  listener.close();
});

test("CONFIG refuses a policy that there is not, in Redis' words", async () => {
  expect(await client.send("CONFIG SET maxmemory 5mb maxmemory-policy allkeys-fifo")).toBe(
    "ERR CONFIG SET failed (possibly related to argument 'maxmemory-policy') - argument(s) must " +
      "be one of the following: noeviction, allkeys-lru, allkeys-random, volatile-lru, " +
      "volatile-random, volatile-ttl, allkeys-lfu, volatile-lfu",
  );
  expect(await client.send("CONFIG GET maxmemory")).toEqual(["maxmemory", "0"]);
});
