// Routes what other members send to the part of this member that handles it.

import type { DataClock } from "../expiry/data-clock.ts";
import { ElectionPromise } from "../loop/election-promise.ts";
import type { FeatureAgreement } from "../members/feature-agreement.ts";
import type { Leadership } from "../members/leadership.ts";
import type { Parts } from "../parts.ts";
import type { forwardedCall } from "./forwarding.ts";
import { Introductions, type IntroductionsNode } from "./introductions.ts";
import { PeerExchange, type PeerExchangeNode } from "./peer-exchange.ts";

type Call = (typeof forwardedCall)[keyof typeof forwardedCall];

/** A handler for each call that members make to each other. */
export type PeerCalls = Readonly<
  Record<Call, (body: Uint8Array, call: number) => Uint8Array | Promise<Uint8Array>>
>;

export interface PeerServices {
  readonly features: FeatureAgreement;
  readonly leadership: Pick<Leadership, "unreachable">;
  readonly time: DataClock;
  readonly calls: PeerCalls;
}

type PeerParts = Parts<
  | "config"
  | "clock"
  | "disk"
  | "network"
  | "logger"
  | "metrics"
  | "lifecycle"
  | "driver"
  | "machine"
  | "deadlines"
  | "proposer"
  | "membership"
  | "snapshots"
>;

export function makePeerExchange(parts: PeerParts, services: PeerServices): PeerExchange {
  const { config, clock, network, logger, metrics, driver, machine, proposer } = parts;
  const node: PeerExchangeNode = {
    step: (message) => {
      if (message.kind === "proposeForward") {
        proposer.beforeCommands(message.proposals);
      }
      driver.step(message);
    },
    arriving: (from) => driver.keepAlive.onSignOfLife(from),
    busy: (from) => {
      driver.keepAlive.onSignOfLife(from);
      driver.availableTime.onOtherBusy();
      parts.deadlines.onOtherBusy(clock.monotonicMs());
    },
    unreachable: (to) => {
      driver.reportUnreachable(to);
      services.leadership.unreachable(to);
    },
    hasCapacityFor: (bytes) => driver.raft.hasCapacityFor(bytes),
    faultOf: (proposal) => machine.state.applier.faultOf(proposal),
    proposalsRefused: (count) => metrics.proposalsFailed.inc(count),
    isRemoved: (id) => parts.membership.isRemovedForGood(id),
    answer: async (call, body) => {
      if (!(call in services.calls)) {
        throw new Error(`unknown call ${call}`);
      }
      return services.calls[call as Call](body, call);
    },
    refused: parts.lifecycle.fail,
  };
  return new PeerExchange(
    node,
    network,
    parts.snapshots,
    makeIntroductions(parts, services),
    logger,
    config.introductionIntervalMs,
  );
}

function makeIntroductions(parts: PeerParts, { features, time }: PeerServices): Introductions {
  const { config, clock, disk, logger, driver, machine } = parts;
  const node: IntroductionsNode = {
    raft: () => driver.raft.status(),
    membership: () => machine.state.membership,
    isRemoved: (id) => parts.membership.isRemovedForGood(id),
    introduced: (from, promiseMs, saysThatItFollows) =>
      driver.introduced(from, promiseMs, saysThatItFollows),
    onFatal: parts.lifecycle.fail,
  };
  const promise = new ElectionPromise(config, disk.incarnations, clock.monotonicMs());
  return new Introductions(node, disk.incarnations, features, time, promise, logger);
}
