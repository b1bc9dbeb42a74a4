// Encodes a small reply as part of a large one.

import type { BulkStrings } from "./bulk-strings.ts";
import { textOfDouble } from "./doubles.ts";
import { DoubleReply, MapReply, NullArray, type Reply } from "./reply.ts";

/** `reply` is a string, number or null, or an array or map of these. `to` has the shape "array". */
export function appendReply(to: BulkStrings, reply: Reply): void {
  if (reply instanceof Uint8Array) {
    to.add(reply, 0, reply.length);
  } else if (typeof reply === "number" || typeof reply === "bigint") {
    to.addInteger(reply);
  } else if (reply instanceof DoubleReply) {
    to.addDouble(textOfDouble(reply));
  } else if (reply === null || reply instanceof NullArray) {
    to.addNull(reply !== null);
  } else if (reply instanceof MapReply) {
    to.beginMap(reply.items.length);
    reply.items.forEach((item) => appendReply(to, item));
  } else {
    const items = reply as readonly Reply[];
    to.beginArray(items.length);
    items.forEach((item) => appendReply(to, item));
  }
}
