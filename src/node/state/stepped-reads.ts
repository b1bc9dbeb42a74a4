// Reads of the data store that would keep the member from everything else for too long. Each pins
// the revision at which it begins, and others have their turn between its steps.

import { readTogetherFrom } from "../../apply/index.ts";
import { type Clock, QuorateError } from "../../base/index.ts";
import type { PinnedReader, ReadSteps, ValueStore } from "../../mvcc/contract.ts";
import type { StateMachine } from "./state-machine.ts";

export interface SteppedReadsNode {
  readonly machine: Pick<StateMachine, "read">;
  readonly isStopped: boolean;
}

export interface PinnedRead<T> {
  readonly store: ValueStore;
  readonly pinned: PinnedReader;
  readonly steps: ReadSteps<T>;
}

/** Calls `work`, and throws what the client is to be told of a failure. */
type Guard = <T>(work: () => T) => T;

export class SteppedReads {
  readonly #node: SteppedReadsNode;
  readonly #clock: Pick<Clock, "soon">;
  readonly #guard: Guard;
  /** The last read of each order of magnitude. */
  readonly #last: Promise<unknown>[] = [];

  constructor(node: SteppedReadsNode, clock: Pick<Clock, "soon">, guard: Guard) {
    this.#node = node;
    this.#clock = clock;
    this.#guard = guard;
  }

  /**
   * Reads of about the same size take turns: together they would be no faster, and each holds what
   * it has found. So memory is bounded by the longest one, for which no short one waits.
   */
  run<T>(elementCount: number, begin: () => PinnedRead<T> | Promise<PinnedRead<T>>): Promise<T> {
    const magnitude = String(elementCount).length;
    const done = (this.#last[magnitude] ?? Promise.resolve()).then(async () => {
      for (;;) {
        const result = await this.#finish(await begin());
        if (result !== undefined) {
          return result.value;
        }
      }
    });
    this.#last[magnitude] = done.then(ignore, ignore);
    return done;
  }

  /** Undefined if a snapshot has replaced the store meanwhile. */
  async #finish<T>({
    store,
    pinned,
    steps,
  }: PinnedRead<T>): Promise<{ readonly value: T } | undefined> {
    try {
      for (;;) {
        await new Promise<void>((resolve) => this.#clock.soon(resolve));
        if (this.#node.isStopped) {
          throw new QuorateError("stopped");
        }
        const next = this.#guard(() => steps.next());
        if (next.done === true) {
          return next;
        }
        const step = next.value;
        const isTaken = await this.#node.machine.read(({ data }) => {
          if (data === store && step !== undefined) {
            this.#guard(() => readTogetherFrom(data, pinned, step));
          }
          return data === store;
        });
        if (!isTaken) {
          return undefined;
        }
      }
    } finally {
      pinned.release();
    }
  }
}

function ignore(): void {}
