// The client with overlapping calls, truncated history, and very long durations.

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { CallAbortedError, DeadlineExceededError } from "../../../src/client/transport/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { startTestNode, type TestMember } from "../../../src/testing/index.ts";

let node: TestMember;
let store: Quorate;

beforeAll(async () => {
  node = await startTestNode();
  store = new Quorate({ endpoints: [node.endpoint] });
});
afterAll(async () => {
  store.close();
  await node.stop();
});

it("stm reads at one revision what is asked for together", async () => {
  const setBoth = (value: string): Promise<unknown> =>
    store.txn().do(store.op.put("a", value), store.op.put("b", value)).commit();
  await setBoth("old");
  const range = store.client.range.bind(store.client);
  let turn: Promise<unknown> = Promise.resolve();
  // A write comes between any two reads.
  const reads = vi.spyOn(store.client, "range").mockImplementation((request, options) => {
    const reply = turn.then(() => range(request, options));
    turn = reply.then(() => setBoth("new"));
    return reply;
  });
  onTestFinished(() => reads.mockRestore());
  const { result } = await store.stm((view) => Promise.all([view.get("a"), view.get("b")]));
  expect(result.map((entry) => entry?.value)).toEqual(["old", "old"]);
  await turn;
});

it("stm begins anew when its revision is compacted", async () => {
  let runs = 0;
  const { attempts } = await store.stm(async (view) => {
    await view.get("a");
    if (runs++ === 0) {
      await store.client.compact({ revision: (await store.put("other", "")).revision });
    }
    await view.get("b");
  });
  expect(attempts).toBe(2);
});

it("a watch tells the revision up to which its events were read", async () => {
  const { revision } = await store.put("w/1", "");
  await store.txn().do(store.op.put("w/2", ""), store.op.put("w/3", "")).commit();
  await store.put("w/4", "");
  const watch = store.watch({ prefix: "w/" }, { fromRevision: revision });
  const read: number[] = [];
  for await (const { key } of watch) {
    read.push(watch.revision - revision);
    if (key === "w/4") {
      break;
    }
  }
  expect(read).toEqual([0, 0, 1, 2]);
});

it("keeps a byte order mark at the beginning of a key and of a text", async () => {
  const marked = store.namespace("marked/");
  await marked.put("\ufeffa", "\ufeffid,name");
  const { entries } = await marked.range({ prefix: "" }).list();
  expect(entries).toMatchObject([{ key: "\ufeffa", value: "\ufeffid,name" }]);
});

it("a signal ends the wait of one caller of getOrSet, and of no other", async () => {
  const cache = store.cache();
  const loaded = new AbortController();
  const load = async (): Promise<string> => {
    await (loaded.signal.aborted || once(loaded.signal, "abort"));
    return "value";
  };
  const leaving = new AbortController();
  const calls = [leaving.signal, undefined, leaving.signal].map((signal) =>
    cache.getOrSet("shared", load, { signal }).catch((error: unknown) => error),
  );
  leaving.abort();
  expect([await calls[0], await calls[2]]).toEqual(Array(2).fill(expect.any(CallAbortedError)));
  loaded.abort();
  expect(await calls[1]).toBe("value");
});

it("getOrSet does not overwrite what was set while it loaded", async () => {
  const cache = store.cache();
  const load = (): Promise<string> => cache.set("raced", "new").then(() => "old");
  expect([await cache.getOrSet("raced", load), await cache.get("raced")]).toEqual(["new", "new"]);
});

it("the time limit of a call holds while the client logs in", async () => {
  const silent = createServer((socket) => socket.resume());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void silent.close());
  await using own = new Quorate({
    endpoints: [`127.0.0.1:${(silent.address() as AddressInfo).port}`],
    auth: { username: "ann", password: "secret" },
    callTimeoutMs: 600_000,
    dialTimeoutMs: 600_000,
  });
  await expect(own.get("a", { timeoutMs: 50 })).rejects.toThrow(DeadlineExceededError);
});

it("a lease of 90 days is not renewed at once", async () => {
  const renewals = vi.spyOn(store.client, "leaseKeepAliveOnce");
  onTestFinished(() => renewals.mockRestore());
  await using lease = await store.lease({ ttlSeconds: 90 * 86_400 });
  for (let at = 0; at < 20; at++) {
    await store.put("lasting", "", { lease });
  }
  expect(renewals).not.toHaveBeenCalled();
});
