// Reads all items of a source before the first is written, and refuses what the cluster would
// refuse, or what would be lost because another item has its key.

import { hash } from "node:crypto";
import type { ItemCheck } from "../../../protocols/dynamodb/item-check.ts";
import type { Context } from "../../command-line/context.ts";
import { failIfInterrupted } from "../../command-line/failure.ts";
import { visibleLine } from "../../output/visible.ts";
import type { Json } from "./api.ts";
import { faultAt, invalidInput, type Place, type TableSource } from "./source.ts";

export interface CheckedSource {
  readonly itemCount: number;
  /**
   * The indexes that refuse an item, each with the first. A table has such items if they are older
   * than the index.
   */
  readonly refusingIndexes: ReadonlyMap<string, Place>;
}

/** Far more than collide by chance, so that a real duplicate is among them. */
const suspectsMax = 100_000;

/** `creation` is the input of CreateTable. */
export async function checkSource(
  context: Context,
  source: TableSource,
  creation: Json,
): Promise<CheckedSource> {
  const { ItemCheck } = await import("../../../protocols/dynamodb/item-check.ts");
  const rules = ItemCheck.of(creation);
  if (typeof rules === "string") {
    throw invalidInput(`the table cannot be created: ${visibleLine(rules)}`);
  }
  const refusingIndexes = new Map<string, Place>();
  let [digests, itemCount] = [new Float64Array(1_024), 0];
  await forEachItem(context, source, rules, (place, key, indexes) => {
    if (itemCount === digests.length) {
      digests = new Float64Array(digests.buffer.transfer(2 * digests.byteLength));
    }
    digests[itemCount++] = digestOf(key);
    indexes.forEach((name) => refusingIndexes.getOrInsert(name, place));
  });
  const suspects = repeatedIn(digests.subarray(0, itemCount).sort());
  if (suspects.size > 0) {
    const places = new Map<string, Place>();
    await forEachItem(context, source, rules, (place, key) => {
      const first = suspects.has(digestOf(key)) ? places.getOrInsert(key, place) : place;
      if (first !== place) {
        const text = `it has the same key as line ${first.line} of ${first.file}`;
        throw faultAt(place, text, "the table needs the whole key of the one that was exported");
      }
    });
  }
  return { itemCount, refusingIndexes };
}

async function forEachItem(
  context: Context,
  source: TableSource,
  rules: ItemCheck,
  visit: (place: Place, key: string, refusingIndexes: readonly string[]) => void,
): Promise<void> {
  using progress = context.progress("checking");
  const interruption = context.io.interruption();
  let count = 0;
  for await (const { file, line, item } of source.items()) {
    failIfInterrupted(interruption);
    const checked = rules.check(item);
    if (typeof checked === "string") {
      throw faultAt({ file, line }, visibleLine(checked));
    }
    visit({ file, line }, checked.key, checked.refusingIndexes);
    progress.count(++count, "items", source.itemCount);
  }
}

/** The keys themselves would not fit in memory. */
function digestOf(key: string): number {
  return hash("sha1", key, "buffer").readUIntBE(0, 6);
}

function repeatedIn(sorted: Float64Array): ReadonlySet<number> {
  const repeated = new Set<number>();
  sorted.forEach((digest, at) => {
    if (digest === sorted[at - 1] && repeated.size < suspectsMax) {
      repeated.add(digest);
    }
  });
  return repeated;
}
