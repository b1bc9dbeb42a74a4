// The adapters behind the interfaces of other packages, with those packages and a member. That the
// types fit is checked by examples/documents.test.ts, which compiles the programs of
// docs/adapters.md.

import { createRequire } from "node:module";
import express from "express";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { quorateStore } from "../../../src/client/recipes/adapters/cache-manager.ts";
import { RateLimitStore } from "../../../src/client/recipes/adapters/express-rate-limit.ts";
import { KeyvQuorate } from "../../../src/client/recipes/adapters/keyv.ts";
import quorateDriver from "../../../src/client/recipes/adapters/unstorage.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { startTestNode, type TestMember } from "../../../src/testing/index.ts";

// Without their types, the project compiles where they are not installed.
const load = createRequire(import.meta.url);
const { rateLimit } = load("express-rate-limit");
const { createStorage } = load("unstorage");

let node: TestMember;
let store: Quorate;
/** Another one for each test. */
let prefix = "";
let tests = 0;

beforeAll(async () => {
  node = await startTestNode();
  store = new Quorate({ endpoints: [node.endpoint] });
});
afterAll(async () => {
  store?.close();
  await node?.[Symbol.asyncDispose]();
});
beforeEach(() => {
  prefix = `test${++tests}/`;
});

/** Until the member has deleted a key below the prefix because its time was over. */
async function untilExpired(key: string): Promise<void> {
  await vi.waitUntil(async () => (await store.get(`${prefix}${key}`)) === undefined, {
    timeout: 20_000,
  });
}

const keyvs = [
  { version: 5, Keyv: load("keyv5").Keyv, keyPrefix: "keyv:" },
  { version: 6, Keyv: load("keyv").Keyv, keyPrefix: "" },
];

describe.each(keyvs)("keyv $version", ({ Keyv, keyPrefix }) => {
  it("keeps values of any kind, one or many at a time", async () => {
    const keyv = new Keyv({ store: new KeyvQuorate(store, { prefix }) });
    await keyv.set("a", { b: [1, null, "c"] });
    await keyv.setMany([
      { key: "x", value: 1 },
      { key: "y", value: false, ttl: 60_000 },
    ]);
    expect(await keyv.get("a")).toEqual({ b: [1, null, "c"] });
    expect(await keyv.getMany(["x", "none", "y"])).toEqual([1, undefined, false]);
    expect([await keyv.has("a"), await keyv.has("none")]).toEqual([true, false]);
    expect([await keyv.delete("a"), await keyv.delete("a")]).toEqual([true, false]);
  });

  it("ends a value to the millisecond, and frees its key", async () => {
    const keyv = new Keyv({ store: new KeyvQuorate(store, { prefix }) });
    await keyv.set("a", "1", 700);
    expect(await keyv.get("a")).toBe("1");
    const { leaseId = 0n } = (await store.get(`${prefix}${keyPrefix}a`)) ?? {};
    expect((await store.client.leaseTimeToLive({ id: leaseId })).grantedTtl).toBe(2);
    await untilExpired(`${keyPrefix}a`);
    expect(await keyv.get("a")).toBeUndefined();
  });

  it("clears and iterates over one namespace, and not one whose name begins alike", async () => {
    const [one, other] = ["one", "one-more"].map(
      (namespace) => new Keyv({ store: new KeyvQuorate(store, { prefix }), namespace }),
    );
    await one.set("a", 1);
    await other.set("a", 2);
    const entries: unknown[] = [];
    for await (const entry of one.iterator?.(undefined) ?? []) {
      entries.push(entry);
    }
    expect(entries).toEqual([["a", 1]]);
    await one.clear();
    expect([await one.get("a"), await other.get("a")]).toEqual([undefined, 2]);
  });

  it("emits what fails, and closes the store that it has opened", async () => {
    const keyv = new Keyv({ store: new KeyvQuorate({ endpoints: [node.endpoint] }, { prefix }) });
    const errors: unknown[] = [];
    keyv.on("error", (error: unknown) => errors.push(error));
    await keyv.set("a", 1);
    await keyv.disconnect();
    expect(await keyv.get("a")).toBeUndefined();
    expect(await keyv.set("a", 2)).toBe(false);
    expect(errors).toHaveLength(2);
    expect(await store.count({ prefix })).toBe(1);
  });
});

it.each([
  ...keyvs.map((keyv) => ({ ...keyv, manager: "cache-manager7" })),
  ...keyvs.slice(1).map((keyv) => ({ ...keyv, manager: "cache-manager" })),
])("is a store of $manager with Keyv $version", async ({ manager, Keyv, keyPrefix }) => {
  const { createCache } = load(manager);
  const cache = createCache({ stores: [quorateStore(Keyv, store, { prefix })], ttl: 60_000 });
  const compute = vi.fn<() => Promise<string>>(async () => "loaded");
  expect(await cache.wrap("a", compute)).toBe("loaded");
  expect(await cache.wrap("a", compute)).toBe("loaded");
  expect(compute).toHaveBeenCalledTimes(1);
  await cache.mset([
    { key: "b", value: 1 },
    { key: "c", value: 2, ttl: 500 },
  ]);
  expect(await cache.mget(["a", "b", "none"])).toEqual(["loaded", 1, undefined]);
  expect(await cache.ttl("a")).toBeGreaterThan(Date.now());
  await untilExpired(`${keyPrefix}c`);
  expect(await cache.get("c")).toBeUndefined();
  await cache.del("a");
  expect(await cache.get("a")).toBeUndefined();
  await cache.clear();
  expect(await store.count({ prefix })).toBe(0);
});

describe("unstorage", () => {
  it("keeps items, finds them by their beginning, and clears them", async () => {
    const storage = createStorage({ driver: quorateDriver({ store, prefix }) });
    await storage.setItem("a:1", { b: 1 });
    await storage.setItems([
      { key: "a:2", value: "2" },
      { key: "ab", value: "3" },
    ]);
    await storage.setItemRaw("raw", new Uint8Array([0, 255]));
    expect(await storage.getItem("a:1")).toEqual({ b: 1 });
    expect(await storage.getItem("none")).toBeNull();
    expect(await storage.getItems(["a:1", "none"])).toMatchObject([
      { key: "a:1", value: { b: 1 } },
      { key: "none", value: null },
    ]);
    expect([...((await storage.getItemRaw("raw")) ?? [])]).toEqual([0, 255]);
    expect((await storage.getKeys("a")).sort()).toEqual(["a:1", "a:2"]);
    await storage.removeItem("a:1");
    expect([await storage.hasItem("a:1"), await storage.hasItem("a:2")]).toEqual([false, true]);
    await storage.clear();
    expect(await store.count({ prefix })).toBe(0);
  });

  it("takes a store alone and a time of 0, and outlives a listener that throws", async () => {
    const storage = createStorage({ driver: quorateDriver(store) });
    const heard: string[] = [];
    const warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
    await storage.watch((_: string, key: string) => {
      heard.push(key);
      throw new Error("a mistake");
    });
    await storage.setItem("a", 1, { ttl: 0 });
    await storage.setItem("b", 2);
    await expect.poll(() => heard).toEqual(["a", "b"]);
    await storage.unwatch();
    warnings.mockRestore();
  });

  it("ends items, and tells of what other processes change", async () => {
    const driver = quorateDriver({ endpoints: [node.endpoint], prefix, ttl: 300 });
    const storage = createStorage({ driver });
    const events: string[] = [];
    const unwatch = await storage.watch((event: string, key: string) =>
      events.push(`${event} ${key}`),
    );
    const other = createStorage({ driver: quorateDriver({ store, prefix }) });
    await other.setItem("a", "1", { ttl: 1 });
    await storage.setItem("b", "2");
    await vi.waitUntil(() => events.length === 3, { timeout: 20_000 });
    expect(events).toEqual(["update a", "update b", "remove a"]);
    expect((await store.get(`${prefix}b`))?.leaseId).toBeDefined();
    await unwatch();
    await storage.dispose();
    await expect(storage.getItem("b")).rejects.toThrow("closed");
  });
});

describe("express-rate-limit", () => {
  const windowMs = 60_000;

  it("counts the requests of all processes together", async () => {
    const servers = [1, 2].map(() => {
      const app = express();
      const limiter = rateLimit({
        windowMs,
        limit: 5,
        legacyHeaders: false,
        standardHeaders: "draft-7",
        store: new RateLimitStore(store, { prefix }),
      });
      app.get("/", limiter, (_request, response) => {
        response.send("ok");
      });
      return app.listen(0, "127.0.0.1");
    });
    try {
      const statuses = await Promise.all(
        Array.from({ length: 8 }, async (_, i) => {
          const server = servers[i % 2];
          if (server?.listening === false) {
            await new Promise((resolve) => server.once("listening", resolve));
          }
          const address = server?.address() as { readonly port: number };
          const response = await fetch(`http://127.0.0.1:${address.port}/`);
          await response.text();
          return response.status;
        }),
      );
      expect(statuses.sort((a, b) => a - b)).toEqual([200, 200, 200, 200, 200, 429, 429, 429]);
    } finally {
      await Promise.all(
        servers.map(
          (server) =>
            new Promise((resolve) => {
              server.close(resolve);
              server.closeAllConnections();
            }),
        ),
      );
    }
  });

  it("numbers hits, takes them back, and forgets a client", async () => {
    const [one, other] = [1, 2].map(() => new RateLimitStore(store, { prefix })) as [
      RateLimitStore,
      RateLimitStore,
    ];
    const hits = await Promise.all(
      Array.from({ length: 20 }, (_, i) => (i % 2 === 0 ? one : other).increment("a")),
    );
    const numbers = hits.map(({ totalHits }) => totalHits).sort((a, b) => a - b);
    expect(numbers).toEqual(Array.from({ length: 20 }, (_, i) => i + 1));
    expect(new Set(hits.map(({ resetTime }) => resetTime.getTime())).size).toBe(1);
    await one.decrement("a");
    expect(await other.get("a")).toMatchObject({ totalHits: 19 });
    await one.resetKey("a");
    expect(await other.get("a")).toBeUndefined();
    await one.increment("b");
    await one.resetAll();
    expect(await store.count({ prefix })).toBe(0);
  });

  it("begins a new window when one is over, and keeps nothing of those who left", async () => {
    const limits = new RateLimitStore(store, { prefix });
    limits.init({ windowMs: 300 });
    const first = await limits.increment("a");
    await vi.waitUntil(() => Date.now() >= first.resetTime.getTime(), { timeout: 20_000 });
    expect(await limits.get("a")).toBeUndefined();
    const second = await limits.increment("a");
    expect(second.totalHits).toBe(1);
    expect(second.resetTime.getTime()).toBeGreaterThan(first.resetTime.getTime());
    await untilExpired("a");
  });
});
