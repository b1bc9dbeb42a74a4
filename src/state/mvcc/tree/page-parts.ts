// Copies entries between pages, for merges and patches.
//
// Where keys are written at random a page changes in a few entries between two checkpoints. Then
// only these are written, as a page of their own: a patch, which replaces the one before. It
// becomes part of the page when that is loaded. A changed page may also be evicted before it is
// written, and only its patch be kept.

import { imageLength, type Page } from "./page.ts";

/** A patch that is larger than this part of its page is not worth the second record. */
const patchShareMax = 1 / 4;

/** Adds all entries of `upper`, whose keys are above all keys of `page`. */
export function appendPage(page: Page, upper: Page): void {
  page.isRebuilt = true;
  for (let slot = 0; slot < upper.count; slot++) {
    copyEntry(upper, slot, page, page.count);
  }
}

/**
 * What has changed since the record of `page` was written; undefined when the whole page is to be
 * written. `revisionAt` gives the revision of an entry's last change.
 */
export function makePatch(
  page: Page,
  revisionAt: (page: Page, slot: number) => number,
): Page | undefined {
  if (page.isRebuilt) {
    return undefined;
  }
  const changed: number[] = [];
  let bytes = 0;
  for (let slot = 0; slot < page.count; slot++) {
    if (revisionAt(page, slot) > page.writtenRevision) {
      changed.push(slot);
      bytes += page.weightAt(slot);
      if (bytes > page.usedBytes * patchShareMax) {
        return undefined;
      }
    }
  }
  return page.extract(changed);
}

/** Puts the entries of a patch into the page that it was made from. */
export function applyPatch(page: Page, patch: Page): void {
  page.reserve(patch.usedBytes);
  for (let slot = 0; slot < patch.count; slot++) {
    copyEntry(patch, slot, page, page.find(patch.keyAt(slot)));
  }
}

/** `to` is as `Page.find` gives it, or the slot behind the last entry. */
function copyEntry(source: Page, slot: number, target: Page, to: number): void {
  const at = source.imageAt(slot);
  const image = source.bytes.subarray(
    at,
    at + imageLength(source.payloadBytes, source.bytes[at] as number),
  );
  if (to >= 0 && to < target.count) {
    target.replace(to, image);
  } else {
    target.insert(to < 0 ? -1 - to : to, source.keyAt(slot), image);
  }
}
