// Detects that a leader writes its log much more slowly than its followers. They then commit
// entries without it, and it can apply none of them before it has them on its own disk.

import { Fifo, type LogIndex } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";

/** With equal disks an entry may take twice as long on one, where it waits for the write before. */
export const slowFactor = 3;

/** The last entry at some tick. */
interface Sample {
  readonly index: LogIndex;
  /** The tick before it was appended. */
  readonly sinceTick: number;
  /** From when on it is late here. Known once it is committed. */
  dueTick: number;
}

export class LogLag {
  readonly #uncommitted = new Fifo<Sample>();
  readonly #unwritten = new Fifo<Sample>();
  #lastIndex = 0;
  #tick = 0;
  #lateTicks = 0;

  /** Returns for how many ticks entries were late since one was written in time. */
  tick({ lastIndex, commit, durable }: RaftStatus): number {
    if (lastIndex > this.#lastIndex) {
      this.#lastIndex = lastIndex;
      const sample = { index: lastIndex, sinceTick: this.#tick, dueTick: Number.POSITIVE_INFINITY };
      this.#uncommitted.push(sample);
      this.#unwritten.push(sample);
    }
    const now = ++this.#tick;
    for (const sample of takeUpTo(this.#uncommitted, commit)) {
      sample.dueTick = sample.sinceTick + slowFactor * (now - sample.sinceTick);
    }
    if (takeUpTo(this.#unwritten, durable).some(({ dueTick }) => now <= dueTick)) {
      this.#lateTicks = 0;
    }
    const oldest = this.#unwritten.peek();
    if (oldest !== undefined && now >= oldest.dueTick) {
      this.#lateTicks++;
    }
    return this.#lateTicks;
  }
}

function takeUpTo(samples: Fifo<Sample>, index: LogIndex): Sample[] {
  const taken: Sample[] = [];
  while (samples.length > 0 && (samples.peek() as Sample).index <= index) {
    taken.push(samples.shift() as Sample);
  }
  return taken;
}
