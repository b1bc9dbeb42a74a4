// Deduplicates forwarded commands, so that each is accepted once, however often it comes: a member
// sends a command again when it has no answer (proposal-queue.ts).
//
// A command is named by the process that proposed it, its number there, and the last term in which
// it is valid. In an entry of a later term it would be void, so only the newest term counts.
// Numbers mostly come one after the other, so a few ranges hold them all.

import type { ProposalNumber } from "../../wire/index.ts";

/** Gaps between numbers that may still be filled; those below the highest ones are closed. */
const rangesMax = 1_000;
/** Processes that have forwarded commands; the one that was heard least lately is forgotten. */
const originsMax = 64;

interface Range {
  readonly first: number;
  last: number;
}

interface Taken {
  readonly lastTerm: number;
  /** Rising, with gaps between them. */
  readonly ranges: Range[];
  /** When it was last heard, by the count of all commands. */
  heardAt: number;
}

export class ForwardedNumbers {
  readonly #taken = new Map<bigint, Taken>();
  #heard = 0;

  /** False when it was taken before, or could be of no effect. */
  take({ origin, sequence, lastTerm }: ProposalNumber): boolean {
    const heardAt = ++this.#heard;
    const taken = this.#taken.get(origin);
    if (taken === undefined || lastTerm > taken.lastTerm) {
      this.#taken.set(origin, { lastTerm, ranges: [{ first: sequence, last: sequence }], heardAt });
      this.#forgetOldest();
      return true;
    }
    taken.heardAt = heardAt;
    return lastTerm === taken.lastTerm && add(taken.ranges, sequence);
  }

  #forgetOldest(): void {
    if (this.#taken.size > originsMax) {
      const [[oldest]] = [...this.#taken].sort(([, a], [, b]) => a.heardAt - b.heardAt) as [
        [bigint, Taken],
      ];
      this.#taken.delete(oldest);
    }
  }
}

/** False when a range has it. */
function add(ranges: Range[], number: number): boolean {
  let at = ranges.length - 1;
  while (at >= 0 && (ranges[at] as Range).first > number) {
    at--;
  }
  const before = ranges[at];
  const after = ranges[at + 1];
  if (before !== undefined && number <= before.last) {
    return false;
  }
  const joinsAfter = after?.first === number + 1;
  if (before !== undefined && number === before.last + 1) {
    before.last = joinsAfter ? after.last : number;
    if (joinsAfter) {
      ranges.splice(at + 1, 1);
    }
  } else if (joinsAfter) {
    ranges[at + 1] = { first: number, last: after.last };
  } else {
    ranges.splice(at + 1, 0, { first: number, last: number });
    closeLowest(ranges);
  }
  return true;
}

/** Whoever waited for what a closed gap lacks was told long ago that the outcome is unknown. */
function closeLowest(ranges: Range[]): void {
  const [lowest, next] = ranges;
  if (ranges.length > rangesMax && lowest !== undefined && next !== undefined) {
    ranges.splice(0, 2, { first: lowest.first, last: next.last });
  }
}
