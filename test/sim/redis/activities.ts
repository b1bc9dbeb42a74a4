// The Redis client workloads of this folder, with their weights and checks.

import type { Marks } from "../marks.ts";
import { Accounts } from "./accounts.ts";
import type { RedisClient } from "./client.ts";
import { Collections } from "./collections.ts";
import { Counters } from "./counters.ts";
import type { Deadlines } from "./deadlines.ts";
import { Jobs } from "./jobs.ts";
import { Journal } from "./journal.ts";
import { Queues } from "./queues.ts";
import { Scripting } from "./scripting.ts";
import { Strings } from "./strings.ts";

/** The client actions, with their weights in percent. */
type Part = readonly [number, { play(client: RedisClient): Promise<void> }];

export class Activities {
  readonly #marks: Marks;
  readonly #counters = new Counters();
  readonly #strings = new Strings();
  readonly #queues = new Queues();
  readonly #scripting: Scripting;
  readonly #jobs: Jobs;
  readonly #parts: readonly Part[];
  readonly #turns: number;
  readonly #settled: readonly { settle(client: RedisClient): Promise<void> }[];

  /** Without `deadlines`, no keys that expire are watched. */
  constructor(marks: Marks, deadlines?: Deadlines) {
    this.#marks = marks;
    const accounts = new Accounts(marks);
    const journal = new Journal(marks);
    this.#jobs = new Jobs(marks);
    const [counters, strings, queues] = [this.#counters, this.#strings, this.#queues];
    this.#parts = [
      [20, counters],
      [21, strings],
      [20, queues],
      [15, accounts],
      ...(deadlines === undefined ? [] : [[18, deadlines] as const]),
      [2, new Collections(marks)],
      [4, journal],
    ];
    this.#turns = this.#parts.reduce((sum, [share]) => sum + share, 0);
    this.#scripting = new Scripting({ counters, strings, queues, accounts });
    this.#settled = [
      ...[counters, queues, accounts],
      ...(deadlines === undefined ? [] : [deadlines]),
      journal,
      this.#jobs,
    ];
  }

  play(client: RedisClient): Promise<void> {
    let chance = client.rng.below(this.#turns);
    const [, part] = this.#parts.find(([share]) => (chance -= share) < 0) as Part;
    return part.play(client);
  }

  /** The same by scripts and functions. */
  playScript(client: RedisClient): Promise<void> {
    return this.#scripting.play(client);
  }

  /** With streams and their consumer groups. */
  playJobs(client: RedisClient): Promise<void> {
    return this.#jobs.play(client);
  }

  /** Looks at what is left, once nobody does anything more and a quorum is healed. */
  async settle(client: RedisClient): Promise<void> {
    for (const part of this.#settled) {
      await part.settle(client);
    }
  }

  check(): void {
    this.#counters.check(this.#marks);
    this.#strings.check(this.#marks);
    this.#queues.check(this.#marks);
    this.#scripting.check(this.#marks);
    this.#jobs.check();
  }
}
