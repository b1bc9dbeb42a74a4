// Writes to a socket without its stream.
//
// The system nearly always takes a small answer at once. `socket.write` still makes a request object
// for it and calls back in the next tick.

import { writeSync } from "node:fs";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

/**
 * Gives the system the first `length` bytes, as far as it takes them now, and returns how many it
 * took. The rest is for `socket.write`. They do not count in `socket.bytesWritten`.
 */
export function writeAtOnce(socket: Socket, bytes: Uint8Array, length: number): number {
  const isIdle = socket.writable && socket.writableLength === 0 && socket.writableCorked === 0;
  if (!isIdle || socket instanceof TLSSocket) {
    return 0;
  }
  // Not documented, and negative on Windows. Never kept: after a close it may be that of a file.
  const descriptor = (socket as { readonly _handle?: { readonly fd?: number } | null })._handle?.fd;
  if (descriptor === undefined || descriptor < 0) {
    return 0;
  }
  try {
    return writeSync(descriptor, bytes, 0, length);
  } catch {
    // It is full or broken. The stream finds that too, and waits or closes.
    return 0;
  }
}
