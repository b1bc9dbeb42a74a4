// Tells whether a client has stopped waiting for a reply that takes long.
//
// TCP shows the same for a client that has closed its connection after a timeout, and for one that
// has only ended its input and still reads, such as `nc -N`. But the latter does so right behind
// its request.

import type { Socket } from "node:net";

export const endOfInputMsMax = 50;

/** To be called when the wait begins. Returns whether the client has given up since. */
export function watchAbandonment(socket: Socket): () => boolean {
  let hasWaited = false;
  const look = (): void => {
    hasWaited = !socket.readableEnded && !socket.isPaused();
  };
  // After a long turn of the event loop the timer is due before the socket has been read.
  setTimeout(() => setImmediate(look), endOfInputMsMax).unref();
  return () => socket.destroyed || (hasWaited && socket.readableEnded);
}
