// Detects that a client has stopped waiting for a slow reply.
//
// TCP shows the same for a client that has closed its connection after a timeout, and for one that
// has only ended its input and still reads, such as `nc -N`. But the latter does so right after its
// request.

import type { Socket } from "node:net";

export const endOfInputMsMax = 50;

/** Call it when the wait begins. Returns a test for whether the client has given up since. */
export function watchAbandonment(socket: Socket): () => boolean {
  let hasWaited = false;
  const check = (): void => {
    hasWaited = !socket.readableEnded && !socket.isPaused();
  };
  // After a long tick of the event loop the timer fires before the socket has been read.
  setTimeout(() => setImmediate(check), endOfInputMsMax).unref();
  return () => socket.destroyed || (hasWaited && socket.readableEnded);
}
