// Runs linearizable reads. A member answers them at once if it leads and knows that nobody else
// does: it has the only vote, or a lease (raft/read-lease.ts). All others wait for a round
// (pending-reads.ts).
//
// The clock is read after the read has arrived, and the state is used after that. So the answer is
// right for the moment at which the clock was read, however long the process is paused before or
// after it: the state may be newer by then, but not older.

import { type Clock, type LogIndex, QuorateError, TimeSlices } from "../../base/index.ts";
import type { ClockReading, RaftCore } from "../../raft/index.ts";
import type { Cooldown } from "../proposals/cooldown.ts";

export interface LinearizableReadsNode {
  readonly raft: Pick<RaftCore, "readAtOnce">;
  readonly cooldown: Pick<Cooldown, "run">;
  applied(): LogIndex;
  /** Resolves when the state applied here includes everything acknowledged before this call. */
  linearize(): Promise<void>;
  onRoundSaved(): void;
}

type StoreName = "keys" | "data";

export class LinearizableReads {
  readonly #node: LinearizableReadsNode;
  readonly #clock: Pick<Clock, "monotonicMs" | "wallMs">;
  readonly #usesLeases: boolean;
  /** A round may confirm seconds of reads at once. Neither store waits for the other's. */
  readonly #slices: Readonly<Record<StoreName, TimeSlices>>;
  #isStopped = false;

  constructor(
    node: LinearizableReadsNode,
    clock: Pick<Clock, "monotonicMs" | "wallMs" | "soon">,
    usesLeases: boolean,
  ) {
    this.#node = node;
    this.#clock = clock;
    this.#usesLeases = usesLeases;
    this.#slices = { keys: new TimeSlices(clock), data: new TimeSlices(clock) };
  }

  /** The time for leases; undefined if they are off. */
  now(): ClockReading | undefined {
    return this.#usesLeases
      ? { monotonicMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() }
      : undefined;
  }

  /** Whether this member need not ask others to know that nobody else leads. */
  get isSure(): boolean {
    return this.#indexAtOnce() !== undefined;
  }

  /** Runs `read` on a state that includes everything acknowledged before this call. */
  read<T>(store: StoreName, read: () => T | Promise<T>): T | Promise<T> {
    const run = store === "data" ? () => this.#node.cooldown.run(() => this.#run(read)) : read;
    return this.begin() ? run() : this.#afterRound(this.#slices[store], run);
  }

  #run<T>(read: () => T): T {
    if (this.#isStopped) {
      throw new QuorateError("stopped");
    }
    return read();
  }

  #afterRound<T>(slices: TimeSlices, read: () => T | Promise<T>): Promise<T> {
    return this.#node
      .linearize()
      .then(() => (slices.admits() ? read() : this.#later(slices, read)));
  }

  #later<T>(slices: TimeSlices, read: () => T | Promise<T>): Promise<T> {
    const readUnlessStopped = async (): Promise<T> => this.#run(read);
    return new Promise((resolve) => slices.enqueue(() => resolve(readUnlessStopped())));
  }

  /** Whether a read that is made now, in this tick, includes everything acknowledged before. */
  begin(): boolean {
    const index = this.#indexAtOnce();
    const isCurrent = index !== undefined && index <= this.#node.applied();
    if (isCurrent) {
      this.#node.onRoundSaved();
    }
    return isCurrent;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  stop(): void {
    this.#isStopped = true;
  }

  #indexAtOnce(): LogIndex | undefined {
    const { raft } = this.#node;
    // Who has the only vote needs no lease, and the clocks need not be read.
    return this.#isStopped
      ? undefined
      : (raft.readAtOnce(undefined) ?? raft.readAtOnce(this.now()));
  }
}
