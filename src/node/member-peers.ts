// Hands what other members send to the part of this member that it is for.

import type { DiskWatch } from "./disk/disk-watch.ts";
import type { ComparedStore } from "./integrity/compared-stores.ts";
import type { LeaseService } from "./leases/lease-service.ts";
import type { Leadership } from "./loop/leadership.ts";
import { makeIntroductions, type ServiceParts } from "./member-services.ts";
import type { MembershipService } from "./members/membership-service.ts";
import { forwardedCall } from "./peers/forwarding.ts";
import { PeerExchange } from "./peers/peer-exchange.ts";
import type { SnapshotExchange } from "./snapshots/snapshot-exchange.ts";
import type { DataService } from "./state/data-service.ts";

export interface PeerServices {
  readonly leadership: Leadership;
  readonly snapshots: SnapshotExchange;
  readonly membership: MembershipService;
  readonly leases: LeaseService;
  readonly data: DataService;
  readonly disk: DiskWatch;
  readonly compared: readonly ComparedStore[];
}

export function makePeerExchange(parts: ServiceParts, services: PeerServices): PeerExchange {
  const { config, devices, core, metrics } = parts;
  const onFatal = (error: unknown): void => parts.onFatal(error);
  return new PeerExchange(
    {
      step: (message) => core.step(message),
      arriving: (from) => core.driver.keepAlive.onSignOfLife(from),
      busy: (from) => {
        core.driver.keepAlive.onSignOfLife(from);
        core.driver.availableTime.onOtherBusy();
        core.standstills.onOtherBusy(devices.clock.monotonicMs());
      },
      unreachable: (to) => {
        core.driver.reportUnreachable(to);
        services.leadership.unreachable(to);
      },
      hasRoomFor: (bytes) => core.driver.raft.hasRoomFor(bytes),
      faultOf: (proposal) => core.machine.state.applier.faultOf(proposal),
      proposalsRefused: (count) => metrics.proposalsFailed.inc(count),
      isRemoved: (id) => core.isRemovedForGood(id),
      answer: (kind, body) => answer(services, kind, body),
      refused: onFatal,
    },
    devices.network,
    services.snapshots,
    makeIntroductions(config, devices, core, services.data.upkeep.time, onFatal),
    devices.logger,
    config.introductionIntervalMs,
  );
}

async function answer(
  { membership, data, compared, leases, disk }: PeerServices,
  kind: number,
  body: Uint8Array,
): Promise<Uint8Array> {
  switch (kind) {
    case forwardedCall.memberChange:
      return membership.answer(body);
    case forwardedCall.keysRead:
      return data.hearReads(body);
    case forwardedCall.doorNews:
    case forwardedCall.doorQuestion:
      return data.peers.answer(kind, body);
    case forwardedCall.time:
      return data.upkeep.exchange.answer();
    case forwardedCall.appliedIndex:
      return disk.answer(body);
    default:
      return (
        compared.find(({ call }) => call === kind)?.hashes.answer(body) ?? leases.answer(kind, body)
      );
  }
}
