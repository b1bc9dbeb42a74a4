// Leases end in time, however many end before them.

import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { toLeaseId } from "../../../src/base/index.ts";
import { Lessor } from "../../../src/state/lease/index.ts";
import { LeaseService } from "../../../src/node/leases/lease-service.ts";
import { LeaseExpiry } from "../../../src/wire/index.ts";

/** Commits every 10 ms, and has a tick every 100. */
class Leader {
  readonly lessor = new Lessor();
  /** As under an alarm. */
  refuses = false;
  expiries = 0;
  #nowMs = 0;
  #lastId = 0n;
  readonly #log: (() => void)[] = [];
  readonly #service: LeaseService;

  constructor() {
    const node = {
      state: () => ({ lessor: this.lessor }),
      isLeader: () => true,
      isOver: () => false,
      leader: () => 1n,
      term: () => 1,
      availableMs: () => this.#nowMs,
      linearize: () => Promise.resolve(),
      propose: async (kind: string, encoded: Uint8Array) => {
        await new Promise<void>((resolve) => this.#log.push(resolve));
        if (kind === "leaseExpiry") {
          this.#expire(LeaseExpiry.decode(encoded));
        }
      },
    };
    const clock = { monotonicMs: () => this.#nowMs };
    const metrics = { expired: { inc: () => undefined } };
    this.#service = new LeaseService(
      node as never,
      {} as never,
      clock as never,
      0,
      metrics as never,
    );
    this.#service.followRole();
  }

  #expire({ ids }: LeaseExpiry): void {
    this.expiries++;
    if (!this.refuses) {
      ids.forEach((id) => this.lessor.revoke(toLeaseId(id)));
    }
  }

  /** Each commit grants so many leases of a second. */
  async run(forMs: number, grants: number): Promise<void> {
    for (const endMs = this.#nowMs + forMs; this.#nowMs < endMs; this.#nowMs += 10) {
      for (let count = 0; count < grants; count++) {
        this.lessor.grant(toLeaseId(++this.#lastId), 1);
      }
      this.#log.splice(0).forEach((commit) => commit());
      await setImmediate();
      if (this.#nowMs % 100 === 0) {
        this.#service.tick();
      }
    }
  }
}

test("leases that end together go with each commit, not with each tick", async () => {
  const leader = new Leader();
  await leader.run(10, 10_000);
  await leader.run(1_400, 0);
  expect(leader.lessor.size).toBe(0);
});

test("leases end as fast as clients ask for them", async () => {
  const leader = new Leader();
  await leader.run(2_500, 1_000);
  expect(leader.lessor.size).toBeLessThan(130_000);
});

test("an expiry that was refused waits for the next tick", async () => {
  const leader = new Leader();
  leader.refuses = true;
  await leader.run(10, 1_000);
  await leader.run(1_490, 0);
  expect(leader.expiries).toBe(5);
});
