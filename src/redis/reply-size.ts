// How much memory a reply takes while it waits for its client.

import { BulkStrings } from "./bulk-strings.ts";
import type { Reply } from "./reply.ts";

/** Of a number, or of the length and the line ends around a string. */
const itemBytes = 12;

/** About as many bytes as are sent. */
export function sizeOfReply(reply: Reply | undefined): number {
  if (reply instanceof Uint8Array) {
    return itemBytes + reply.length;
  }
  if (typeof reply !== "object" || reply === null) {
    return itemBytes;
  }
  if (reply instanceof BulkStrings) {
    return reply.sizeBytes;
  }
  let bytes = itemBytes;
  for (const item of "items" in reply ? reply.items : "length" in reply ? reply : []) {
    bytes += item instanceof Uint8Array ? itemBytes + item.length : sizeOfReply(item);
  }
  return bytes;
}
