// Puts that ask for a time to live, through the services. Time passes when a test says so.

import { describe, expect, it } from "vitest";
import { toLeaseId, utf8 } from "../../../src/base/index.ts";
import {
  LeaseGrantRequest,
  PutRequest,
  type RequestOp,
  TxnRequest,
  TxnResponse,
} from "../../../src/wire/index.ts";
import { makeWorld, type World, type WorldOptions } from "./harness.ts";

async function put(world: World, name: string, ttlSeconds: number): Promise<bigint> {
  const key = utf8(name);
  const request = PutRequest.create({ key, lease: BigInt(-ttlSeconds) });
  await world.call("/etcdserverpb.KV/Put", PutRequest.encode(request));
  return leaseOf(world, name);
}

function leaseOf(world: World, name: string): bigint {
  return world.node.store.latest(utf8(name))?.lease ?? 0n;
}

/** What was granted, seconds. */
function granted(world: World): number[] {
  return world.node.proposed
    .filter(({ kind }) => kind === "leaseGrant")
    .map(({ body }) => LeaseGrantRequest.decode(body).ttl);
}

function worldOf(options: WorldOptions = {}): World {
  const world = makeWorld(options);
  // What is wrong near 0 may be right later.
  world.clock.advance(12_345_678);
  return world;
}

describe("a put with a time to live", () => {
  it("gets a lease that lasts as long, in the log right before it", async () => {
    const world = worldOf();
    const lease = await put(world, "a", 60);
    expect(world.node.proposed.map(({ kind }) => kind)).toEqual(["leaseGrant", "put"]);
    expect(granted(world)).toEqual([61]);
    expect(world.node.leaseTtls.get(toLeaseId(lease))).toBe(61);
  });

  it("shares its lease with keys that end within the same second, or thousandth", async () => {
    for (const [ttlSeconds, withinMs] of [
      [60, 1_000],
      [86_400, 64_000],
    ] as const) {
      const world = worldOf();
      const first = await put(world, "first", ttlSeconds);
      world.clock.advance(withinMs);
      expect(await put(world, "second", ttlSeconds)).toBe(first);
      // One that began later would end too early with that lease.
      world.clock.advance(1);
      expect(await put(world, "third", ttlSeconds)).not.toBe(first);
      expect(granted(world)).toEqual(Array(2).fill(ttlSeconds + withinMs / 1000));
    }
  });

  it("never ends early, nor late by more than that, whatever times meet", async () => {
    const world = worldOf();
    const ends = new Map<bigint, number>();
    let grants = 0;
    for (let i = 0; i < 200; i++) {
      // Beyond 4,096 s leases are shared for longer.
      const ttlSeconds = 4_066 + ((i * 7_919) % 60);
      const lease = await put(world, `${i}`, ttlSeconds);
      const nowMs = world.clock.monotonicMs();
      if (!ends.has(lease)) {
        grants++;
        ends.set(lease, nowMs + (world.node.leaseTtls.get(toLeaseId(lease)) ?? 0) * 1000);
      }
      const lateMs = (ends.get(lease) ?? 0) - (nowMs + ttlSeconds * 1000);
      expect(lateMs).toBeGreaterThanOrEqual(0);
      // A thousandth of its time.
      expect(lateMs).toBeLessThanOrEqual(ttlSeconds);
      world.clock.advance(100);
    }
    expect(grants).toBeLessThan(100);
  });

  it("needs a lease for each thousand keys", async () => {
    const world = worldOf();
    await Promise.all(Array.from({ length: 1_500 }, (_, i) => put(world, `${i}`, 60)));
    expect(granted(world)).toHaveLength(2);
  });

  it("gets what the cluster can keep when that is longer", async () => {
    const world = worldOf({ electionTimeoutMs: 10_000 });
    const first = await put(world, "a", 1);
    expect(granted(world)).toEqual([15]);
    expect(await put(world, "b", 1)).toBe(first);
  });

  it("works in a transaction, with different times and inside others", async () => {
    const world = worldOf();
    const timed = (name: string, ttlSeconds: number): RequestOp => ({
      request: {
        kind: "requestPut",
        value: PutRequest.create({ key: utf8(name), lease: BigInt(-ttlSeconds) }),
      },
    });
    const inner = TxnRequest.create({ success: [timed("c", 60)] });
    const success = [
      timed("a", 60),
      timed("b", 3600),
      { request: { kind: "requestTxn", value: inner } } as const,
      { request: { kind: "requestPut", value: PutRequest.create({ key: utf8("d") }) } } as const,
    ];
    const bytes = TxnRequest.encode(TxnRequest.create({ success }));
    const reply = TxnResponse.decode(await world.call("/etcdserverpb.KV/Txn", bytes));
    expect(reply.responses).toHaveLength(4);
    const [a, b, c, d] = ["a", "b", "c", "d"].map((name) => leaseOf(world, name));
    expect(world.node.leaseTtls.get(toLeaseId(a ?? 0n))).toBe(61);
    expect(world.node.leaseTtls.get(toLeaseId(b ?? 0n))).toBe(3602);
    expect([c, d]).toEqual([a, 0n]);
  });

  it("is attached to a lease that a client has granted under such a number", async () => {
    const world = worldOf();
    const bytes = LeaseGrantRequest.encode({ id: -60n, ttl: 5 });
    await world.call("/etcdserverpb.Lease/LeaseGrant", bytes);
    expect(toLeaseId(await put(world, "a", 60))).toBe(toLeaseId(-60n));
  });

  it("gets another lease when somebody has revoked the shared one", async () => {
    const world = worldOf();
    const first = await put(world, "a", 60);
    world.node.leaseTtls.delete(toLeaseId(first));
    const second = await put(world, "b", 60);
    expect(second).not.toBe(first);
    expect(world.node.leaseTtls.has(toLeaseId(second))).toBe(true);
  });

  it("gets another lease when the machine was suspended meanwhile", async () => {
    const world = worldOf();
    const first = await put(world, "a", 60);
    const { wallMs } = world.clock;
    world.clock.wallMs = () => wallMs.call(world.clock) + 30_000;
    expect(await put(world, "b", 60)).not.toBe(first);
  });

  it("fails with the reason when no lease can be granted, and works when one can", async () => {
    const world = worldOf({ leasesMax: 1 });
    await put(world, "a", 60);
    const refused = [put(world, "b", 120), put(world, "c", 120)];
    const reasons = await Promise.allSettled(refused);
    for (const reason of reasons) {
      expect(reason).toMatchObject({ reason: { message: expect.stringContaining("too many") } });
    }
    world.node.leaseTtls.clear();
    expect(await put(world, "b", 120)).not.toBe(0n);
  });

  it("is refused below the shortest number that means a time", async () => {
    const world = worldOf();
    await expect(put(world, "a", 9_000_000_001)).rejects.toMatchObject({ code: "leaseNotFound" });
  });
});
