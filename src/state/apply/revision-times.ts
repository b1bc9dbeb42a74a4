// When the revisions of etcd's keys were written, to the second, by the times that leaders give to
// commands. A mark says: from this revision on it was this second.

import { readVarints, varints, writeU64 } from "../../base/index.ts";
import type { BatchOperation, Row } from "../../storage/engine/engine.ts";

const prefix = 0x77;
export const revisionTimesRange = { from: Uint8Array.of(prefix), to: Uint8Array.of(prefix + 1) };

/** @limit etcd: Seconds with writes whose revisions have a known time. The oldest are forgotten. */
const marksMax = 131_072;
/** The newest block is written again with each new mark. */
const blockMarks = 32;

/** A revision and a Unix second, then the next mark. */
type Block = number[];

export class RevisionTimes {
  readonly #blocks: Block[] = [];
  readonly #changed = new Set<Block>();
  readonly #dropped: Block[] = [];

  load(rows: readonly Row[]): void {
    rows.forEach(([, value]) => this.#blocks.push(readVarints(value)));
  }

  /** Before a command of that second, which may write `nextRevision`. */
  note(nextRevision: number, unixSeconds: number): void {
    let block = this.#blocks.at(-1);
    if (block?.at(-1) === unixSeconds) {
      return;
    }
    if (block?.at(-2) === nextRevision) {
      block.length -= 2;
    } else if (block === undefined || block.length === 2 * blockMarks) {
      this.#blocks.push((block = []));
      this.#dropped.push(...this.#blocks.splice(0, this.#blocks.length - marksMax / blockMarks));
    }
    block.push(nextRevision, unixSeconds);
    this.#changed.add(block);
  }

  /** Undefined for a revision from before the first mark. */
  secondOf(revision: number): number | undefined {
    const block = this.#blocks.findLast(([first = 0]) => first <= revision);
    const at = block?.findLastIndex((each, place) => place % 2 === 0 && each <= revision);
    return block?.[(at ?? 0) + 1];
  }

  /**
   * The revision at the end of a second, given the `newest` one; undefined if that is not known. Of
   * a time that the leaders' clocks have shown twice it takes the later moment.
   */
  revisionAt(unixSeconds: number, newest: number): number | undefined {
    let revision = newest;
    for (const block of this.#blocks.toReversed()) {
      for (let at = block.length - 2; at >= 0; at -= 2) {
        if ((block[at + 1] as number) <= unixSeconds) {
          return revision;
        }
        revision = (block[at] as number) - 1;
      }
    }
    // Nothing was written before the first mark.
    return revision === 1 ? revision : undefined;
  }

  collectDirty(): BatchOperation[] {
    const operations: BatchOperation[] = [
      ...this.#changed
        .values()
        .map((block) => ({ kind: "put", key: keyOf(block), value: varints(...block) }) as const),
      ...this.#dropped.splice(0).map((block) => ({ kind: "delete", key: keyOf(block) }) as const),
    ];
    this.#changed.clear();
    return operations;
  }
}

function keyOf([firstRevision = 0]: Block): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = prefix;
  writeU64(key, 1, firstRevision);
  return key;
}
