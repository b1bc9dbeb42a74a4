// The transport-independent Redis client that these workloads use. Each call keeps what the client
// was told.

import type { Rng } from "../../../src/base/index.ts";
import type { Plain } from "../../protocols/redis/support/command-world.ts";
import { demand } from "../violation.ts";

export class Call {
  readonly callMs: number;
  /** Infinity while the outcome is unknown, which it may stay for good. */
  returnMs: number = Number.POSITIVE_INFINITY;
  /** One for each command; undefined when a watched key had changed, and without an answer. */
  replies: readonly Plain[] | undefined;
  /** The call has surely done nothing. */
  isRefused = false;
  /** It was refused with an error that is `missed`. */
  isMissed = false;

  constructor(callMs: number) {
    this.callMs = callMs;
  }

  get isAnswered(): boolean {
    return this.returnMs !== Number.POSITIVE_INFINITY && !this.isRefused;
  }

  /** The call returned before `other` began. */
  isBefore(other: Call): boolean {
    return this.returnMs < other.callMs;
  }
}

/** A call under way. `done` resolves when it was answered, refused or given up. */
export interface Asked {
  readonly call: Call;
  readonly done: Promise<void>;
}

/** Errors that are right answers; any other is a fault. */
export interface ExpectedErrors {
  /** What says that nothing was done, such as that a script is not known. */
  readonly missed?: RegExp | undefined;
  /** What is a reply like others. */
  readonly expected?: RegExp | undefined;
}

export interface RedisClient {
  readonly rng: Rng;
  readonly nowMs: number;
  /** What waits of any client took after they had failed, where that can be seen. */
  readonly takenLate?: ReadonlySet<string>;
  pause(forMs: number): Promise<void>;
  /** Sends commands together, as a pipeline. */
  run(databaseIndex: number, ...lines: readonly string[]): Asked;
  /** Sends one command by its words, which may have blanks. */
  send(
    databaseIndex: number,
    words: readonly [string, ...string[]],
    errors?: ExpectedErrors,
  ): Asked;
  /** BLPOP and the like. The reply is the element, or null when the time was over. */
  wait(databaseIndex: number, line: string): Asked;
  /** MULTI, the commands, and EXEC. `watched` is what `watch` has returned. */
  transact(databaseIndex: number, lines: readonly string[], watched?: object): Asked;
  /** One that is to be aborted, for clients that can tell whether release 0.2 is gone. */
  transactInVain?(databaseIndex: number, lines: readonly string[]): Asked;
  /** Several of them in one pipeline. The replies are those of all their commands. */
  transactEach(databaseIndex: number, ...transactions: readonly (readonly string[])[]): Asked;
  /** Undefined without an answer. */
  watch(databaseIndex: number, keys: readonly string[]): Promise<object | undefined>;
}

const triesWithinMs = 100_000;

/** Succeeds in the end; for members that were healed. Several lines are a transaction. */
export async function untilAnswered(
  client: RedisClient,
  databaseIndex: number,
  ...lines: readonly string[]
): Promise<Call> {
  const untilMs = client.nowMs + triesWithinMs;
  for (;;) {
    demand(client.nowMs < untilMs, `no answer to ${lines.join("; ")}`);
    const { call, done } =
      lines.length === 1
        ? client.run(databaseIndex, ...lines)
        : client.transact(databaseIndex, lines);
    await done;
    if (call.isAnswered) {
      return call;
    }
    await client.pause(100);
  }
}
