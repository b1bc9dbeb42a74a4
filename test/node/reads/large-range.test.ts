// A range over everything leaves turns to others, heartbeats above all: the real store behind the
// real service, and the CPU time that passes from one turn to the next.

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
import type { ReplyBytes } from "../../../src/net/http2/index.ts";
import { Membership } from "../../../src/state/membership/index.ts";
import { foundingRecords, openState } from "../../../src/node/index.ts";
import type { ReplicatedState } from "../../../src/node/state/replicated-state.ts";
import { createMemoryEngine } from "../../../src/storage/index.ts";
import { PutRequest, RangeRequest } from "../../../src/wire/index.ts";
import { FakeCall, handlerOf, joined, makeWorld } from "../../protocols/etcd/harness.ts";

const keys = 150_000;
const valueBytes = 100;
/** Of a heartbeat; followers wait for ten of them. */
const intervalMs = 100;
const rounds = 3;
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

/** The longest turn while `work` goes on, milliseconds of CPU: other processes do not count. */
async function longestTurnMs(work: () => Promise<unknown>): Promise<number> {
  let longest = 0;
  let isOver = false;
  let before = process.cpuUsage();
  const turn = (): void => {
    const { user, system } = process.cpuUsage(before);
    before = process.cpuUsage();
    longest = Math.max(longest, (user + system) / 1000);
    if (!isOver) {
      setImmediate(turn);
    }
  };
  setImmediate(turn);
  await work();
  isOver = true;
  await new Promise((resolve) => setImmediate(resolve));
  return longest;
}

test("a range over everything keeps heartbeats waiting for less than their interval", async () => {
  const { store, auth } = await filledState();
  const world = makeWorld();
  Object.assign(world.node, { store, auth });
  const handler = handlerOf(world.api, path);
  const all = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
  const request = RangeRequest.encode(RangeRequest.create(all));
  const turnsMs: number[] = [];
  let reply: ReplyBytes = [];
  for (let round = 0; round < rounds; round++) {
    turnsMs.push(
      await longestTurnMs(async () => {
        reply = handler.kind === "unary" ? await handler.handle(request, new FakeCall(path)) : [];
      }),
    );
    expect(joined(reply).length).toBeGreaterThan(keys * valueBytes);
  }
  // The best of some: a collection of garbage may fall into any.
  expect(Math.min(...turnsMs)).toBeLessThan(intervalMs);
});
