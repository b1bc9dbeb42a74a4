// Long-running client operations during an outage longer than the call timeout.

import { setTimeout as sleep } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import {
  DeadlineExceededError,
  TooManyRequestsError,
} from "../../../src/client/transport/index.ts";
import { Tokens } from "../../../src/client/transport/tokens.ts";
import { acquireLock, Cache, register } from "../../../src/client/recipes/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { CuttingProxy } from "../../support/cutting-proxy.ts";
import { freePorts } from "../../support/ports.ts";

const patient = { timeout: 20_000 };

async function start() {
  const node = await startNode({ memory: true });
  const proxy = await CuttingProxy.to(new URL(node.clientUrl).host);
  const store = new Quorate({
    endpoints: [proxy.endpoint],
    auth: { username: "a", password: "b" },
  });
  onTestFinished(async () => {
    vi.restoreAllMocks();
    store.close();
    await Promise.all([proxy.close(), node.close()]);
  });
  return { proxy, store, client: store.client };
}

it("renews a lease after an outage that is shorter than its life", async () => {
  const { proxy, client } = await start();
  const renewals = client.leaseKeepAlive((await client.leaseGrant({ ttl: 18 })).id);
  await renewals.next();
  proxy.hold();
  // A third of the life, and more than the time of a call.
  const healed = sleep(11_500).then(() => proxy.heal());
  expect((await renewals.next()).value?.ttl).toBe(18);
  await healed;
});

it("does not renew a lease of a year without a pause", async () => {
  const { client } = await start();
  const { id } = await client.leaseGrant({ ttl: 365 * 86_400 });
  const stop = new AbortController();
  const renewals = client.leaseKeepAlive(id, { signal: stop.signal });
  await renewals.next();
  setTimeout(() => stop.abort(), 200);
  expect((await renewals.next()).done).toBe(true);
});

it("gives up a renewal in time while the client logs in", async () => {
  const { client } = await start();
  vi.spyOn(Tokens.prototype, "current").mockReturnValue(new Promise(() => {}));
  const renewal = client.leaseKeepAliveOnce(1n, { timeoutMs: 100 });
  await expect(renewal).rejects.toThrow(DeadlineExceededError);
});

it.each([new DeadlineExceededError("late"), new TooManyRequestsError()])(
  "resumes a watch after a login has failed with %s",
  async (error) => {
    const { proxy, store } = await start();
    await using watch = store.watch("key");
    await watch.opened();
    const logIn = vi.spyOn(Tokens.prototype, "current").mockRejectedValueOnce(error);
    proxy.cut();
    proxy.heal();
    await expect.poll(() => logIn.mock.calls.length, patient).toBeGreaterThan(0);
    await store.put("key", "value");
    expect((await watch[Symbol.asyncIterator]().next()).value?.kind).toBe("put");
  },
);

it("waits for a lock while the member is overloaded", async () => {
  const { store, client } = await start();
  vi.spyOn(client, "txn").mockRejectedValueOnce(new TooManyRequestsError());
  await using lock = await acquireLock(store, "lock");
  expect(lock.held).toBe(true);
});

it("publishes what an instance has changed while it registered again", async () => {
  const { store, client } = await start();
  await using own = await register(store, "s", { id: "a", address: "a:1", ttlSeconds: 3 });
  const txn = client.txn.bind(client);
  vi.spyOn(client, "txn").mockImplementationOnce(async (...call) => {
    await own.update("draining");
    return txn(...call);
  });
  await client.leaseRevoke((await store.get("s/a"))?.leaseId ?? 0n);
  await expect.poll(async () => (await store.get("s/a"))?.value, patient).toContain("draining");
});

it("reads a cache anew from a store that was set back", async () => {
  const clientUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const first = await startNode({ memory: true, clientUrls: [clientUrl] });
  await using store = new Quorate({ endpoints: [clientUrl] });
  for (const key of ["a", "b", "c"]) {
    await store.put(key, "old");
  }
  await using cache = await Cache.open(store, { prefix: "" }, { checkIntervalMs: 50 });
  await first.close();
  await using _ = await startNode({ memory: true, clientUrls: [clientUrl] });
  await using other = new Quorate({ endpoints: [clientUrl] });
  await other.put("a", "new");
  const values = (): string[] => Array.from(cache.entries(), ({ value }) => value);
  await expect.poll(values, patient).toEqual(["new"]);
  await cache.reached((await other.put("b", "newer")).revision);
  expect(values()).toEqual(["new", "newer"]);
});
