// A range over everything yields to others, heartbeats above all: the real store behind the
// real service, and the ticks of the event loop that the range takes.

import { expect, test } from "vitest";
import {
  SeededRng,
  toClusterId,
  toLogIndex,
  toMemberId,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import { encodeCommand } from "../../../src/state/apply/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import { foundingRecords, openState } from "../../../src/node/index.ts";
import type { ReplicatedState } from "../../../src/node/apply/replicated-state.ts";
import { createMemoryEngine } from "../../../src/storage/index.ts";
import { PutRequest, RangeRequest } from "../../../src/wire/index.ts";
import { FakeCall, handlerOf, joined, makeWorld } from "../../protocols/etcd/harness.ts";

const keys = 60_000;
const valueBytes = 100;
const path = "/etcdserverpb.KV/Range";

async function filledState(): Promise<ReplicatedState> {
  const engine = createMemoryEngine();
  const membership = Membership.bootstrap(toClusterId(9n), [
    { id: toMemberId(1n), name: "", peerUrls: ["http://a"], clientUrls: [], isLearner: false },
  ]);
  const meta = { index: toLogIndex(1), term: toTerm(1), conf: membership.confState };
  await engine.write(foundingRecords(membership, meta), { sync: true });
  const { state } = await openState(engine, {
    memoryBudgetBytes: 1024 * 1024 * 1024,
    progressNotifyIntervalMs: 1_000,
    rng: new SeededRng(1),
  });
  const value = new Uint8Array(valueBytes);
  for (let i = 0; i < keys; i++) {
    // Written in another order than they are read.
    const request = PutRequest.create({ key: utf8(`key/${(i * 7919) % keys}`), value });
    const envelope = { origin: 1n, sequence: i, user: "", authRevision: 0 };
    const command = encodeCommand("put", PutRequest.encode(request), envelope);
    state.applier.apply({ index: toLogIndex(i + 2), term: toTerm(1), data: command });
  }
  return state;
}

test("a range over everything is read over many ticks of the event loop", async () => {
  const { store, auth } = await filledState();
  const world = makeWorld();
  Object.assign(world.node, { store, auth });
  const handler = handlerOf(world.api, path);
  const all = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
  const request = RangeRequest.encode(RangeRequest.create(all));
  let ticks = 0;
  let next = setImmediate(function count() {
    ticks++;
    next = setImmediate(count);
  });
  const reply = handler.kind === "unary" ? await handler.handle(request, new FakeCall(path)) : [];
  clearImmediate(next);
  expect(joined(reply).length).toBeGreaterThan(keys * valueBytes);
  // A piece has about a mebibyte.
  expect(ticks).toBeGreaterThanOrEqual(Math.floor((keys * valueBytes) / 2 ** 20));
});
