// The wall clock is set while calls are under way and leases are held; the machine is suspended.
// Only `Date` is stepped, for client and member alike: timers and performance.now() go on as they
// do on a machine whose clock is set.

import os from "node:os";
import { syncBuiltinESMExports } from "node:module";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { type Client, connect, keyBytes } from "../../../src/client/transport/index.ts";
import { Tokens } from "../../../src/client/transport/tokens.ts";
import { acquireLock, Cache } from "../../../src/client/recipes/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { CuttingProxy } from "../../support/cutting-proxy.ts";

const hourMs = 3_600_000;
const { uptime } = os;
let node: EmbeddedNode;
let proxy: CuttingProxy;
let client: Client;

beforeAll(async () => {
  node = await startNode({ memory: true });
});
afterAll(() => node.close());
beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() });
  proxy = await CuttingProxy.to(new URL(node.clientUrl).host);
  client = connect({ endpoints: [proxy.endpoint], callTimeoutMs: 1_000, dialTimeoutMs: 500 });
});
afterEach(async () => {
  vi.useRealTimers();
  os.uptime = uptime;
  syncBuiltinESMExports();
  client.close();
  await proxy.close();
});

function stepClock(ms: number): void {
  vi.setSystemTime(Date.now() + ms);
}

/** What a machine that slept looks like: all clocks but the monotonic one went on. */
function suspend(ms: number): void {
  stepClock(ms);
  os.uptime = () => uptime() + ms / 1_000;
  syncBuiltinESMExports();
}

/** How long `call` takes to fail, when the clock is set back shortly after its start. */
async function outcomeOf(call: () => Promise<unknown>): Promise<string> {
  const outcome = call().then(
    () => "succeeded",
    () => "failed",
  );
  setTimeout(() => stepClock(-hourMs), 100);
  return outcome;
}

it("ends calls though the wall clock is set back meanwhile", async () => {
  const key = keyBytes("a");
  await client.put({ key });
  proxy.hold();
  const held = await Promise.all([
    outcomeOf(() => client.range({ key })),
    outcomeOf(() => client.put({ key })),
    outcomeOf(() => client.leaseKeepAliveOnce(7n)),
  ]);
  proxy.cut();
  const store = new Quorate({ endpoints: [proxy.endpoint] });
  const refused = await Promise.all([
    outcomeOf(() => client.put({ key })),
    outcomeOf(() => client.range({ key })),
    outcomeOf(() => client.leaseKeepAliveOnce(7n)),
    outcomeOf(() => store.lease({ ttlSeconds: 5, timeoutMs: 900 })),
  ]);
  store.close();
  // By the wall clock they would still be waiting, for hours.
  expect([...held, ...refused]).toEqual(Array(7).fill("failed"));
});

it("keeps locks and leases when the wall clock is set, whichever way", async () => {
  await using store = new Quorate({ endpoints: [node.clientUrl] });
  await using lock = await acquireLock(store, "clock", { ttlSeconds: 2 });
  for (const ms of [hourMs, -2 * hourMs, 24 * hourMs]) {
    stepClock(ms);
    expect(lock.held).toBe(true);
    // Renewed, by a member whose clock was set as well.
    await new Promise((resolve) => setTimeout(resolve, 800));
    expect(lock.held).toBe(true);
  }
});

it("knows that a lease is over, and a copy old, after the machine was suspended", async () => {
  await using store = new Quorate({ endpoints: [node.clientUrl] });
  const lease = await store.lease({ ttlSeconds: 60 });
  await using cache = await Cache.open(store, { prefix: "" }, { checkIntervalMs: hourMs });
  await expect.poll(() => cache.freshness.ageMs).toBeLessThan(10_000);
  suspend(30_000);
  expect(lease.remainingMs).toBeLessThan(30_000);
  expect(lease.alive).toBe(true);
  suspend(60_000);
  expect(lease.alive).toBe(false);
  expect((await lease.lost).why).toBe("expired");
  expect(cache.freshness.ageMs).toBeGreaterThanOrEqual(60_000);
});

it("logs in once when the clock here is ahead of the one that dates the tokens", async () => {
  const payload = Buffer.from(JSON.stringify({ exp: Date.now() / 1_000 + 60 })).toString(
    "base64url",
  );
  let logins = 0;
  const tokens = new Tokens(() => Promise.resolve(`h.${payload}.${++logins}`));
  await tokens.current();
  stepClock(hourMs);
  await tokens.current();
  tokens.refuse(await tokens.current());
  await tokens.current();
  await tokens.current();
  expect(logins).toBe(2);
});
