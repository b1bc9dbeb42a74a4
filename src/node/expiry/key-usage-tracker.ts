// Tracks how recently and how often keys are used, shares reads with the other members, and counts
// expired and evicted keys.

import type { DataMaintenanceResult } from "../../state/apply/index.ts";
import { emptyBytes } from "../../base/index.ts";
import {
  commonDatabase,
  type EvictionPolicy,
  evictsByFrequency,
} from "../../state/keyspace/index.ts";
import type { KeyUsage } from "../handle.ts";
import type { Parts } from "../parts.ts";
import { forwardedCall } from "../peers/forwarding.ts";
import { IdleTimes } from "./idle-times.ts";
import { KeyFrequencies } from "./key-frequencies.ts";
import { KeyReads } from "./key-reads.ts";

const reportTimeoutMs = 1_000;

type KeyUsageParts = Parts<"clock" | "rng" | "network" | "metrics" | "machine">;

/** One for each database of clients. */
function zeroCounts(): number[] {
  return Array.from({ length: commonDatabase + 1 }, () => 0);
}

export class KeyUsageTracker implements KeyUsage {
  readonly reads: KeyReads;
  readonly evictedKeys: number[] = zeroCounts();
  readonly expiredKeys: number[] = zeroCounts();
  readonly #parts: KeyUsageParts;
  readonly #idleTimes: IdleTimes;

  constructor(parts: KeyUsageParts) {
    this.#parts = parts;
    this.reads = new KeyReads(() => parts.machine.state.data.revision);
    this.#idleTimes = new IdleTimes(parts.clock.monotonicMs());
  }

  readonly noteRead = (hash: number): void => {
    this.#idleTimes.note(hash);
    this.reads.note(hash);
  };

  noteWrite(hash: number): void {
    this.#idleTimes.note(hash);
    // The store knows when a key was written, but not how often.
    if (this.reads.frequencies !== undefined) {
      this.reads.note(hash);
    }
  }

  idleSeconds(hash: number): number {
    return this.#idleTimes.secondsOf(hash);
  }

  frequencyOf(hash: number): number | undefined {
    return this.reads.frequencies?.countOf(hash);
  }

  /** Tracks only what `policy` needs. */
  trackFor(policy: EvictionPolicy): void {
    const { reads } = this;
    const isByFrequency = evictsByFrequency(policy);
    reads.isOn = isByFrequency || policy.endsWith("-lru");
    reads.frequencies = isByFrequency
      ? (reads.frequencies ?? new KeyFrequencies(this.#parts.rng))
      : undefined;
  }

  countRemoved({ evicted, expired }: DataMaintenanceResult): void {
    for (const { databaseIndex } of evicted) {
      (this.evictedKeys[databaseIndex] as number)++;
    }
    for (const { databaseIndex, part } of expired) {
      if (part === "key" && databaseIndex < this.expiredKeys.length) {
        (this.expiredKeys[databaseIndex] as number)++;
      }
    }
    if (evicted.length > 0) {
      this.#parts.metrics.evictedKeys.inc(evicted.length);
    }
  }

  tick(nowMs: number): void {
    this.#idleTimes.tick(nowMs);
    this.reads.frequencies?.tick(nowMs);
    this.#reportReads();
  }

  /** Takes the report of another member. Throws DecodeError. */
  answer(report: Uint8Array): Uint8Array {
    this.reads.merge(report);
    return emptyBytes;
  }

  /** The leader must not evict what clients read here. A lost report does no harm. */
  #reportReads(): void {
    const { network } = this.#parts;
    const report = this.reads.isOn ? this.reads.takeReport() : undefined;
    if (report !== undefined) {
      for (const { id } of network.links()) {
        network.request(id, forwardedCall.keysRead, report, reportTimeoutMs).catch(() => undefined);
      }
    }
  }
}
