// Keys, or fields of hashes, with a deadline, each set once. None is gone early by true time,
// whatever happens to leaders and clocks; and once the cluster is healed, none stays.
//
// The members count the time from when they began, each by its own clock. If all of them are down,
// their wall clocks are all that tells the time, and these are right. What the count was behind
// until then is made up for at once, and keys from before are gone earlier by that.

import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";
import type { Call, RedisClient } from "./client.ts";

/** Clients ask for one of so many last keys. */
const recentKeys = 8;
const lifeMsChoices = [20, 300, 1_000, 4_000, 600_000];
/** So late a healthy cluster may hide a key, beside an election: a commit and its slowest disk. */
const lateMsMax = 500;

/** How slow and how fast the clocks of members may run; 1 is true time. */
export interface ClockRates {
  readonly min: number;
  readonly max: number;
}

/** The commands for the thing of a number. */
export interface TimedKind {
  readonly name: string;
  set(number: number, lifeMs: number): string;
  get(number: number): string;
}

export const timedKeys: TimedKind = {
  name: "key",
  set: (number, lifeMs) => `SET timed${number} ${lifeMs} PX ${lifeMs}`,
  get: (number) => `GET timed${number}`,
};

/** Some hashes stay in one record, and often lose their last field. One grows beyond that. */
const hashOf = (number: number): string => (number % 4 === 0 ? `few${number >> 4}` : "many");

export const timedFields: TimedKind = {
  name: "field",
  set: (number, lifeMs) =>
    `HSETEX ${hashOf(number)} PX ${lifeMs} FIELDS 1 ${number} ${".".repeat(400)}`,
  get: (number) => `HGET ${hashOf(number)} ${number}`,
};

interface Timed {
  readonly number: number;
  readonly lifeMs: number;
  readonly set: Call;
  /** When somebody was first told that it is gone. */
  goneMs: number;
}

export class Deadlines {
  readonly #kind: TimedKind;
  readonly #marks: Marks;
  readonly #rates: ClockRates;
  readonly #blackoutsMs: readonly number[];
  readonly #keys: Timed[] = [];
  /** Since when a quorum is up and connected, with a leader. */
  healthySinceMs = Number.POSITIVE_INFINITY;

  /** `blackoutsMs`: when all members were down. */
  constructor(kind: TimedKind, marks: Marks, rates: ClockRates, blackoutsMs: readonly number[]) {
    this.#kind = kind;
    this.#marks = marks;
    this.#rates = rates;
    this.#blackoutsMs = blackoutsMs;
  }

  /** How much time may have been made up for between two moments. */
  #madeUpMs(fromMs: number, untilMs: number): number {
    const lastMs = this.#blackoutsMs.findLast((atMs) => atMs <= untilMs) ?? 0;
    const formerMs = this.#blackoutsMs.findLast((atMs) => atMs < fromMs) ?? 0;
    return (lastMs - formerMs) * (1 - this.#rates.min);
  }

  async play(client: RedisClient): Promise<void> {
    const { rng } = client;
    if (this.#keys.length > 0 && rng.below(3) > 0) {
      const at = Math.max(0, this.#keys.length - 1 - rng.below(recentKeys));
      await this.#look(client, this.#keys[at] as Timed);
      return;
    }
    const number = this.#keys.length;
    const choice = lifeMsChoices[rng.below(lifeMsChoices.length)] as number;
    const lifeMs = choice + rng.below(choice);
    const { call, done } = client.run(0, this.#kind.set(number, lifeMs));
    this.#keys.push({ number, lifeMs, set: call, goneMs: Number.POSITIVE_INFINITY });
    await done;
  }

  async #look(client: RedisClient, key: Timed): Promise<void> {
    const { call, done } = client.run(0, this.#kind.get(key.number));
    await done;
    if (call.replies === undefined) {
      return;
    }
    const { number, lifeMs, set } = key;
    const name = `timed ${this.#kind.name} ${number}`;
    if (call.replies[0] === null) {
      if (set.isBefore(call)) {
        const madeUpMs = this.#madeUpMs(set.callMs, call.returnMs);
        const earliestMs = set.callMs + lifeMs / this.#rates.max - madeUpMs;
        demand(
          call.returnMs >= earliestMs,
          () => `${name} was gone ${(earliestMs - call.returnMs).toFixed(1)} ms early`,
        );
        key.goneMs = Math.min(key.goneMs, call.returnMs);
        this.#marks.hit(`redis ${this.#kind.name} expired`);
      }
      return;
    }
    demand(call.callMs <= key.goneMs, () => `${name} was gone, and is there again`);
    this.#marks.hit(`redis ${this.#kind.name} alive`);
    // Who did not hear that it was set knows no end of the call either.
    const beganMs = Math.max(this.healthySinceMs, set.returnMs);
    const latestMs = beganMs + lifeMs / this.#rates.min + lateMsMax;
    demand(call.callMs <= latestMs, () => `${name} outlived its deadline by far`);
  }

  /** Those whose time is over are gone; some others are asked for, too. */
  async settle(client: RedisClient): Promise<void> {
    for (const key of this.#keys) {
      if (key.lifeMs < 60_000 || client.rng.below(4) === 0) {
        await this.#look(client, key);
      }
    }
  }
}
