// Finds old versions of a key by following the positions that its events store.

import { CorruptionError } from "../../../base/index.ts";
import type { HistoryBlock } from "./history-block.ts";
import type { KeyEntry } from "../tree/key-entry.ts";
import type { SeekResult } from "./history.ts";
import type { ReplacedLater } from "../compaction/replaced-later.ts";
import type { StoreState } from "../state.ts";

/**
 * Finds the pair that a key had at `revision` (compacted <= revision): "found", with its event in
 * `history.block` and `index`; "none" if the key did not exist then; "missing" when a record is,
 * which is wanted then. See tree/key-entry.ts for how many events it looks at.
 */
export function seekVersion(state: StoreState, entry: KeyEntry, revision: number): SeekResult {
  if (entry.mod <= revision) {
    return entry.deleted ? "none" : seekPointed(state, entry.mod, entry.sub);
  }
  const result = seekReplacement(state, entry, revision);
  const { previousRevision, previousSub } = state.head;
  return result === "found" ? seekPointed(state, previousRevision, previousSub) : result;
}

/**
 * Finds the event that replaced the pair which the key had at `revision`, below its newest event:
 * "found", with the event in `head`; else as `seekVersion`.
 */
function seekReplacement(state: StoreState, entry: KeyEntry, revision: number): SeekResult {
  if (!mayExistAt(entry, revision)) {
    return "none";
  }
  // The oldest anchor that is still too new is the nearest place to start from.
  let at = entry.mod;
  let sub = entry.sub;
  for (let k = entry.anchors; k >= 1; k--) {
    if ((entry.anchorRevision[k] as number) > revision) {
      at = entry.anchorRevision[k] as number;
      sub = entry.anchorSub[k] as number;
      break;
    }
  }
  const { history, head } = state;
  for (;;) {
    if (seekPointed(state, at, sub) === "missing") {
      return "missing";
    }
    head.read(history.block, history.index);
    if (head.previousRevision <= revision) {
      break;
    }
    let older = head.previousRevision;
    let olderSub = head.previousSub;
    for (let k = head.level; k >= 1; k--) {
      if ((head.jumpRevision[k] as number) > revision) {
        older = head.jumpRevision[k] as number;
        olderSub = head.jumpSub[k] as number;
        break;
      }
    }
    // Pointers that lead back again would be followed for ever.
    if (older > at || (older === at && olderSub >= sub)) {
      throw new CorruptionError(`event ${at}.${sub} points to ${older}.${olderSub}, not back`);
    }
    at = older;
    sub = olderSub;
  }
  // What a creating put follows is a tombstone or nothing; anything else follows a pair.
  return head.created || head.previousRevision === 0 ? "none" : "found";
}

/** Whether the key existed at `revision`; a revision that the page alone can tell costs nothing. */
export function existedAt(state: StoreState, entry: KeyEntry, revision: number): SeekResult {
  if (entry.mod <= revision) {
    return entry.deleted ? "none" : "found";
  }
  if (entry.create <= revision) {
    return "found";
  }
  return seekVersion(state, entry, revision);
}

/**
 * Whether the put at an index of a block is what its key had at `revision`, and not replaced or
 * deleted by then. May throw MissingRecords.
 */
export function isNewestAt(
  state: StoreState,
  block: HistoryBlock,
  index: number,
  revision: number,
): boolean {
  const isNewest = seekNewest(state, block, index, revision);
  state.pager.throwIfMissing();
  return isNewest;
}

/**
 * The same, but what is missing is only wanted; the answer means nothing then. `later` is for
 * `revision`, and spares the search in history.
 */
export function seekNewest(
  state: StoreState,
  block: HistoryBlock,
  index: number,
  revision: number,
  later?: Pick<ReplacedLater, "has">,
): boolean {
  const { keys, entry, head, pair } = state;
  const mod = block.revisionAt(index);
  const sub = block.subAt(index);
  pair.read(block.bytes, block.fieldAt(index));
  const { key } = pair;
  if (!keys.isLoaded(key)) {
    return false;
  }
  const slot = keys.page.find(key);
  if (slot < 0) {
    return false;
  }
  entry.read(keys.page, slot);
  if (entry.mod <= revision) {
    return entry.mod === mod && entry.sub === sub;
  }
  const isReplacedLater = later?.has(mod, sub);
  if (isReplacedLater !== undefined) {
    return isReplacedLater;
  }
  const result = seekReplacement(state, entry, revision);
  return result === "found" && head.previousRevision === mod && head.previousSub === sub;
}

/** False if all events of the key are known to be younger. */
function mayExistAt(entry: KeyEntry, revision: number): boolean {
  return entry.create <= revision || entry.depth !== entry.version + (entry.deleted ? 1 : 0);
}

function seekPointed(state: StoreState, revision: number, sub: number): SeekResult {
  const result = state.history.seek(revision, sub);
  if (result === "none") {
    throw new CorruptionError(`event ${revision}.${sub} is missing from history`);
  }
  state.versionBytes += result === "found" ? state.history.block.bytes.length : 0;
  return result;
}
