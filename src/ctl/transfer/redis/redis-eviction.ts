// Checks that an import fits into a cluster with an eviction policy. Otherwise it would evict other
// keys, imported ones too, while every write succeeds.

import type { RedisConnection } from "./redis-connection.ts";
import { informationOf } from "./redis-source.ts";

/** A fraction of the quota. Eviction begins there, or later in a large store. */
const usableShare = 0.9;

export const evictionHint =
  "raise maxmemory, or set maxmemory-policy to noeviction; --allow-eviction imports all the same";

export class EvictionCheck {
  readonly #target: Pick<RedisConnection, "run">;
  #evictedBefore: string | undefined;
  /** As of the last `risk`. */
  evicts = false;

  constructor(target: Pick<RedisConnection, "run">) {
    this.#target = target;
  }

  /** Why keys may be lost if so many bytes more are written; undefined if they fit. */
  async risk(comingBytes: number): Promise<string | undefined> {
    const fields = await informationOf(this.#target, "memory", "stats");
    if (fields === undefined) {
      return "the user may not ask INFO whether the cluster evicts keys";
    }
    const policy = fields.get("maxmemory_policy");
    const limitBytes = Number(fields.get("maxmemory"));
    const evicted = fields.get("evicted_keys");
    this.#evictedBefore ??= evicted;
    this.evicts = policy !== "noeviction" && limitBytes > 0;
    if (evicted !== this.#evictedBefore) {
      return `the cluster has evicted keys during the import (${policy})`;
    }
    const fits = Number(fields.get("used_memory")) + comingBytes < usableShare * limitBytes;
    return this.evicts && !fits
      ? `the keys do not fit into maxmemory of the cluster, which would evict some (${policy})`
      : undefined;
  }
}
