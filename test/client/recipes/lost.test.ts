// Lease-based recipes report a loss, but not a voluntary release, so that a program that exits on a
// loss does not exit on success.

import { afterAll, beforeAll, expect, it } from "vitest";
import {
  acquireLock,
  Election,
  enterTogether,
  Queue,
  withLock,
} from "../../../src/client/recipes/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";

interface Held extends AsyncDisposable {
  readonly signal: AbortSignal;
  onLost(listener: (error: Error) => void): () => void;
}

/** One of each kind, held at the same time. */
async function holdAll(store: Quorate, ttlSeconds: number): Promise<readonly Held[]> {
  const queue = new Queue(store, "queue", { ttlSeconds });
  await queue.push(1);
  return await Promise.all([
    store.lease({ ttlSeconds }),
    acquireLock(store, "lock", { ttlSeconds }),
    new Election(store, "election").campaign("me", { ttlSeconds }),
    queue.take(),
    enterTogether(store, "round", 1, { ttlSeconds }),
  ]);
}

let node: EmbeddedNode;
let other: Quorate;

beforeAll(async () => {
  node = await startNode({ memory: true });
  other = new Quorate({ endpoints: [node.clientUrl] });
});
afterAll(async () => {
  other?.close();
  await node?.close();
});

function collectLosses(all: readonly Held[]): readonly Error[] {
  const losses: Error[] = [];
  for (const held of all) {
    held.onLost((error) => losses.push(error));
  }
  return losses;
}

it("what its holder gives up is not lost", async () => {
  await using store = new Quorate({ endpoints: [node.clientUrl] });
  const all = await holdAll(store, 60);
  const losses = collectLosses(all);
  for (const held of all) {
    await held[Symbol.asyncDispose]();
    expect(held.signal.reason).toMatchObject({ released: true });
  }
  expect(losses).toEqual([]);
});

it("what is held when the store is closed is not lost", async () => {
  const store = new Quorate({ endpoints: [node.clientUrl] });
  const all = await holdAll(store, 2);
  const losses = collectLosses(all);
  store.close();
  for (const { signal } of all) {
    expect(signal.reason).toMatchObject({ released: true });
  }
  expect(losses).toEqual([]);
});

it("what is lost is told once, also to who asks later, and not to who has left", async () => {
  await using store = new Quorate({ endpoints: [node.clientUrl] });
  const all = await holdAll(store, 2);
  const left: Error[] = [];
  for (const held of all) {
    held.onLost((error) => left.push(error))();
  }
  const losses = collectLosses(all);
  for (const { id } of (await other.client.leases()).leases) {
    await other.client.leaseRevoke(id);
  }
  await expect.poll(() => losses.length, { timeout: 10_000 }).toBe(all.length);
  expect(losses.filter((error) => !("released" in error && error.released === false))).toEqual([]);
  expect(collectLosses(all)).toHaveLength(all.length);
  for (const held of all) {
    await held[Symbol.asyncDispose]();
  }
  expect([losses.length, left.length]).toEqual([all.length, 0]);
});

it("withLock rejects if the lock was lost during the work, and not if that released it", async () => {
  const losing = withLock(other, "work", async (lock) => {
    await other.delete(lock.key);
    await lock.lost;
  });
  await expect(losing).rejects.toMatchObject({ name: "HoldLostError", why: "deleted" });
  await expect(withLock(other, "work", (lock) => lock.release())).resolves.toBeUndefined();
});
