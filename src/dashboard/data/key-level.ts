// Lists one level of the key tree. Keys with a further delimiter after the prefix form a folder,
// which is one row with a count. The next range read starts after the folder, so a level costs as
// much as it has rows, however many keys they hold.

import { compareBytes, prefixEnd, successor } from "../../base/index.ts";
import { KeyValue } from "../../wire/index.ts";
import type { FolderRow, KeyLevel, KeyRow } from "./replies.ts";
import type { KeysRead } from "./keys-read.ts";
import { type PageRequest, toBase64 } from "./request.ts";

const rowsMax = 1_000;
const keysAtOnceMax = 128;
/** Larger values get no preview. */
const previewedBytesMax = 4 * 1024;
const previewBytes = 160;

export async function keyLevel(keys: KeysRead, request: PageRequest): Promise<KeyLevel> {
  const prefix = request.bytes("prefix");
  const delimiter = request.bytes("delimiter");
  const limit = request.count("limit", rowsMax);
  const end = prefixEnd(prefix);
  const rows: (KeyValue | FolderRow)[] = [];
  let position: Uint8Array | undefined = laterOf(prefix, request.bytes("after"));
  let atOnce = keysAtOnceMax;
  while (position !== undefined && rows.length < limit) {
    const [span] = keys.spans(position, end);
    if (span === undefined) {
      position = undefined;
      break;
    }
    const first = await keys.first(span, Math.min(atOnce, limit - rows.length));
    const found = first.found.map((each) => KeyValue.decode(each));
    const folderAt = found.findIndex(({ key }) => folderEnd(key, prefix, delimiter) > 0);
    const plain = folderAt < 0 ? found : found.slice(0, folderAt);
    rows.push(...plain);
    const last = plain.at(-1);
    if (folderAt >= 0) {
      const { key } = found[folderAt] as KeyValue;
      const folder = key.subarray(0, folderEnd(key, prefix, delimiter));
      position = prefixEnd(folder);
      rows.push({ folder: toBase64(folder), count: await keys.count(folder, position) });
      // Neighbours of folders are mostly folders.
      atOnce = 1;
    } else {
      position = first.more && last !== undefined ? successor(last.key) : span.end;
      atOnce = Math.min(2 * atOnce, keysAtOnceMax);
    }
  }
  const left = position === undefined ? 0 : await keys.count(position, end);
  return {
    rows: await Promise.all(rows.map(async (row) => ("folder" in row ? row : keyRow(keys, row)))),
    left,
    ...(left > 0 && position !== undefined ? { next: toBase64(position) } : {}),
  };
}

export async function keyRow(keys: KeysRead, found: KeyValue): Promise<KeyRow> {
  const pair = await keys.small(found.key, previewedBytesMax);
  return {
    key: toBase64(found.key),
    revision: found.modRevision,
    version: found.version,
    ...(found.lease === 0n ? {} : { lease: String(found.lease) }),
    ...(pair === undefined ? {} : { value: toBase64(pair.value.subarray(0, previewBytes)) }),
  };
}

/** Where the name of the folder that holds `key` ends, delimiter included; 0 for a key itself. */
function folderEnd(key: Uint8Array, prefix: Uint8Array, delimiter: Uint8Array): number {
  if (delimiter.length === 0) {
    return 0;
  }
  const at = Buffer.from(key.buffer, key.byteOffset, key.length).indexOf(delimiter, prefix.length);
  return at < 0 ? 0 : at + delimiter.length;
}

function laterOf(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareBytes(a, b) < 0 ? b : a;
}
