// When a member serves linearizable reads without contacting its peers.

import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { type LogIndex, newestFeatureLevel, system } from "../../../src/base/index.ts";
import {
  LinearizableReads,
  type LinearizableReadsNode,
} from "../../../src/node/reads/linearizable-reads.ts";
import { type SimMember } from "../../sim/member.ts";
import { ManualLoop } from "../../support/manual-loop.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

/** Whether `member` answers a linearizable read in the turn in which it is asked. */
function answersAtOnce({ node }: SimMember): boolean {
  const answer = node?.read(system, true, ({ store }) => store.revision);
  return typeof answer === "number";
}

it("does so alone", async () => {
  const cluster = await VirtualCluster.start(1);
  expect(answersAtOnce(cluster.leader)).toBe(true);
});

it("does so by a lease as the leader of a new cluster, not as a follower", async () => {
  const cluster = await VirtualCluster.start(3, { leaseReads: true });
  expect(answersAtOnce(cluster.leader)).toBe(true);
  expect(answersAtOnce(cluster.follower)).toBe(false);
});

it("does not while others vote and leases are off", async () => {
  const cluster = await VirtualCluster.start(3);
  cluster.leader.process?.run(() => void cluster.leader.node?.dataQuota.changeSettings(system, {}));
  await cluster.run(2_000);
  expect(cluster.leader.featureLevel).toBe(newestFeatureLevel);
  expect(answersAtOnce(cluster.leader)).toBe(false);
});

/** Of a leader with a lease that has committed entry 5. Rounds are confirmed at once. */
function readsOf(applied: () => number, loop = new ManualLoop()): LinearizableReads {
  const node: LinearizableReadsNode = {
    raft: { readAtOnce: () => 5 as LogIndex },
    cooldown: { run: (read) => read() },
    applied: () => applied() as LogIndex,
    linearize: () => Promise.resolve(),
    onRoundSaved: () => {},
  };
  return new LinearizableReads(node, loop, true);
}

it("waits for the state if that lags behind what is committed, and once it has stopped", () => {
  let applied = 4;
  const reads = readsOf(() => applied);
  expect(reads.read("keys", () => "read")).toBeInstanceOf(Promise);
  applied = 5;
  expect(reads.read("keys", () => "read")).toBe("read");
  reads.stop();
  expect(reads.read("keys", () => "read")).toBeInstanceOf(Promise);
});

it("spreads the reads of a round over turns, for each store apart, until it stops", async () => {
  const loop = new ManualLoop();
  const reads = readsOf(() => 4, loop);
  const done: string[] = [];
  const read = (store: "keys" | "data", name: string) =>
    reads.read(store, () => {
      loop.nowMs += 6;
      done.push(name);
      if (name === "c") {
        throw new Error("failed");
      }
      return name;
    });
  const all = Promise.allSettled([
    ...["a", "b", "c", "d", "e"].map((name) => read("data", name)),
    read("keys", "k"),
  ]);
  await setImmediate();
  expect(done.splice(0)).toEqual(["a", "b", "k"]);
  loop.endTurn();
  reads.stop();
  loop.endTurn();
  expect(done).toEqual(["c", "d"]);
  expect((await all).slice(2, 5)).toMatchObject([
    { reason: { message: "failed" } },
    { value: "d" },
    { reason: { code: "stopped" } },
  ]);
});
