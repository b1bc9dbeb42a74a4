// Pins blocks that compaction wrote in memory until they are durable.

import type { BlockName } from "./cached-blocks.ts";
import type { HistoryBlock } from "../history/history-block.ts";

export class HeldBlocks {
  readonly #blocks = new Map<BlockName, HistoryBlock>();
  /** Memory that they take. */
  bytes = 0;

  get(name: BlockName): HistoryBlock | undefined {
    return this.#blocks.get(name);
  }

  add(name: BlockName, block: HistoryBlock): void {
    this.#blocks.set(name, block);
    this.bytes += block.bytes.length;
  }

  /** Returns the block, if there is one of that name. */
  remove(name: BlockName): HistoryBlock | undefined {
    const block = this.#blocks.get(name);
    if (block !== undefined) {
      this.#blocks.delete(name);
      this.bytes -= block.bytes.length;
    }
    return block;
  }
}
