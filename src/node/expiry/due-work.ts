// Finds out what the leader's maintenance of the data store has to do, and when.

import { readTogether } from "../../state/apply/index.ts";
import {
  type EvictionSearch,
  findEvictable,
  hasLeftovers,
  nextExpiryMs,
  readClock,
} from "../../state/keyspace/index.ts";
import { nextJobMs } from "../../state/tables/index.ts";
import type { ReplicatedState } from "../apply/replicated-state.ts";
import { discardable } from "../trash/trash-service.ts";

export interface Due {
  /** When the first key expires. */
  readonly expiryMs: number;
  /** When the first background job of the tables is due. */
  readonly jobMs: number;
  readonly hasLeftovers: boolean;
  /** Keys would be evicted while the trash has some. */
  readonly isTrashInTheWay: boolean;
  /**
   * Records of keys that are to be evicted, as of a revision; undefined when that is not needed.
   */
  readonly evicted: readonly Uint8Array[] | undefined;
  readonly evictedRevision: number;
}

/** What deleted keys have left behind goes first, then the trash: that may free enough space. */
export function dueIn({ data }: ReplicatedState, search: EvictionSearch | undefined): Due {
  const isSweepDue = hasLeftovers(data);
  const needsSpace = search !== undefined && !isSweepDue;
  const isTrashInTheWay = needsSpace && discardable(data, "keys").length > 0;
  return {
    expiryMs: nextExpiryMs(data) ?? Number.POSITIVE_INFINITY,
    jobMs: nextJobMs(data, readClock(data).clockOffsetMs),
    hasLeftovers: isSweepDue,
    isTrashInTheWay,
    evicted:
      !needsSpace || isTrashInTheWay
        ? undefined
        : readTogether(data, (reader) => findEvictable(reader, search)),
    evictedRevision: data.revision,
  };
}
