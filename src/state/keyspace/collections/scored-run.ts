// Many members with their scores, without an object for each.

import { ByteRun, sortedIndexes } from "../byte-run.ts";

/** As `TakePart`, with the score of the member. */
export type TakeMember = (bytes: Uint8Array, start: number, end: number, score: number) => void;

export class ScoredRun {
  readonly names: ByteRun = new ByteRun();
  readonly scores: number[] = [];

  get count(): number {
    return this.scores.length;
  }

  readonly add: TakeMember = (bytes, start, end, score) => {
    this.names.add(bytes, start, end);
    this.scores.push(score);
  };

  show(index: number, take: TakeMember): void {
    const { names, scores } = this;
    take(names.bytes, names.startOf(index), names.endOf(index), scores[index] as number);
  }

  /** Shows all in the order of a sorted set. */
  showSorted(take: TakeMember): void {
    const { names, scores } = this;
    const order = sortedIndexes(scores.length, (first, second) => {
      const a = scores[first] as number;
      const b = scores[second] as number;
      return a === b ? names.compare(first, second) : a < b ? -1 : 1;
    });
    order.forEach((index) => this.show(index, take));
  }
}
