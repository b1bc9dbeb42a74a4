// The interface between a protocol and a ClientPort: detection by first bytes, and accepting.

import type { Socket } from "node:net";
import type { UnreadWatch } from "./flow/unread-watch.ts";

/** The server's side of one protocol. It never listens itself. */
export interface FrontEnd {
  /**
   * Whether a connection that begins with `head`, at least one byte, speaks this protocol;
   * undefined while more bytes are needed to tell.
   */
  speaks(head: Uint8Array): boolean | undefined;
  /**
   * Takes over a connection: a TLSSocket when it came over TLS (`peerOf` tells whose certificate it
   * has). The socket is paused, and what the port has read of it is read again. A front end stops
   * reading while its socket holds answers that the client has not taken (`writableNeedDrain`), or
   * leaves that to a PipelinedSocket, which reports to `unread`.
   */
  accept(socket: Socket, unread: UnreadWatch): void;
  /**
   * Ends all connections: what is under way may take `graceMs`, then the port closes the rest.
   * Idempotent.
   */
  close(graceMs: number): Promise<void>;
  /**
   * The front end itself closes clients that do not read, because it queues answers outside of the
   * socket. For other front ends the port does it.
   */
  readonly boundsUnreadBytes?: boolean;
  /**
   * The protocol has no greeting, so pools connect long before they send anything. The port then
   * sets no time limit for the first byte.
   */
  readonly hasSilentClients?: boolean | undefined;
}
