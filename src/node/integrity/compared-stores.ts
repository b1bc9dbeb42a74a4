// The stores that members compare by hash: etcd's keys, and what Redis and Memcached clients have
// stored. Each has a check of its own, so that a large cache does not delay the other one.

import { CorruptionError, type Revision } from "../../base/index.ts";
import type { ServiceParts } from "../member-services.ts";
import { forwardedCall } from "../peers/forwarding.ts";
import { HashExchange } from "./hash-exchange.ts";
import type { DataUpkeep } from "../expiry/data-upkeep.ts";

/** Comparing stores rests so long after each block, milliseconds: it is never in a hurry. */
const restMs = 1;

export interface ComparedStore {
  /** For the log. */
  readonly title: string;
  /** The peers' call that asks for its hash. */
  readonly call: number;
  readonly hashes: HashExchange;
  /** Without it there is nothing to compare. */
  isUsed(): boolean;
  /** A revision that all members will be able to hash when they are asked at once. */
  nextRevision(): Revision;
  /** It is worth a comparison when this has changed. */
  progress(): Revision;
}

export function makeComparedStores(
  parts: ServiceParts,
  upkeep: Pick<DataUpkeep, "holdCompaction">,
): readonly ComparedStore[] {
  const { config, devices, core, hasher } = parts;
  const { memberId: self } = config;
  const { machine } = core;
  const hashData = async (revision: Revision): ReturnType<typeof hasher.hashData> => {
    try {
      return await hasher.hashData(revision, restMs);
    } catch (error) {
      if (error instanceof CorruptionError) {
        parts.onFatal(error);
      }
      throw error;
    }
  };
  return [
    {
      title: "keys of etcd clients",
      call: forwardedCall.hashKv,
      hashes: new HashExchange(
        {
          self,
          revision: () => machine.state.store.revision,
          hash: (revision) => hasher.hashKv(revision, restMs),
        },
        devices.network,
        devices.clock,
        forwardedCall.hashKv,
      ),
      isUsed: () => true,
      nextRevision: () => machine.state.store.revision,
      // Compaction reads the whole store as well.
      progress: () => machine.state.store.compactedRevision,
    },
    {
      title: "data of Redis and Memcached clients",
      call: forwardedCall.hashData,
      hashes: new HashExchange(
        { self, revision: () => machine.state.data.revision, hash: hashData },
        devices.network,
        devices.clock,
        forwardedCall.hashData,
      ),
      isUsed: () => machine.state.data.revision > 1,
      nextRevision: () => {
        upkeep.holdCompaction();
        return machine.state.data.revision;
      },
      progress: () => machine.state.data.revision,
    },
  ];
}
