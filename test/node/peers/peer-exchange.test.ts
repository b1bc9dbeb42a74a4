// Proposals that another member forwards come from outside: what no member could apply must not
// get into the log, where it would stop all of them, again after each restart.

import { expect, test } from "vitest";
import {
  DecodeError,
  concatBytes,
  silentLogger,
  toMemberId,
  toTerm,
  utf8,
} from "../../../src/base/index.ts";
import type { MemberId, Term } from "../../../src/base/index.ts";
import { Applier, encodeCommand } from "../../../src/state/apply/index.ts";
import type { ReplicatedParts } from "../../../src/state/apply/index.ts";
import { encodeFrame } from "../../../src/node/peers/peer-codec.ts";
import { forwardedCall } from "../../../src/node/peers/forwarding.ts";
import type { NodeStatus } from "../../../src/node/index.ts";
import { PeerExchange } from "../../../src/node/peers/peer-exchange.ts";
import type { PeerExchangeNode, PeerIntroductions } from "../../../src/node/peers/peer-exchange.ts";
import type { SnapshotExchange } from "../../../src/node/snapshots/snapshot-exchange.ts";
import type { IncomingFrame, PeerNetwork } from "../../../src/peer/contract.ts";
import type { Message } from "../../../src/raft/index.ts";
import { ConfChange, PutRequest } from "../../../src/wire/index.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

const envelope = { origin: 1n, sequence: 1, user: "", authRevision: 0 };
const put = PutRequest.encode(PutRequest.create({ key: utf8("good"), value: utf8("value") }));
const good = encodeCommand("put", put, envelope);

const unreadable: readonly (readonly [string, Uint8Array])[] = [
  ["nothing", new Uint8Array()],
  ["no command", utf8("no command")],
  ["a command of a kind that is not known here", concatBytes([good, Uint8Array.of(0xaa, 6, 0)])],
  ["a request that is cut off", encodeCommand("put", put.subarray(0, put.length - 1), envelope)],
  ["a request of another kind", encodeCommand("txn", put, envelope)],
];

function forwarded(
  from: MemberId,
  to: MemberId,
  term: Term,
  proposals: readonly Uint8Array[],
): IncomingFrame {
  const { type, parts } = encodeFrame({ kind: "proposeForward", from, to, term, proposals });
  return { type, bytes: concatBytes(parts) };
}

test.each(unreadable)("%s is refused, and all else is proposed", async (_name, proposal) => {
  const cluster = await VirtualCluster.start(3);
  const { leader, follower, world } = cluster;
  const { revision, term } = leader.status() as NodeStatus;
  for (let i = 0; i < 3; i++) {
    const frame = forwarded(follower.id, leader.id, term, [proposal, good]);
    world.network.carry(follower.id, leader.id, (handlers) => handlers.onFrame(follower.id, frame));
  }
  await cluster.run(1_000);
  for (const member of world.members) {
    expect(member.status()?.revision).toBe(revision + 3);
  }
  // Said once, however many come.
  expect(cluster.lines.filter((line) => line.includes("cannot be read"))).toHaveLength(1);
});

test("what is refused is counted, and the core does not see it", () => {
  const stepped: Message[] = [];
  let refused = 0;
  const node: Partial<PeerExchangeNode> = {
    hasCapacityFor: () => true,
    faultOf: (proposal) => new Applier({} as ReplicatedParts).faultOf(proposal),
    step: (message) => stepped.push(message),
    proposalsRefused: (count) => {
      refused += count;
    },
  };
  const exchange = new PeerExchange(
    node as PeerExchangeNode,
    {} as PeerNetwork,
    {} as SnapshotExchange,
    {} as PeerIntroductions,
    silentLogger,
  );
  const from = toMemberId(2n);
  const proposals = [...unreadable.map(([, proposal]) => proposal), good];
  exchange.onFrame(from, forwarded(from, toMemberId(1n), toTerm(1), proposals));
  expect(refused).toBe(unreadable.length);
  expect(stepped).toMatchObject([{ kind: "proposeForward", proposals: [good] }]);
});

test("a membership change of an unknown kind is refused, and nobody waits for it", async () => {
  const cluster = await VirtualCluster.start(3);
  const { leader, follower, world } = cluster;
  const step = { kind: 99, memberId: follower.id, peerUrls: [] };
  const body = ConfChange.encode({ origin: 0n, sequence: 0, steps: [step] });
  let outcome: unknown;
  world.network.carry(follower.id, leader.id, (handlers) => {
    handlers.onRequest(follower.id, forwardedCall.memberChange, body).catch((error: unknown) => {
      outcome = error;
    });
  });
  const abandoned: unknown[] = [];
  const note = (error: unknown): void => void abandoned.push(error);
  process.on("unhandledRejection", note);
  // Longer than proposals wait.
  await cluster.run(10_000);
  process.off("unhandledRejection", note);
  expect(outcome).toBeInstanceOf(DecodeError);
  expect(abandoned).toEqual([]);
});
