// The stores that members compare by hash: etcd's keys, and the data of Redis, Memcached and
// DynamoDB clients. Each has a check of its own, so that a large one does not delay the other.

import { CorruptionError, type Revision } from "../../base/index.ts";
import type { HistoryCompaction } from "../migration/history-compaction.ts";
import type { HashResult } from "../handle.ts";
import type { Parts } from "../parts.ts";
import { forwardedCall } from "../peers/forwarding.ts";
import { HashExchange } from "./hash-exchange.ts";
import type { Hasher } from "./hasher.ts";

/** The pause after each block: a comparison is never urgent. */
const pauseMs = 1;

export interface ComparedStore {
  /** For log lines. */
  readonly title: string;
  readonly hashes: HashExchange;
  /** An unused store is not compared. */
  isUsed(): boolean;
  /** A revision that all members will be able to hash when they are asked at once. */
  nextRevision(): Revision;
  /** A new comparison is worthwhile when this has changed. */
  progress(): Revision;
}

export type ComparedParts = Parts<"config" | "clock" | "network" | "lifecycle" | "machine">;

export function comparedKeys(
  { config, clock, network, machine }: ComparedParts,
  hasher: Pick<Hasher, "hashKv">,
): ComparedStore {
  const revision = (): Revision => machine.state.store.revision;
  const hash = (at: Revision): Promise<HashResult> => hasher.hashKv(at, pauseMs);
  const node = { self: config.memberId, revision, hash };
  return {
    title: "keys of etcd clients",
    hashes: new HashExchange(node, network, clock, forwardedCall.hashKv),
    isUsed: () => true,
    nextRevision: revision,
    // Compaction reads the whole store as well.
    progress: () => machine.state.store.compactedRevision,
  };
}

export function comparedData(
  { config, clock, network, lifecycle, machine }: ComparedParts,
  hasher: Pick<Hasher, "hashData">,
  compaction: Pick<HistoryCompaction, "hold">,
): ComparedStore {
  const revision = (): Revision => machine.state.data.revision;
  const hash = async (at: Revision): Promise<HashResult> => {
    try {
      return await hasher.hashData(at, pauseMs);
    } catch (error) {
      if (error instanceof CorruptionError) {
        lifecycle.fail(error);
      }
      throw error;
    }
  };
  const node = { self: config.memberId, revision, hash };
  return {
    title: "data of Redis, Memcached and DynamoDB clients",
    hashes: new HashExchange(node, network, clock, forwardedCall.hashData),
    isUsed: () => revision() > 1,
    nextRevision: () => {
      compaction.hold();
      return revision();
    },
    progress: revision,
  };
}
