// Finds keys that contain a text. A request scans a bounded number of keys and returns a cursor, so
// the page shows partial results, and other clients are not blocked.

import { fromUtf8, successor } from "../../base/index.ts";
import { KeyValue, Reader } from "../../wire/index.ts";
import type { FoundKeys } from "./replies.ts";
import { keyRow } from "./key-level.ts";
import type { KeysRead } from "./keys-read.ts";
import { type PageRequest, toBase64 } from "./request.ts";

const examinedMax = 20_000;
const keysAtOnceMax = 1_000;
const rowsMax = 200;

/** A search in lower case is case-insensitive. */
export async function searchKeys(keys: KeysRead, request: PageRequest): Promise<FoundKeys> {
  const text = request.text("text");
  const limit = request.count("limit", rowsMax);
  const isExact = text !== text.toLowerCase();
  const rows: KeyValue[] = [];
  let position: Uint8Array | undefined = request.bytes("after");
  let examined = 0;
  while (position !== undefined && rows.length < limit && examined < examinedMax) {
    const [span] = keys.spans(position, undefined);
    if (span === undefined) {
      position = undefined;
      break;
    }
    const { found, more } = await keys.first(span, keysAtOnceMax);
    position = span.end;
    for (const [at, encoded] of found.entries()) {
      examined++;
      const key = keyOf(encoded);
      const name = fromUtf8(key);
      if ((isExact ? name : name.toLowerCase()).includes(text)) {
        rows.push(KeyValue.decode(encoded));
      }
      if (rows.length === limit || (more && at === found.length - 1)) {
        position = successor(key);
        break;
      }
    }
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
  return {
    rows: await Promise.all(rows.map(async (pair) => keyRow(keys, pair))),
    examined,
    ...(position === undefined ? {} : { next: toBase64(position) }),
  };
}

/** Decodes only the key, since most keys do not match. */
function keyOf(encoded: Uint8Array): Uint8Array {
  const reader = new Reader(encoded);
  reader.tag();
  return reader.bytes();
}
