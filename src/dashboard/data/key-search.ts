// Finds keys that contain a text. A request looks at a bounded number of keys and says where the
// next one goes on, so the page shows what was found so far, and no other client waits.

import { fromUtf8, successor } from "../../base/index.ts";
import { KeyValue, Reader } from "../../wire/index.ts";
import type { FoundKeys } from "./answers.ts";
import { keyRow } from "./key-level.ts";
import type { KeysRead } from "./keys-read.ts";
import { type PageRequest, toBase64 } from "./request.ts";

const examinedMax = 20_000;
const keysAtOnceMax = 1_000;
const rowsMax = 200;

/** Text in lower case finds capital letters too. */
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

/** Without decoding all the rest: most keys are not what is searched for. */
function keyOf(encoded: Uint8Array): Uint8Array {
  const reader = new Reader(encoded);
  reader.tag();
  return reader.bytes();
}
