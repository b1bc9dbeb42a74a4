// Tracks the voters at each log index, from the membership changes in log order.

import type { ConfState, MemberId } from "../../../src/base/index.ts";

export class Configurations {
  /** In the order of their coming into force. */
  readonly all: ConfState[];
  readonly #fromIndex = [0];

  constructor(founding: ConfState) {
    this.all = [founding];
  }

  enter(conf: ConfState, index: number): void {
    this.all.push(conf);
    this.#fromIndex.push(index);
  }

  /** Whether they are a quorum of the configuration that was in force at an index. */
  isQuorumAt(index: number, has: (id: MemberId) => boolean): boolean {
    const conf = this.all[this.#fromIndex.findLastIndex((from) => from <= index)];
    return isQuorumOf(conf as ConfState, has);
  }
}

export function isQuorumOf(
  { voters, votersOutgoing }: ConfState,
  has: (id: MemberId) => boolean,
): boolean {
  return [voters, votersOutgoing].every(
    (ids) => ids.length === 0 || ids.filter(has).length * 2 > ids.length,
  );
}
