// Closes a connection gracefully, with a lingering read.

import type { Socket } from "node:net";

/** How long a client may go on sending when it has all its answers, milliseconds. */
const lingerMs = 1_000;

/**
 * Closes a connection behind what was written to it, however long its client takes to read that.
 * One that goes on sending has time to read why. To be called once.
 */
export function closeSocket(socket: Socket): void {
  socket.end(() => {
    setTimeout(() => socket.destroy(), lingerMs).unref();
  });
  // What still comes is dropped, and so the end is seen.
  socket.resume();
}
