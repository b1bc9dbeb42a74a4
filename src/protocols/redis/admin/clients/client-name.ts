// Names that clients give themselves and their libraries.

import { latin1 } from "../../commands/arguments/arguments.ts";
import { ErrorReply } from "../../resp/reply.ts";

const nameBytesMax = 4_096;

/** Throws ErrorReply for what would break the lines of CLIENT LIST; `what` begins the error. */
export function parseClientName(bytes: Uint8Array, what = "Client names"): string {
  if (bytes.length > nameBytesMax || bytes.some((byte) => byte < 0x21 || byte > 0x7e)) {
    throw new ErrorReply(`ERR ${what} cannot contain spaces, newlines or special characters.`);
  }
  return latin1(bytes);
}
