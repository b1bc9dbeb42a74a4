// Reads all of history for a backup: every event since the compacted revision, and for each key
// its pair at that revision. Events that compaction has marked or will free are left out, so a
// restored backup needs no compaction.

import type { Revision } from "../../../base/index.ts";
import type { ExportedEvent, HistoryExport } from "../contract.ts";
import type { HistoryBlock } from "../history/history-block.ts";
import { keptEvents } from "./kept-events.ts";
import { messageStart } from "../history/key-value-codec.ts";
import { NewestPositions } from "./newest-positions.ts";
import { scanFrom } from "../history/scan-history.ts";
import type { StoreState } from "../state.ts";

export class Exporter implements HistoryExport {
  readonly #state: StoreState;
  readonly #newest: NewestPositions;
  #revision = 0;
  #sub = 0;

  constructor(state: StoreState) {
    this.#state = state;
    this.#newest = new NewestPositions(state, state.compacted, { checksKeys: false });
  }

  next(): readonly ExportedEvent[] | undefined {
    if (this.#newest.readOn()) {
      return [];
    }
    const block = scanFrom(this.#state, this.#revision, this.#sub);
    if (block === undefined) {
      return undefined;
    }
    if (!this.#newest.prepare(block)) {
      return [];
    }
    const from = block.lowerBound(this.#revision, this.#sub);
    const { compacted } = this.#state;
    const keeping = { allFrom: compacted, newestAt: compacted, newest: this.#newest };
    const chosen = keptEvents(this.#state, block, [from, block.count], keeping);
    const events = chosen.map((index) => this.#eventAt(block, index));
    this.#revision = block.lastRevision;
    this.#sub = block.lastSub + 1;
    return events;
  }

  #eventAt(block: HistoryBlock, index: number): ExportedEvent {
    const { pair } = this.#state;
    const field = block.fieldAt(index);
    const isTombstone = block.isDeleteAt(index);
    pair.read(block.bytes, field);
    // The key stands first in the message, with its tag and length.
    const end = isTombstone ? pair.keyEnd : block.endAt(index);
    return {
      revision: block.revisionAt(index) as Revision,
      sub: block.subAt(index),
      isTombstone,
      keyValue: block.bytes.subarray(messageStart(block.bytes, field), end),
    };
  }
}
