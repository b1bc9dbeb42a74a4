// Many concurrent calls over a client's single connection to a member.

import { afterEach, beforeEach, expect, it } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { acquireLock, Quorate } from "../../../src/index.ts";
import { Compare, PutRequest, RangeRequest } from "../../../src/wire/index.ts";
import { ClusterProcesses } from "../../support/processes.ts";

let cluster: ClusterProcesses;
let store: Quorate;

beforeEach(async () => {
  cluster = await ClusterProcesses.start(1);
  store = new Quorate({ endpoints: cluster.endpoints, callTimeoutMs: 15_000 });
});

afterEach(async () => {
  store.close();
  await cluster[Symbol.asyncDispose]();
});

function together<T>(count: number, run: (index: number) => T): Promise<Awaited<T>[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => Promise.resolve(run(index))));
}

async function first<T>(source: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of source) {
    return item;
  }
  return undefined;
}

it("holds thousands of locks, and releases them at once", async () => {
  const locks = [];
  for (let batch = 0; batch < 50; batch++) {
    const acquire = (i: number) => acquireLock(store, `lock-${batch}-${i}`, { ttlSeconds: 60 });
    locks.push(...(await together(50, acquire)));
  }
  expect(await store.count({ prefix: "lock-" })).toBe(2_500);
  await Promise.all(locks.map((lock) => lock.release()));
  expect(await store.count({ prefix: "lock-" })).toBe(0);
});

it("unlocks while more than a thousand calls of the Lock service wait", async () => {
  const { client } = store;
  const [holder, waiter] = await together(2, () => store.lease({ ttlSeconds: 60 }));
  const lockAll = (lease: bigint) =>
    together(1_100, (i) => client.lock({ name: utf8(`l${i}`), lease }));
  await lockAll(holder!.id);
  const waiting = lockAll(waiter!.id);
  await expect.poll(() => store.count({ prefix: "l" }), { timeout: 15_000 }).toBe(2_200);
  await holder!.revoke();
  expect(await waiting).toHaveLength(1_100);
});

it("tells a large value to hundreds of watches", async () => {
  const value = "x".repeat(300_000);
  const watches = await together(400, () => store.watch("key"));
  await Promise.all(watches.map((watch) => watch.opened()));
  await store.put("key", value);
  const keys = await Promise.all(watches.map(async (watch) => (await first(watch))?.key));
  expect(new Set(keys)).toEqual(new Set(["key"]));
});

it("tells a large deletion to many watches", async () => {
  const value = "x".repeat(1_000);
  await together(100, (i) =>
    store
      .txn()
      .do(...Array.from({ length: 100 }, (_, j) => store.op.put(`k${i}-${j}`, value)))
      .commit(),
  );
  const range = { key: utf8("k"), rangeEnd: utf8("l") };
  const watches = await together(12, () => store.client.watch({ ...range, prevKv: true }));
  await Promise.all(watches.map((watch) => watch.opened()));
  await store.delete({ prefix: "k" });
  const counts = await Promise.all(
    watches.map(async (watch) => (await first(watch))?.events.length),
  );
  expect(new Set(counts)).toEqual(new Set([10_000]));
});

it("tells a revision in fragments that are more than may wait", async () => {
  for (let i = 0; i < 90; i++) {
    await store.put(`k${i}`, "x".repeat(1_000_000));
  }
  const range = { key: utf8("k"), rangeEnd: utf8("l") };
  const watch = store.client.watch({ ...range, prevKv: true, fragment: true });
  await watch.opened();
  await store.delete({ prefix: "k" });
  expect((await first(watch))?.events.length).toBe(90);
});

it("writes and locks while several watches are far behind, which miss nothing", async () => {
  const watches = await together(4, () => store.watch("key"));
  await Promise.all(watches.map((watch) => watch.opened()));
  const revisions: number[] = [];
  for (let i = 0; i < 200; i++) {
    revisions.push((await store.put("key", "x".repeat(100_000))).revision);
  }
  const held = await acquireLock(store, "lock");
  const next = acquireLock(store, "lock");
  await expect.poll(() => store.count({ prefix: "lock/" }), { timeout: 15_000 }).toBe(2);
  await held.release();
  await next;
  for (const watch of watches) {
    const heard: number[] = [];
    for await (const { revision } of watch) {
      if (heard.push(revision) === revisions.length) {
        break;
      }
    }
    expect(heard).toEqual(revisions);
  }
});

it("reads more at once than may wait for it, and writes meanwhile", async () => {
  await together(4, (i) => store.put(`large/${i}`, "x".repeat(1_000_000)));
  const range = { key: utf8("large/"), rangeEnd: utf8("large0") };
  const [counts] = await Promise.all([
    together(50, async () => (await store.client.range(range)).kvs.length),
    together(50, () => store.put("small", "x")),
  ]);
  expect(new Set(counts)).toEqual(new Set([4]));
  expect((await store.get("small"))?.version).toBe(50);
});

it("takes more calls at once than Node.js can queue, after many that gave up", async () => {
  await store.put("key", "");
  await together(3_000, () => store.get("key", { timeoutMs: 1 }).catch(() => undefined));
  await together(3_000, () => store.watch("other").close());
  await together(7_000, () => store.put("key", ""));
  expect((await store.get("key"))?.version).toBe(7_001);
});

it("leaves nothing open on the member, however soon calls are cancelled", async () => {
  const { client } = store;
  const name = utf8("lock");
  await client.lock({ name, lease: (await store.lease({ ttlSeconds: 60 })).id });
  const { id: lease } = await store.lease({ ttlSeconds: 60 });
  for (let microtasks = 0; microtasks < 30; microtasks++) {
    const stop = new AbortController();
    const { signal } = stop;
    store.watch("key", { signal });
    const options = { signal, timeoutMs: Number.POSITIVE_INFINITY };
    const waiting = client.lock({ name, lease }, options).catch(() => undefined);
    for (let i = 0; i < microtasks; i++) {
      await Promise.resolve();
    }
    stop.abort();
    await waiting;
    await store.put("key", "");
  }
  const openStreams = async () => {
    const metrics = await (await fetch(`http://${cluster.endpoints[0]}/metrics`)).text();
    return /^etcd_debugging_mvcc_watch_stream_total (\d+)/m.exec(metrics)?.[1];
  };
  await expect.poll(openStreams, { timeout: 10_000 }).toBe("0");
  await expect.poll(() => store.count({ prefix: "lock" }), { timeout: 10_000 }).toBe(1);
});

const valueOf = (index: number, sizeBytes: number): Buffer => Buffer.alloc(sizeBytes, `${index} `);

it.for([
  [150, 1_000_000],
  [700, 200_000],
] as const)("takes %i puts of %i bytes at once", async ([count, sizeBytes]) => {
  const value = valueOf(0, sizeBytes);
  await together(count, () => store.client.put({ key: utf8("key"), value }));
  expect((await store.get("key"))?.version).toBe(count);
});

it.for(["put", "deleteRange", "txn"] as const)(
  "returns more pairs at once than may wait for it: %s",
  async (kind) => {
    const { client } = store;
    const count = 120;
    for (let i = 0; i < count; i++) {
      await client.put({ key: utf8(`k${i}`), value: valueOf(i, 1_000_000) });
    }
    const txn = async (key: Uint8Array) => {
      const put = { request: { kind: "requestPut", value: PutRequest.create({ key }) } } as const;
      const get = {
        request: { kind: "requestRange", value: RangeRequest.create({ key }) },
      } as const;
      const isNew = Compare.create({ key, targetUnion: { kind: "version", value: 0 } });
      const { responses } = await client.txn({ compare: [isNew], success: [put], failure: [get] });
      const { response } = responses[0]!;
      return response?.kind === "responseRange" ? response.value.kvs[0] : undefined;
    };
    const calls = {
      put: async (key: Uint8Array) => (await client.put({ key, prevKv: true })).prevKv,
      deleteRange: async (key: Uint8Array) =>
        (await client.deleteRange({ key, prevKv: true })).prevKvs[0],
      txn,
    };
    const pairs = await together(count, (i) => calls[kind](utf8(`k${i}`)));
    expect(pairs.findIndex((pair, i) => !valueOf(i, 1_000_000).equals(pair!.value))).toBe(-1);
    const writeCount = kind === "txn" ? count : 2 * count;
    expect((await store.put("last", "")).revision).toBe(writeCount + 2);
  },
);

it("streams more ranges at once than may wait for it", async () => {
  await together(3, (i) => store.put(`k${i}`, "x".repeat(600_000)));
  const counts = await together(150, async () => {
    let count = 0;
    for await (const { kvs } of store.client.rangeStream({ key: utf8("k"), rangeEnd: utf8("l") })) {
      count += kvs.length;
    }
    return count;
  });
  expect(new Set(counts)).toEqual(new Set([3]));
});
