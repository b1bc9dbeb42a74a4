// Thousands of leases that come, go and are renewed, against a model that looks at each of them.

import { expect, test } from "vitest";
import { SeededRng, toLeaseId } from "../../../src/base/index.ts";
import type { LeaseId } from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";
import { chosenSeed } from "../../support/seed.ts";

interface Expected {
  readonly ttlSeconds: number;
  dueMs: number;
}

class Comparison {
  readonly #rng: SeededRng;
  readonly #leases = new Map<LeaseId, Expected>();
  readonly #records = new Map<string, readonly [Uint8Array, Uint8Array]>();
  #ids: LeaseId[] = [];
  #lessor = new Lessor();
  #nowMs = 0;
  ended = 0;

  constructor(seed: number) {
    this.#rng = new SeededRng(seed);
    this.#lessor.promote(0, 0);
  }

  /** Some leases are granted, revoked and renewed, more of them or fewer by `share` of 100. */
  step(share: number): void {
    for (let i = 0; i < 200; i++) {
      if (this.#rng.below(100) < share) {
        this.#grant();
      } else {
        this.#revoke(this.#any());
      }
      this.#renew(this.#any());
    }
    this.#nowMs += this.#rng.below(5_000);
    this.#expire();
  }

  #any(): LeaseId {
    return this.#ids[this.#rng.below(this.#ids.length + 1)] ?? toLeaseId(1n);
  }

  #grant(): void {
    // Near each other or far apart; now and then one that is there, or was.
    const random = this.#rng.next64();
    const id = this.#rng.below(2) === 0 ? toLeaseId((random % 5_000n) + 1n) : toLeaseId(random);
    const ttlSeconds = 1 + this.#rng.below(60);
    const { kind } = this.#lessor.grant(id, ttlSeconds);
    same(kind, this.#leases.has(id) ? "refused" : "granted");
    if (kind === "granted") {
      this.#leases.set(id, { ttlSeconds, dueMs: this.#nowMs + ttlSeconds * 1000 });
      this.#ids.push(id);
      this.#lessor.remainingMs(id, this.#nowMs);
    }
  }

  #revoke(id: LeaseId): void {
    same(this.#lessor.revoke(id), this.#leases.delete(id));
  }

  #renew(id: LeaseId): void {
    const lease = this.#leases.get(id);
    const outcome = this.#lessor.renew(id, this.#nowMs);
    same(outcome.kind, lease === undefined ? "notFound" : "renewed");
    if (lease !== undefined) {
      lease.dueMs = this.#nowMs + lease.ttlSeconds * 1000;
      same(this.#lessor.remainingMs(id, this.#nowMs), lease.ttlSeconds * 1000);
    }
  }

  #expire(): void {
    const due = [...this.#leases].filter(([, { dueMs }]) => dueMs <= this.#nowMs);
    const ended = this.#lessor.expired(this.#nowMs, this.#leases.size + 1);
    expect(new Set(ended)).toEqual(new Set(due.map(([id]) => id)));
    const times = ended.map((id) => this.#leases.get(id)?.dueMs ?? 0);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    for (const id of ended) {
      this.#revoke(id);
    }
    this.ended += ended.length;
    this.#ids = [...this.#leases.keys()];
    expect(this.#lessor.size).toBe(this.#ids.length);
  }

  /** Another member, with what was written, leads from now on. */
  moveOn(): void {
    for (const operation of this.#lessor.collectDirty()) {
      if (operation.kind === "put") {
        this.#records.set(operation.key.join(), [operation.key, operation.value]);
      } else {
        this.#records.delete(operation.key.join());
      }
    }
    this.#lessor = new Lessor();
    this.#lessor.load([...this.#records.values()]);
    this.#lessor.promote(this.#nowMs, 0);
    for (const lease of this.#leases.values()) {
      lease.dueMs = this.#nowMs + lease.ttlSeconds * 1000;
    }
    expect(this.#lessor.ids()).toEqual(
      [...BigUint64Array.from(this.#leases.keys()).sort()].map(toLeaseId),
    );
  }
}

/** As expect(...).toBe, which takes too long for each of so many. */
function same(actual: unknown, right: unknown): void {
  if (actual !== right) {
    throw new Error(`${String(actual)} instead of ${String(right)}`);
  }
}

test("many leases end when each alone would", () => {
  const seed = chosenSeed();
  const comparison = new Comparison(seed);
  try {
    for (const share of [90, 60, 10, 80, 5]) {
      for (let step = 0; step < 8; step++) {
        comparison.step(share);
      }
      comparison.moveOn();
    }
  } catch (error) {
    throw new Error(`SEED=${seed}`, { cause: error });
  }
  expect(comparison.ended).toBeGreaterThan(50);
});
