// Reads the index and history of a store separately, each in its own order, for a backup of its
// values.

import type { KeyRun, PutVisitor, ValueExport } from "../contract.ts";
import { eventSizeAt, isDeletedAt, modRevisionAt, modSubAt } from "../tree/key-entry.ts";
import { visitEntries } from "../tree/page-walk.ts";
import type { Page } from "../tree/page.ts";
import { scanFrom } from "../history/scan-history.ts";
import type { StoreState } from "../state.ts";

/** Asked for together, since it is not known how many of them a run takes. */
const missingPagesMax = 64;

export class ValueExporter implements ValueExport {
  readonly #state: StoreState;
  #revision = 0;
  #sub = 0;

  constructor(state: StoreState) {
    this.#state = state;
  }

  keyRun(start: Uint8Array, keysMax: number, bytesMax: number): KeyRun {
    const { keys, pager } = this.#state;
    const revisions: number[] = [];
    const subs: number[] = [];
    let bytes = 0;
    let next: Uint8Array | undefined;
    const take = (page: Page, from: number, to: number): boolean => {
      for (let slot = from; slot < to; slot++) {
        if (revisions.length >= keysMax || bytes >= bytesMax) {
          next = page.keyAt(slot);
          return false;
        }
        if (!isDeletedAt(page, slot)) {
          revisions.push(modRevisionAt(page, slot));
          subs.push(modSubAt(page, slot));
          bytes += eventSizeAt(page, slot);
        }
      }
      return true;
    };
    let missing = 0;
    visitEntries(keys, start, undefined, take, () => ++missing < missingPagesMax);
    pager.throwIfMissing();
    return { revisions, subs, next };
  }

  nextPuts(visitor: PutVisitor): boolean {
    const { pair } = this.#state;
    const block = scanFrom(this.#state, this.#revision, this.#sub);
    if (block === undefined) {
      return false;
    }
    for (let index = block.lowerBound(this.#revision, this.#sub); index < block.count; index++) {
      if (!block.isDeleteAt(index)) {
        pair.read(block.bytes, block.fieldAt(index));
        visitor(block.revisionAt(index), block.subAt(index), pair.key, pair.value);
      }
    }
    this.#revision = block.lastRevision;
    this.#sub = block.lastSub + 1;
    return true;
  }
}
