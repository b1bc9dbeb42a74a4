// Keys with a time to live, on one real server of each kind. etcd's does not know them, so there
// the client grants a lease for each.

import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type Client, LeaseNotFoundError } from "../../../src/client/transport/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { isInstalled, startTarget, type Target, targetNames } from "./targets.ts";

/** Counts what is sent to change the store. */
function countCalls(client: Client): () => number {
  const calls = (["put", "txn", "leaseGrant"] as const).map((name) => vi.spyOn(client, name));
  return () => calls.reduce((sum, { mock }) => sum + mock.calls.length, 0);
}

describe.each(targetNames.filter(isInstalled))("%s", (name) => {
  let target: Target;
  let store: Quorate;

  beforeAll(async () => {
    target = await startTarget(name);
    store = new Quorate({ endpoints: target.endpoints });
  });
  afterAll(async () => {
    store?.close();
    await target?.[Symbol.asyncDispose]();
  });

  it("ends a key when its time is over, never before, as a deletion", async () => {
    const watch = store.watch({ prefix: "end/" });
    await watch.opened();
    const beganAt = performance.now();
    await store.put("end/a", "1", { ttl: 2 });
    expect((await store.get("end/a"))?.value).toBe("1");
    const kinds: string[] = [];
    for await (const { kind, key } of watch) {
      kinds.push(`${kind} ${key}`);
      if (kind === "delete") {
        break;
      }
    }
    expect(kinds).toEqual(["put end/a", "delete end/a"]);
    expect(performance.now() - beganAt).toBeGreaterThanOrEqual(2_000);
    expect(await store.get("end/a")).toBeUndefined();
  });

  it("keeps a key that is put again without a time", async () => {
    const watch = store.watch({ prefix: "again/" });
    await watch.opened();
    await store.put("again/a", "1", { ttl: 1 });
    await store.put("again/b", "1", { ttl: 1 });
    await store.put("again/a", "2");
    for await (const { kind, key } of watch) {
      if (kind === "delete") {
        expect(key).toBe("again/b");
        break;
      }
    }
    expect(await store.get("again/a")).toMatchObject({ value: "2", leaseId: undefined });
  });

  it("gives keys a time in every way of writing", async () => {
    await store.create("way/create", "1", { ttl: 300 });
    const { revision } = await store.put("way/update", "1");
    await store.update("way/update", "2", revision, { ttl: 300 });
    const put = store.op.put("way/txn", "1", { ttl: 300 });
    await store
      .txn()
      .do(put, store.op.put("way/other", "1", { ttl: 600 }))
      .commit();
    await store.stm(async (view) => {
      await view.put("way/stm", "1", { ttl: 300 });
      expect(await view.get("way/stm")).toMatchObject({ value: "1", leaseId: undefined });
    });
    const entries = await store.range({ prefix: "way/" }).list();
    expect(entries.entries).toHaveLength(5);
    for (const { key, leaseId = 0n } of entries.entries) {
      const { ttl } = await store.client.leaseTimeToLive({ id: leaseId });
      expect(ttl, key).toBeGreaterThan(key === "way/other" ? 500 : 200);
      expect(ttl, key).toBeLessThanOrEqual(key === "way/other" ? 601 : 301);
    }
  });

  it("needs one call, and a second one for a server that does not know it", async () => {
    const own = new Quorate({ endpoints: target.endpoints });
    const calls = countCalls(own.client);
    await own.put("calls/first", "1", { ttl: 60 });
    expect(calls()).toBe(name === "etcd" ? 3 : 1);
    await own.put("calls/second", "1", { ttl: 60 });
    expect(calls()).toBe(name === "etcd" ? 5 : 2);
    own.close();
  });

  it("says that another lease of a transaction is not there", async () => {
    const own = new Quorate({ endpoints: target.endpoints });
    const timed = own.op.put("other/timed", "1", { ttl: 60 });
    const txn = own.txn().do(timed, own.op.put("other/leased", "1", { lease: 123_456n }));
    await expect(txn.commit()).rejects.toBeInstanceOf(LeaseNotFoundError);
    expect(await own.count({ prefix: "other/" })).toBe(0);
    own.close();
  });

  it("refuses times that are none, and a time beside a lease", async () => {
    for (const ttl of [0, -1, Number.NaN, Number.POSITIVE_INFINITY]) {
      await expect(store.put("a", "1", { ttl })).rejects.toThrow(RangeError);
    }
    await expect(store.put("a", "1", { ttl: 1, lease: 5n })).rejects.toThrow("either a ttl or");
    await expect(store.put("a", "1", { ttl: 1, keepLease: true })).rejects.toThrow(TypeError);
  });

  describe("the cache", () => {
    it("sets, reads and deletes values of any kind", async () => {
      const cache = store.cache();
      await cache.set("a", { name: "Ada", tags: ["x"] }, { ttl: 60 });
      await cache.set("b", null);
      expect(await cache.get("a")).toEqual({ name: "Ada", tags: ["x"] });
      expect(await cache.get("b")).toBeNull();
      expect(await cache.get("c")).toBeUndefined();
      expect([await cache.has("a"), await cache.has("c")]).toEqual([true, false]);
      expect([await cache.delete("a"), await cache.delete("a")]).toEqual([true, false]);
      await expect(cache.set("d", undefined)).rejects.toThrow("no JSON");
    });

    it("reads and sets many at once, and clears only its own", async () => {
      const cache = store.cache<number>({ prefix: "many/", ttl: 300 });
      const keys = Array.from({ length: 250 }, (_, i) => `${i}`);
      await cache.setMany(keys.map((key) => [key, Number(key)]));
      expect(await cache.getMany([...keys, "none"])).toEqual([...keys.map(Number), undefined]);
      expect((await store.get("many/0"))?.leaseId).toBeDefined();
      await store.put("manyfold", "1");
      await cache.clear();
      expect(await store.count({ prefix: "many" })).toBe(1);
    });

    it("loads a value once for all who wait for it", async () => {
      const cache = store.cache<string>({ prefix: "load/" });
      const load = vi.fn<() => Promise<string>>(async () => "loaded");
      const asked = Array.from({ length: 5 }, () => cache.getOrSet("a", load, { ttl: 60 }));
      expect(await Promise.all(asked)).toEqual(Array(5).fill("loaded"));
      expect(await cache.getOrSet("a", load)).toBe("loaded");
      expect(load).toHaveBeenCalledTimes(1);
      const failing = cache.getOrSet("b", () => Promise.reject(new Error("no source")));
      await expect(failing).rejects.toThrow("no source");
      expect(await cache.getOrSet("b", () => "later")).toBe("later");
    });
  });
});
