// Holds new connections while a door cannot serve them yet.

import { closeSocket } from "./close-socket.ts";
import type { ProtocolDoor } from "./door.ts";

/**
 * `wait` gives undefined if the door is open. If it rejects, which it must before long, the client
 * is sent `refusal` and disconnected.
 */
export function waitingDoor(
  door: ProtocolDoor,
  wait: () => Promise<void> | undefined,
  refusal: string,
): ProtocolDoor {
  let isClosed = false;
  return {
    hasSilentClients: door.hasSilentClients,
    speaks: (head) => door.speaks(head),
    accept(socket, unread) {
      const waiting = wait();
      if (waiting === undefined) {
        door.accept(socket, unread);
        return;
      }
      waiting.then(
        () => (isClosed || !socket.readable ? socket.destroy() : door.accept(socket, unread)),
        () => {
          socket.write(refusal);
          closeSocket(socket);
        },
      );
    },
    close(graceMs) {
      isClosed = true;
      return door.close(graceMs);
    },
  };
}
