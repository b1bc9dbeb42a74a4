// Measures bulk operations on very many keys or leases on one member, compared with etcd. Less is
// better in all rows.

import {
  DeleteRangeRequest,
  RangeRequest,
  RangeResponse,
  WatchCreateRequest,
  WatchRequest,
} from "../../src/wire/index.ts";
import { closedLoop } from "../load/closed-loop.ts";
import { LoadConnection } from "../load/connection.ts";
import { median, systemNames } from "../harness/measure.ts";
import { System, type SystemName } from "../harness/systems.ts";
import { ask, fill, keyOf, leaseGrant } from "../etcd/workloads.ts";

export interface BulkFigures {
  /** With its unit. */
  readonly row: string;
  readonly medians: Partial<Record<SystemName, number>>;
}

const watchedKeys = 100_000;
const leases = 200_000;
const patienceMs = 60_000;

const bulkRows: Readonly<Record<string, (system: System) => Promise<number>>> = {
  "deleting a million keys, ms": async ({ endpoints }) => {
    await fill(endpoints, 1_000_000);
    const sinceMs = performance.now();
    await deleteKeys(endpoints, 1_000_000);
    return performance.now() - sinceMs;
  },
  "longest pause while a watcher gets 100,000 deletions with previous pairs, ms": longestPauseMs,
  "range with a limit of 1 behind 90,000 deleted keys, µs": rangeBehindDeletedMicroseconds,
  "resident memory of a lease, bytes": async (system) => {
    // The first ones also fill the log in memory and the heap's space for garbage.
    await grantLeases(system.endpoints);
    const before = system.usage().residentBytes;
    await grantLeases(system.endpoints);
    return (system.usage().residentBytes - before) / leases;
  },
};

async function deleteKeys(endpoints: readonly string[], keys: number): Promise<void> {
  const request = DeleteRangeRequest.create({ key: keyOf(0), rangeEnd: keyOf(keys) });
  const path = "/etcdserverpb.KV/DeleteRange";
  // After seven seconds a server gives up on a call, but goes on deleting. A read waits for that.
  await ask(endpoints, path, DeleteRangeRequest.encode(request)).catch(() => undefined);
  const last = RangeRequest.encode(RangeRequest.create({ key: keyOf(keys - 1) }));
  const reply = await ask(endpoints, "/etcdserverpb.KV/Range", last);
  if (RangeResponse.decode(reply).count !== 0) {
    throw new Error("the keys were not deleted");
  }
}

/** The median, for a client that sends one after the other. */
async function rangeBehindDeletedMicroseconds({ endpoints }: System): Promise<number> {
  await fill(endpoints, 100_000);
  await deleteKeys(endpoints, 90_000);
  const range = RangeRequest.create({ key: keyOf(0), rangeEnd: keyOf(100_000), limit: 1 });
  const request = { path: "/etcdserverpb.KV/Range", message: RangeRequest.encode(range) };
  const load = { endpoints, inFlight: 1, connections: 1, seconds: 2, next: () => request };
  const { p50Ms, errors } = await closedLoop(load);
  if (errors > 0) {
    throw new Error(`${errors} ranges have failed`);
  }
  return p50Ms * 1_000;
}

async function grantLeases(endpoints: readonly string[]): Promise<void> {
  const load = { endpoints, inFlight: 500, connections: 10, seconds: patienceMs / 1_000 };
  const { requests, errors } = await closedLoop({ ...load, requestsMax: leases, next: leaseGrant });
  if (requests - errors !== leases) {
    throw new Error(`${requests - errors} of ${leases} leases were granted`);
  }
}

/** Of a client that asks for the members again and again, which needs none of the keys. */
async function longestPauseMs({ endpoints }: System): Promise<number> {
  await fill(endpoints, watchedKeys);
  const [host, port] = (endpoints[0] as string).split(":") as [string, string];
  const watcher = await LoadConnection.open(host, Number(port));
  let responses = 0;
  const pauseUntil = async (wanted: number): Promise<number> => {
    const endMs = performance.now() + patienceMs;
    let longestMs = 0;
    for (let nowMs = performance.now(); responses < wanted; nowMs = performance.now()) {
      if (nowMs > endMs) {
        throw new Error("the watcher gets no response");
      }
      await ask(endpoints, "/etcdserverpb.Cluster/MemberList", new Uint8Array(0));
      longestMs = Math.max(longestMs, performance.now() - nowMs);
    }
    return longestMs;
  };
  try {
    const events = { onMessage: () => responses++, onEnd: () => undefined };
    const write = watcher.openStream("/etcdserverpb.Watch/Watch", events);
    const value = WatchCreateRequest.create({
      key: keyOf(0),
      rangeEnd: keyOf(watchedKeys),
      prevKv: true,
    });
    write(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
    await pauseUntil(1);
    const [longestMs] = await Promise.all([pauseUntil(2), deleteKeys(endpoints, watchedKeys)]);
    return longestMs;
  } finally {
    watcher.close();
  }
}

/** Starts a new member for each row, round and system. */
export async function measureBulk(rounds: number): Promise<readonly BulkFigures[]> {
  const figures: BulkFigures[] = [];
  for (const [row, run] of Object.entries(bulkRows)) {
    process.stderr.write(`1 node: ${row}\n`);
    const taken = systemNames.map((name) => ({ name, values: [] as number[] }));
    for (let round = 0; round < rounds; round++) {
      for (const { name, values } of taken) {
        const system = await System.start(name, 1);
        try {
          values.push(await run(system));
        } finally {
          await system.stop();
        }
      }
    }
    const medians = Object.fromEntries(taken.map(({ name, values }) => [name, median(values)]));
    figures.push({ row, medians });
  }
  return figures;
}
