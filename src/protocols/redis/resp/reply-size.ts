// Estimates the encoded size of a reply.

import { BulkStrings } from "./bulk-strings.ts";
import { ErrorReply, isList, type Reply, VersionedReply } from "./reply.ts";

/** The size of a number, or of the framing of a string. */
const itemBytes = 12;

/** About as many bytes as are sent. */
export function sizeOfReply(reply: Reply | undefined): number {
  if (reply instanceof Uint8Array || typeof reply === "string") {
    return itemBytes + reply.length;
  }
  if (typeof reply !== "object" || reply === null) {
    return itemBytes;
  }
  if (isList(reply)) {
    return sizeOfItems(reply);
  }
  if (reply instanceof BulkStrings) {
    return reply.sizeBytes;
  }
  if (reply instanceof ErrorReply) {
    return itemBytes + reply.message.length;
  }
  if (reply instanceof VersionedReply) {
    return sizeOfReply(reply.resp3);
  }
  if ("text" in reply) {
    return itemBytes + reply.text.length;
  }
  return "items" in reply ? sizeOfItems(reply.items) : itemBytes;
}

function sizeOfItems(items: readonly Reply[]): number {
  let bytes = itemBytes;
  for (let at = 0; at < items.length; at++) {
    const item = items[at];
    bytes += item instanceof Uint8Array ? itemBytes + item.length : sizeOfReply(item);
  }
  return bytes;
}
