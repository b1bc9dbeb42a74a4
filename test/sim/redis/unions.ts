// A sorted set to all of whose scores clients add one, by a ZUNIONSTORE into itself. Two further
// sources cancel each other at every moment, and are rewritten meanwhile. So the scores are always
// equal, and count the additions, also where they are read in steps.

import type { Plain } from "../../protocols/redis/support/command-world.ts";
import type { Marks } from "../marks.ts";
import { demand } from "../violation.ts";
import { type Call, untilAnswered } from "./client.ts";
import { type CounterCall, faultOfCounter } from "./counters.ts";
import type { SimulatedClient } from "./simulated-client.ts";

/** Too many bytes for one record. */
const members = Array.from({ length: 12 }, (_, at) => `m${at}`.padEnd(200, "."));

const addition = ["ZUNIONSTORE", "total", "4", "total", "ones", "plus", "minus"] as const;
const reading = "ZRANGE total 0 -1 WITHSCORES";

export class Unions {
  readonly #marks: Marks;
  readonly #additions: Call[] = [];
  readonly #reads: CounterCall[] = [];
  #hasSources = false;

  constructor(marks: Marks) {
    this.#marks = marks;
  }

  async play(client: SimulatedClient): Promise<void> {
    const chance = this.#hasSources ? client.rng.below(8) : 0;
    if (chance < 2) {
      await this.#rewriteSources(client);
    } else if (chance < 5) {
      const { call, done } = client.run(0, reading);
      await done;
      this.#noteRead(call);
    } else {
      await this.#add(client);
    }
  }

  async #rewriteSources(client: SimulatedClient): Promise<void> {
    const score = client.rng.below(1000);
    const lines = Object.entries({ ones: 1, plus: score, minus: -score }).map(
      ([key, each]) => `ZADD ${key} ${members.map((member) => `${each} ${member}`).join(" ")}`,
    );
    const { call, done } = client.transact(0, lines);
    await done;
    this.#hasSources ||= call.isAnswered;
  }

  async #add(client: SimulatedClient): Promise<void> {
    const { call, done } = client.send(0, addition);
    this.#additions.push(call);
    await done;
    if (call.isAnswered) {
      demand(call.replies?.[0] === members.length, () => `a union of ${String(call.replies)}`);
      this.#marks.hit("redis union stored");
    }
  }

  #noteRead({ replies, callMs, returnMs }: Call): void {
    if (replies !== undefined) {
      const scores = (replies[0] as Plain[]).filter((_, at) => at % 2 === 1).map(Number);
      const [value = 0] = scores;
      demand(
        scores.length === (value === 0 ? 0 : members.length) && new Set(scores).size <= 1,
        () => `a result has the scores ${scores.join(" ")}`,
      );
      this.#reads.push({ isIncrement: false, value, callMs, returnMs });
    }
  }

  async settle(client: SimulatedClient): Promise<void> {
    if (this.#hasSources) {
      this.#noteRead(await untilAnswered(client, 0, reading));
    }
  }

  check(): void {
    const additions = this.#additions.filter(({ isRefused }) => !isRefused);
    // Their replies do not tell the scores.
    const unknown = { isIncrement: true, value: undefined, returnMs: Number.POSITIVE_INFINITY };
    const fault = faultOfCounter([
      ...additions.map(({ callMs }) => ({ callMs, ...unknown })),
      ...this.#reads,
    ]);
    demand(fault === undefined, () => `total: ${fault}`);
    for (const { value = 0, callMs } of this.#reads) {
      const doneCount = additions.filter(({ returnMs }) => returnMs < callMs).length;
      demand(value >= doneCount, () => `total has ${value} of ${doneCount} additions`);
    }
  }
}
