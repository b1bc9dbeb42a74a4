// Holds new connections while a front end cannot serve them yet.

import { closeSocket } from "./close-socket.ts";
import type { FrontEnd } from "./front-end.ts";

/**
 * `wait` gives undefined if the front end is open. If it rejects, which it must before long, the
 * client is sent `refusal` and disconnected.
 */
export function deferredFrontEnd(
  frontEnd: FrontEnd,
  wait: () => Promise<void> | undefined,
  refusal: string,
): FrontEnd {
  let isClosed = false;
  return {
    hasSilentClients: frontEnd.hasSilentClients,
    speaks: (head) => frontEnd.speaks(head),
    accept(socket, unread) {
      const waiting = wait();
      if (waiting === undefined) {
        frontEnd.accept(socket, unread);
        return;
      }
      waiting.then(
        () => (isClosed || !socket.readable ? socket.destroy() : frontEnd.accept(socket, unread)),
        () => {
          socket.write(refusal);
          closeSocket(socket);
        },
      );
    },
    close(graceMs) {
      isClosed = true;
      return frontEnd.close(graceMs);
    },
  };
}
