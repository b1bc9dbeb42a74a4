// Invariants of the engine's records after any batch and after a completed compaction.

import { strict as assert } from "node:assert";
import { bytesToHex } from "../../../../src/base/index.ts";
import { decodeMeta } from "../../../../src/state/mvcc/recovery/checkpoint.ts";
import { decodeGroupHeader, decodeGroupRefs } from "../../../../src/state/mvcc/tree/directory.ts";
import { HistoryBlock } from "../../../../src/state/mvcc/history/history-block.ts";
import { keyPayloadBytes } from "../../../../src/state/mvcc/tree/key-entry.ts";
import { Page } from "../../../../src/state/mvcc/tree/page.ts";
import { applyPatch } from "../../../../src/state/mvcc/tree/page-parts.ts";
import { parseRecordKey } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import type { RecordSpace } from "../../../../src/state/mvcc/recovery/record-keys.ts";
import type { FakeEngine } from "./fake-engine.ts";
import type { Model } from "../model.ts";

const payloadBytes = new Map([
  [1, keyPayloadBytes],
  [2, 0],
  [3, 8],
]);

/** Every page belongs to one group, and says what its group says of it; nothing is left over. */
export function checkDirectory(engine: FakeEngine, records: RecordSpace): void {
  const pages = new Set<string>();
  for (const [key, value] of engine.scanRange(records.groupRange)) {
    const name = parseRecordKey(key);
    assert.equal(name.kind, "group");
    if (name.kind !== "group") {
      continue;
    }
    const group = decodeGroupHeader(name.tree, name.group, value);
    let total = 0;
    let weight = 0;
    for (const ref of decodeGroupRefs(group, value)) {
      const record = engine.get(records.pageKey(ref.id));
      assert.ok(record, `page ${ref.id} of group ${name.tree}/${name.group}`);
      const entryBytes = payloadBytes.get(name.tree) as number;
      const page = Page.parse(record, entryBytes, `page ${ref.id}`);
      if (ref.patchStamp > 0) {
        const patch = engine.get(records.patchKey(ref.id));
        assert.ok(patch, `patch of page ${ref.id}`);
        assert.equal(Page.stampOf(patch), ref.patchStamp);
        applyPatch(page, Page.parse(patch, entryBytes, `patch of page ${ref.id}`));
        pages.add(bytesToHex(records.patchKey(ref.id)));
      }
      assert.equal(page.count, ref.total);
      assert.equal(page.visible, ref.visible);
      assert.equal(Page.stampOf(record), ref.stamp);
      total += ref.total;
      weight += ref.weight;
      pages.add(bytesToHex(records.pageKey(ref.id)));
    }
    assert.equal(total, group.total);
    assert.equal(weight, group.weight);
  }
  const stored = engine
    .scan(Uint8Array.of(records.pagePrefix), Uint8Array.of(records.pagePrefix + 1))
    .map(([key]) => bytesToHex(key));
  assert.deepEqual(new Set(stored), pages);
  assert.equal(stored.length, pages.size);
}

/** Every event to be kept is stored once; blocks below the compacted revision are mostly alive. */
export function checkHistory(
  engine: FakeEngine,
  records: RecordSpace,
  model: Model,
  compactionDone: boolean,
): void {
  const stored = new Set<string>();
  const meta = engine.get(records.metaKey);
  const redoRevision = meta === undefined ? 1 : decodeMeta(meta).redoRevision;
  let last = -1;
  for (const [key, value] of engine.scanRange(records.historyRange(0, 0))) {
    const block = HistoryBlock.parse(value, bytesToHex(key));
    let dead = 0;
    for (let i = 0; i < block.count; i++) {
      const at = block.revisionAt(i) * 1000 + block.subAt(i);
      assert.ok(at > last, `${at} comes after ${last}`);
      last = at;
      stored.add(`${block.revisionAt(i)}.${block.subAt(i)}`);
      const revision = block.revisionAt(i);
      const sub = block.subAt(i);
      const event = model.events.find((e) => e.revision === revision && e.sub === sub);
      assert.ok(event, `nothing was written at ${revision}.${sub}`);
      dead += model.mustKeep(event) ? 0 : block.sizeAt(i);
    }
    if (compactionDone && block.lastRevision < Math.min(model.compacted, redoRevision)) {
      const isMostlyAlive = dead * 2 < block.recordBytes;
      assert.ok(isMostlyAlive, `${dead} bytes of block ${bytesToHex(key)} are dead`);
    }
  }
  for (const event of model.events) {
    if (model.mustKeep(event)) {
      const at = `${event.revision}.${event.sub}`;
      assert.ok(stored.has(at), `${at} is gone`);
    }
  }
}
