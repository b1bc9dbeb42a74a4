// Mirrors leases. Each source lease has a replica with the same id at the destination, which the
// mirror renews while the original lives. So keys expire there too once the mirror has stopped,
// unless their holders have moved over and renew them.

import { setTimeout as sleep } from "node:timers/promises";
import { type Client, ClientError } from "../../../client/transport/index.ts";
import type { MirrorSide } from "./mirror-side.ts";

/**
 * A lease of up to this many seconds counts as a session: its replica gets the same time to live.
 */
const sessionSecondsMax = 60;
const tickMs = 200;
const atOnce = 64;

interface Replica {
  /** When it is checked next, by `performance.now`. */
  dueMs: number;
  /** False if it may be the lease itself, which only its holder may renew. */
  readonly isRenewed: boolean;
}

export class MirroredLeases {
  readonly #source: MirrorSide;
  readonly #destination: MirrorSide;
  readonly #mayBeOneCluster: boolean;
  readonly #replicas = new Map<bigint, Replica>();
  /** Whether any lease was mirrored. */
  isUsed = false;
  /** A replica expired before its original, as in an outage, and its keys were deleted. */
  hasLostKeys = false;

  constructor(source: MirrorSide, destination: MirrorSide, mayBeOneCluster: boolean) {
    this.#source = source;
    this.#destination = destination;
    this.#mayBeOneCluster = mayBeOneCluster;
  }

  /** Grants the missing replicas. Resolves with the leases that have expired at the source. */
  async grant(ids: Iterable<bigint>): Promise<ReadonlySet<bigint>> {
    const ended = new Set<bigint>();
    const missing = [...new Set(ids)].filter((id) => id !== 0n && !this.#replicas.has(id));
    await inGroups(missing, async (id) => {
      const { ttl, grantedTtl } = await this.#source.call(timeToLive(id));
      if (ttl < 0) {
        ended.add(id);
        return;
      }
      // A replica with the full 30 days would outlive an original that has one day left.
      const seconds = Math.min(grantedTtl, Math.max(sessionSecondsMax, ttl + 1));
      const isNew = await this.#destination.call((client) => grantLease(client, id, seconds));
      this.isUsed = true;
      const isRenewed = isNew || !this.#mayBeOneCluster;
      this.#replicas.set(id, { dueMs: dueMsOf(isNew ? seconds : 0), isRenewed });
    });
    return ended;
  }

  /** Clears the cache, after a write has failed for a missing replica. */
  forget(): void {
    this.#replicas.clear();
    this.hasLostKeys = true;
  }

  /** Rejects when `signal` is aborted. */
  async renewUntil(signal: AbortSignal): Promise<never> {
    for (;;) {
      await sleep(tickMs, undefined, { signal });
      const nowMs = performance.now();
      const due = this.#replicas.entries().filter(([, { dueMs }]) => dueMs < nowMs);
      await inGroups(due.toArray(), ([id, replica]) => this.#renew(id, replica));
    }
  }

  async #renew(id: bigint, replica: Replica): Promise<void> {
    const there = await this.#destination.call(timeToLive(id));
    const { ttl } = await this.#source.call(timeToLive(id));
    let seconds = there.ttl;
    // Both are rounded down to seconds.
    const isBehind = there.grantedTtl <= sessionSecondsMax || ttl > seconds + 1;
    if (ttl >= 0 && seconds >= 0 && isBehind && replica.isRenewed) {
      const renewed = await this.#destination.call((client) => client.leaseKeepAliveOnce(id));
      seconds = renewed.ttl > 0 ? renewed.ttl : -1;
    }
    replica.dueMs = dueMsOf(seconds);
    if (ttl < 0 || seconds < 0) {
      this.#replicas.delete(id);
      this.hasLostKeys ||= ttl >= 0;
    }
  }
}

function dueMsOf(seconds: number): number {
  return performance.now() + (1_000 * seconds) / 3;
}

function timeToLive(id: bigint): (client: Client) => ReturnType<Client["leaseTimeToLive"]> {
  return (client) => client.leaseTimeToLive({ id });
}

/** Resolves with false if there is one of this id already. */
export async function grantLease(client: Client, id: bigint, ttl: number): Promise<boolean> {
  try {
    await client.leaseGrant({ id, ttl });
    return true;
  } catch (error) {
    if (error instanceof ClientError && error.code === "leaseExists") {
      return false;
    }
    throw error;
  }
}

async function inGroups<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += atOnce) {
    await Promise.all(items.slice(at, at + atOnce).map(work));
  }
}
