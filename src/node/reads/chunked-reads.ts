// Runs long reads of the data store in chunks. Each pins the revision at which it begins, and
// yields to the event loop between chunks.

import { readTogether } from "../../state/apply/index.ts";
import { type Clock, QuorateError } from "../../base/index.ts";
import type { DataStore, PinnedReader, ReadSteps } from "../../state/records/contract.ts";
import type { OpenRead } from "../handle.ts";
import type { StateMachine } from "../apply/state-machine.ts";

export interface ChunkedReadsNode {
  readonly machine: Pick<StateMachine, "read">;
  readonly isStopped: boolean;
}

export interface PinnedRead<T> {
  readonly store: DataStore;
  readonly pinned: PinnedReader;
  readonly steps: ReadSteps<T>;
}

/** Calls `work`, and throws what the client is to be told of a failure. */
type Guard = <T>(work: () => T) => T;

export class ChunkedReads {
  readonly #node: ChunkedReadsNode;
  readonly #clock: Pick<Clock, "soon">;
  readonly #guard: Guard;
  /** The last read of each order of magnitude. */
  readonly #last: Promise<unknown>[] = [];

  constructor(node: ChunkedReadsNode, clock: Pick<Clock, "soon">, guard: Guard) {
    this.#node = node;
    this.#clock = clock;
    this.#guard = guard;
  }

  /**
   * Reads of about the same size run one after the other: together they would be no faster, and
   * each holds what it has found. So memory is bounded by the longest one, for which no short one
   * waits.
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

  /** For a read whose client asks for each chunk. It waits for no other one. */
  open(read: PinnedRead<void>): OpenRead {
    let isClosed = false;
    return {
      step: async () => {
        const outcome = await this.#step(read, () => isClosed);
        return typeof outcome === "string" ? outcome : "done";
      },
      close: () => {
        if (!isClosed) {
          isClosed = true;
          read.pinned.release();
        }
      },
    };
  }

  /** Undefined if a snapshot has replaced the store meanwhile. */
  async #finish<T>(read: PinnedRead<T>): Promise<{ readonly value: T } | undefined> {
    try {
      for (;;) {
        const outcome = await this.#step(read);
        if (outcome !== "taken") {
          return outcome === "lost" ? undefined : outcome;
        }
      }
    } finally {
      read.pinned.release();
    }
  }

  async #step<T>(
    { store, pinned, steps }: PinnedRead<T>,
    isReleased?: () => boolean,
  ): Promise<"taken" | "lost" | { readonly value: T }> {
    await new Promise<void>((resolve) => this.#clock.soon(resolve));
    if (this.#node.isStopped) {
      throw new QuorateError("stopped");
    }
    const next = this.#guard(() => steps.next());
    if (next.done === true) {
      return next;
    }
    const step = next.value;
    return this.#node.machine.read(({ data }) => {
      // It may have been released while this step waited for the disk.
      if (data !== store || isReleased?.() === true) {
        return "lost";
      }
      if (step !== undefined) {
        this.#guard(() => readTogether(pinned, step));
      }
      return "taken";
    });
  }
}

function ignore(): void {}
