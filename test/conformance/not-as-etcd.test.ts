// Known etcd bugs and slow paths that Quorate does not share: a refused put that is applied, leases
// missing from keys_only replies, mass lease expiry. (Leases over a change of leaders are in
// test/state/lease and failover.test.ts, learners that are promoted by themselves in
// test/state/membership.)

import { status } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import * as wire from "../../src/wire/index.ts";
import { ClusterProcesses } from "../support/processes.ts";
import { bytes, expectRefused, prefixEnd, RawClient, text } from "./raw-client.ts";
import { eventually, leaderOf } from "./targets.ts";

const noSpace = "etcdserver: mvcc: database space exceeded";

function putOp(request: Partial<wire.PutRequest>): wire.RequestOp {
  return { request: { kind: "requestPut", value: wire.PutRequest.create(request) } };
}

describe("a put that was refused was never applied", () => {
  let cluster: ClusterProcesses;
  let client: RawClient;
  beforeAll(async () => {
    cluster = await ClusterProcesses.start(1, ["--quota-backend-bytes=4000000"]);
    client = new RawClient(cluster.endpoints[0] ?? "");
  });
  afterAll(async () => {
    client?.[Symbol.dispose]();
    await cluster?.[Symbol.asyncDispose]();
  });

  /** Neither the key nor a revision is there, at once and after a restart. */
  async function leavesNothing(refuse: () => Promise<void>, key: Uint8Array): Promise<void> {
    const state = async (): Promise<unknown[]> => {
      const { header, count } = await client.call("range", { key });
      return [count, header?.revision, (await client.call("hashKv")).hash];
    };
    const before = await state();
    await refuse();
    expect(await state()).toEqual(before);
    const [member] = cluster.members;
    await member?.stop("SIGKILL");
    await member?.start();
    await eventually(state, (value) => expect(value).toEqual(before));
  }

  test("too large, with a lease that is not there, without a value to keep", async () => {
    const key = bytes("refused");
    const leaseGone = "etcdserver: requested lease not found";
    const success = [putOp({ key: bytes("first") }), putOp({ key, lease: 77n })];
    await leavesNothing(async () => {
      const large = client.call("put", { key, value: new Uint8Array(1_600_000) });
      await expectRefused(large, status.INVALID_ARGUMENT, "etcdserver: request is too large");
      await expectRefused(client.call("put", { key, lease: 77n }), status.NOT_FOUND, leaseGone);
      await expectRefused(client.call("txn", { success }), status.NOT_FOUND, leaseGone);
      const kept = client.call("put", { key, ignoreValue: true });
      await expectRefused(kept, status.INVALID_ARGUMENT, "etcdserver: key not found");
    }, key);
    expect((await client.call("range", { key: bytes("first") })).count).toBe(0);
  });

  test("for want of space: what was answered is what is there", async () => {
    const accepted: string[] = [];
    let refused: string[] = [];
    const put = (key: string): Promise<unknown> =>
      client.call("put", { key: bytes(key), value: new Uint8Array(20_000) });
    // Many at once, so that the quota is passed in the midst of them.
    for (let round = 0; refused.length === 0 && round < 100; round++) {
      const keys = Array.from({ length: 16 }, (_, i) => `full/${round}/${i}`);
      const outcomes = await Promise.all(
        keys.map((key) =>
          put(key).then(
            () => "accepted",
            (error: unknown) => (error as { readonly details: string }).details,
          ),
        ),
      );
      accepted.push(...keys.filter((_, i) => outcomes[i] === "accepted"));
      refused = keys.filter((_, i) => outcomes[i] === noSpace);
    }
    expect(refused.length).toBeGreaterThan(0);
    const range = { key: bytes("full/"), rangeEnd: prefixEnd("full/"), keysOnly: true };
    const found = (await client.call("range", range)).kvs.map((kv) => text(kv.key));
    expect(new Set(found)).toEqual(new Set(accepted));
    await client.call("deleteRange", range);
  });
});

describe("on three members", () => {
  let cluster: ClusterProcesses;
  let clients: RawClient[];
  beforeAll(async () => {
    cluster = await ClusterProcesses.start(3);
    await leaderOf(cluster);
    clients = cluster.endpoints.map((endpoint) => new RawClient(endpoint));
  });
  afterAll(async () => {
    for (const client of clients ?? []) {
      client[Symbol.dispose]();
    }
    await cluster?.[Symbol.asyncDispose]();
  });

  test("keys_only replies have the lease", async () => {
    const [client] = clients as [RawClient];
    const { id } = await client.call("grant", { ttl: 600 });
    await client.call("put", { key: bytes("leased"), value: bytes("v"), lease: id });
    for (const each of clients) {
      for (const serializable of [false, true]) {
        const request = { key: bytes("leased"), keysOnly: true, serializable };
        await eventually(
          async () => (await each.call("range", request)).kvs,
          (kvs) => expect(kvs.map((kv) => [kv.lease, kv.value.length])).toEqual([[id, 0]]),
        );
      }
    }
    await client.call("revoke", { id });
  });

  test("10,000 leases that end at once take few entries of the log", async () => {
    const [client] = clients as [RawClient];
    const count = 10_000;
    const base = 0x5000_0000n;
    const prefix = "storm/";
    const ttl = 15;
    for (let from = 0; from < count; from += 500) {
      await Promise.all(
        Array.from({ length: 500 }, async (_, i) => {
          const id = base + BigInt(from + i);
          await client.call("grant", { id, ttl });
          if (i % 10 === 0) {
            await client.call("put", { key: bytes(prefix + String(from + i)), lease: id });
          }
        }),
      );
    }
    const ownLeases = async (): Promise<number> =>
      (await client.call("leases")).leases.filter(({ id }) => id >= base && id < base + 10_000n)
        .length;
    expect(await ownLeases()).toBeGreaterThan(count / 10);
    const before = await client.call("status");
    await expect.poll(ownLeases, { timeout: 90_000, interval: 500 }).toBe(0);
    const after = await client.call("status");
    expect(after.raftIndex - before.raftIndex).toBeLessThan(count / 10);
    const range = { key: bytes(prefix), rangeEnd: prefixEnd(prefix), countOnly: true };
    for (const each of clients) {
      expect((await each.call("range", range)).count).toBe(0);
    }
  }, 180_000);
});
