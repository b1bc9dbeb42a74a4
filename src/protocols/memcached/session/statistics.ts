// What a member counts for `stats`, since its start or the last `stats reset`.

import { type MemcachedCommand, MemcachedCommandAction as action } from "../../../wire/index.ts";
import { type Answer, Item, Refusal } from "../commands/result.ts";
import { outOfMemory } from "../refusals.ts";
import { PrefixStatistics } from "./prefix-statistics.ts";

/** Named as clients read them. */
const counters = {
  cmd_get: 0,
  cmd_set: 0,
  cmd_flush: 0,
  cmd_touch: 0,
  cmd_meta: 0,
  get_hits: 0,
  get_misses: 0,
  get_expired: 0,
  get_flushed: 0,
  delete_misses: 0,
  delete_hits: 0,
  incr_misses: 0,
  incr_hits: 0,
  decr_misses: 0,
  decr_hits: 0,
  cas_misses: 0,
  cas_hits: 0,
  cas_badval: 0,
  touch_hits: 0,
  touch_misses: 0,
  store_too_large: 0,
  store_no_memory: 0,
  auth_cmds: 0,
  auth_errors: 0,
  bytes_read: 0,
  bytes_written: 0,
  conn_yields: 0,
  total_connections: 0,
  total_items: 0,
};

export class Statistics {
  readonly counts: typeof counters = { ...counters };
  readonly byPrefix = new PrefixStatistics();

  /** `total_connections` goes on. */
  reset(): void {
    Object.assign(this.counts, { ...counters, total_connections: this.counts.total_connections });
    this.byPrefix.reset();
  }

  count(command: MemcachedCommand, answer: Answer): void {
    const { action: done, changesExpiry, comparesCas } = command;
    const { byPrefix, counts } = this;
    if (answer instanceof Refusal) {
      counts.store_no_memory += answer === outOfMemory ? 1 : 0;
      return;
    }
    if (byPrefix.isOn) {
      byPrefix.count(command, answer);
    }
    const isMissing = answer === "notFound";
    if (done === action.GET && changesExpiry) {
      counts.cmd_touch++;
      counts[isMissing ? "touch_misses" : "touch_hits"]++;
    } else if (done === action.GET) {
      counts.cmd_get++;
      counts[isMissing ? "get_misses" : "get_hits"]++;
    } else if (done === action.DELETE || done === action.INVALIDATE) {
      counts[answer === "done" ? "delete_hits" : "delete_misses"]++;
    } else if (done === action.INCREMENT || done === action.DECREMENT) {
      const name = done === action.INCREMENT ? "incr" : "decr";
      counts[`${name}_hits`] += answer instanceof Item ? 1 : 0;
      counts[`${name}_misses`] += isMissing ? 1 : 0;
    } else if (done === action.FLUSH) {
      counts.cmd_flush++;
    } else {
      this.#countStore(answer, comparesCas);
    }
  }

  #countStore(answer: Answer, comparesCas: boolean): void {
    const { counts } = this;
    const isStored = answer === "done" || answer instanceof Item;
    counts.cmd_set++;
    counts.total_items += isStored ? 1 : 0;
    if (comparesCas) {
      const hit = isStored ? "cas_hits" : "cas_badval";
      counts[answer === "notFound" ? "cas_misses" : hit]++;
    }
  }
}
