// Makes whole pages of new entries that come in order. That costs a fraction of adding them one by
// one, which copies a page again and again as it grows.

import { writeU32 } from "../../../base/index.ts";
import { headOf, setU24 } from "../numbers.ts";
import { headerBytes, putHead, slotBytes } from "./page-layout.ts";
import { Page } from "./page.ts";

/** New entries in the order of their keys. All are visible, and their images have one length. */
export interface EntryRun {
  /** Bytes that all keys have in common at their beginning, at least. */
  readonly commonBytes: number;
  /** Shows an entry: its key lies in `bytes` from `keyStart` to `keyEnd`. */
  look(index: number): void;
  readonly bytes: Uint8Array;
  readonly keyStart: number;
  readonly keyEnd: number;
  /** Of the entry that was looked at last. */
  readonly image: Uint8Array;
}

/** Pages of about `sizeBytes` for the entries from `first` up to `end`. */
export function buildPages(
  run: EntryRun,
  first: number,
  end: number,
  payloadBytes: number,
  sizeBytes: number,
): Page[] {
  const pages: Page[] = [];
  const entryBytes = 3 + 1 + payloadBytes + slotBytes - run.commonBytes;
  for (let from = first; from < end;) {
    let to = from;
    let keyBytes = 0;
    let bytes = headerBytes + run.commonBytes;
    while (to < end && (bytes < sizeBytes || to === from)) {
      run.look(to++);
      keyBytes += run.keyEnd - run.keyStart;
      bytes = headerBytes + run.commonBytes + keyBytes + (to - from) * entryBytes;
    }
    pages.push(buildPage(run, from, to, keyBytes, payloadBytes));
    from = to;
  }
  return pages;
}

function buildPage(
  run: EntryRun,
  from: number,
  to: number,
  keyBytes: number,
  payloadBytes: number,
): Page {
  const count = to - from;
  const prefix = commonPrefix(run, from, to - 1);
  const prefixBytes = prefix.length;
  const heapEnd =
    headerBytes + prefixBytes + keyBytes + count * (3 + 1 + payloadBytes - prefixBytes);
  const record = new Uint8Array(heapEnd + count * slotBytes);
  putHead(record, { payloadBytes, count, visible: count }, prefixBytes, heapEnd);
  record.set(prefix, headerBytes);
  let at = headerBytes + prefixBytes;
  let slot = heapEnd;
  for (let index = from; index < to; index++) {
    run.look(index);
    const { bytes, keyEnd, image } = run;
    const suffix = run.keyStart + prefixBytes;
    setU24(record, slot, at);
    writeU32(record, slot + 3, headOf(bytes, suffix, keyEnd));
    slot += slotBytes;
    setU24(record, at, keyEnd - suffix);
    at += 3;
    for (let i = 0; i <= payloadBytes; i++) {
      record[at++] = image[i] as number;
    }
    for (let i = suffix; i < keyEnd; i++) {
      record[at++] = bytes[i] as number;
    }
  }
  const page = Page.parse(record, payloadBytes, "a new page");
  // It was never written, so there is nothing that a patch could be for.
  page.isRebuilt = true;
  return page;
}

/** What the first and the last of some keys in order have in common, so have all of them. */
function commonPrefix(run: EntryRun, first: number, last: number): Uint8Array {
  run.look(first);
  const { bytes, keyStart, keyEnd } = run;
  run.look(last);
  const end = Math.min(keyEnd - keyStart, run.keyEnd - run.keyStart);
  let length = 0;
  while (length < end && bytes[keyStart + length] === run.bytes[run.keyStart + length]) {
    length++;
  }
  return bytes.subarray(keyStart, keyStart + length);
}
