// Checks that after compaction no history block on disk consists mostly of unreadable events.

import { bytesToHex } from "../../../src/base/index.ts";
import { decodeMeta } from "../../../src/state/mvcc/recovery/checkpoint.ts";
import { HistoryBlock } from "../../../src/state/mvcc/history/history-block.ts";
import { mainRecords } from "../../../src/state/mvcc/recovery/record-keys.ts";
import type { Model } from "../model.ts";
import { demand } from "../violation.ts";

/** Throws Violation. `rows` are the records of the member's engine by their keys, in hex. */
export function checkGarbage(
  member: string,
  rows: ReadonlyMap<string, { readonly value: Uint8Array }>,
  model: Model,
): void {
  const meta = rows.get(bytesToHex(mainRecords.metaKey));
  if (meta === undefined) {
    return;
  }
  // What comes behind it is read again at the next start.
  const settled = Math.min(model.compacted, decodeMeta(meta.value).redoRevision);
  const { from, to } = mainRecords.historyRange(0, 0);
  for (const [name, { value }] of rows) {
    if (name >= bytesToHex(from) && name < bytesToHex(to)) {
      const block = HistoryBlock.parse(value, name);
      const dead = deadBytes(block, model);
      demand(
        block.lastRevision >= settled || dead * 2 < block.recordBytes,
        () => `${dead} of ${block.recordBytes} bytes of block ${name} at ${member} are dead`,
      );
    }
  }
}

function deadBytes(block: HistoryBlock, model: Model): number {
  let dead = 0;
  for (let i = 0; i < block.count; i++) {
    const revision = block.revisionAt(i);
    const event = model.events[revision]?.[block.subAt(i)];
    demand(event !== undefined, () => `nothing was written at ${revision}.${block.subAt(i)}`);
    const isNewest = model.pairAt(event.key, model.compacted)?.mod === revision;
    dead += revision >= model.compacted || isNewest ? 0 : block.sizeAt(i);
  }
  return dead;
}
