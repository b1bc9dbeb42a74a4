// How many watches and leases a member takes, attacked by clients that make ever more.

import { expect, it } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import {
  LeaderRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  LockRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from "../../../src/wire/index.ts";
import { type FakeStream, makeWorld, type World } from "./harness.ts";

const limits = { streamWatchesMax: 5, memberWatchesMax: 12 };

function open(world: World, address?: string): FakeStream {
  return world.stream("/etcdserverpb.Watch/Watch", {}, address);
}

/** The response to one more watch. */
function create(stream: FakeStream, key = "k"): WatchResponse {
  const value = WatchCreateRequest.create({ key: utf8(key) });
  stream.send(WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
  return WatchResponse.decode(stream.written.at(-1) ?? new Uint8Array(0));
}

function cancel(stream: FakeStream, watchId: bigint): void {
  stream.send(WatchRequest.encode({ requestUnion: { kind: "cancelRequest", value: { watchId } } }));
}

const refused = { watchId: -1n, created: true, canceled: true };

it("refuses a watch too many on one stream, until another has gone", () => {
  const stream = open(makeWorld({ watchLimits: limits }));
  for (let n = 0; n < 5; n++) {
    expect(create(stream)).toMatchObject({ created: true, canceled: false });
  }
  const cancelReason = "etcdserver: too many watches on one stream, 5 at most";
  expect(create(stream)).toMatchObject({ ...refused, cancelReason });
  expect(stream.ended).toBeUndefined();
  cancel(stream, 2n);
  expect(create(stream)).toMatchObject({ created: true, canceled: false });
});

it("refuses a watch too many on the member, until a stream has gone", () => {
  const world = makeWorld({ watchLimits: limits });
  const streams = [open(world), open(world), open(world)];
  const key = "k".repeat(20_000);
  const answers = streams.flatMap((stream) => [1, 2, 3, 4, 5].map(() => create(stream, key)));
  expect(answers.map(({ canceled }) => canceled)).toEqual(answers.map((_, n) => n >= 12));
  const cancelReason = "etcdserver: too many watches on this member, 12 at most";
  expect(answers.at(-1)).toMatchObject({ ...refused, cancelReason });
  streams[0]?.cancel();
  expect(create(open(world))).toMatchObject({ canceled: false });
});

it("gives a connection with few watches its own when the member has too many", () => {
  const world = makeWorld({ watchLimits: { ...limits, memberWatchesMax: 3 } });
  const greedy = open(world);
  const answers = [1, 2, 3, 4].map(() => create(greedy, "k".repeat(100_000)).canceled);
  expect(answers).toEqual([false, false, false, true]);
  expect(create(open(world, "127.0.0.1:2"))).toMatchObject({ canceled: false });
});

it("refuses watches and streams beyond the memory for them, and serves others", () => {
  const world = makeWorld({ stateBytesMax: 1024 * 1024 });
  const stream = open(world);
  expect(create(stream, "a".repeat(200_000))).toMatchObject({ canceled: false });
  const cancelReason = "etcdserver: this member has no memory for further watches";
  expect(create(stream, "b".repeat(200_000))).toMatchObject({ ...refused, cancelReason });
  const streams = Array.from({ length: 100 }, () => open(world));
  expect(streams[0]?.ended).toBeUndefined();
  expect(streams.at(-1)?.ended).toMatchObject({ status: 8 });
  const other = open(world, "127.0.0.1:2");
  expect(create(other)).toMatchObject({ canceled: false });
  [stream, other, ...streams].forEach((each) => each.cancel());
  expect(world.admission.memory.state.bytes).toBe(0);
});

it("counts the requests of calls that wait", async () => {
  const world = makeWorld({ stateBytesMax: 1024 * 1024 });
  const name = new Uint8Array(200_000);
  const lock = world.call("/v3lockpb.Lock/Lock", LockRequest.encode({ name, lease: 1n }));
  await expect(lock).rejects.toMatchObject({ status: 8, message: /no memory/ });
  const observing = world.stream("/v3electionpb.Election/Observe");
  observing.send(LeaderRequest.encode({ name }));
  expect(observing.ended).toMatchObject({ status: 8 });
  expect(world.admission.memory.state.bytes).toBe(0);
});

it("refuses a lease too many before it is proposed, until another has gone", async () => {
  const world = makeWorld({ leasesMax: 3 });
  const grant = (id: bigint): Promise<Uint8Array> =>
    world.call("/etcdserverpb.Lease/LeaseGrant", LeaseGrantRequest.encode({ ttl: 60, id }));
  for (const id of [1n, 2n, 3n]) {
    await grant(id);
  }
  const message = "etcdserver: too many leases, 3 at most";
  await expect(grant(4n)).rejects.toMatchObject({ status: 8, message });
  expect(world.node.proposed).toHaveLength(3);
  await world.call("/etcdserverpb.Lease/LeaseRevoke", LeaseRevokeRequest.encode({ id: 2n }));
  await grant(4n);
});
