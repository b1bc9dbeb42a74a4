// Formats the key range of a permission for display.

import { prefixEnd } from "../../../base/bytes.ts";
import { fromBase64, keyText, toBase64 } from "../bytes.ts";

/** In base64, the `range_end` that stands for every key from `key` on. */
export const openEnd: string = toBase64(new Uint8Array(1));

/** Describes etcd's `key` and `range_end`, which are given in base64. */
export function keysText(key: string, rangeEnd: string): string {
  const first = fromBase64(key);
  const start = keyText(first);
  if (rangeEnd === openEnd) {
    return first.every((byte) => byte === 0) ? "all keys" : `all keys from ${start} on`;
  }
  if (rangeEnd === "" || toBase64(Uint8Array.from([...first, 0])) === rangeEnd) {
    return start;
  }
  return toBase64(prefixEnd(first) ?? first) === rangeEnd
    ? `${start}…`
    : `${start} up to ${keyText(fromBase64(rangeEnd))}`;
}
