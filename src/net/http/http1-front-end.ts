// HTTP/1.1 as a protocol of a ClientPort. Its node:http server never listens itself.

import type { Server } from "node:http";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { FrontEnd, UnreadWatch } from "../listener/index.ts";
import { DirectConnections, type DirectRoute } from "./direct-connection.ts";

/** How often idle connections are closed during shutdown. */
const idleCheckMs = 20;

export class Http1FrontEnd implements FrontEnd {
  /** HttpConnections limits them. */
  readonly boundsUnreadBytes = true;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #direct: DirectConnections | undefined;

  /** `server` must answer the requests of `direct` too. */
  constructor(server: Server, direct?: DirectRoute) {
    this.#server = server;
    this.#direct = direct && new DirectConnections(direct, (socket) => this.#serve(socket));
    // A node:http server starts its header and request timeouts when it listens. This one never
    // does, so the event is emitted here; otherwise a slow client could hold its connection for
    // ever.
    server.emit("listening");
  }

  /** A request line starts with a method, and all methods in use are capital letters. */
  speaks([first = 0]: Uint8Array): boolean {
    return first >= 0x41 && first <= 0x5a;
  }

  accept(socket: Socket, unread: UnreadWatch): void {
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    if (this.#direct === undefined) {
      this.#serve(socket);
    } else {
      this.#direct.accept(socket, unread);
    }
  }

  #serve(socket: Socket): void {
    this.#server.emit("connection", socket);
    socket.resume();
  }

  async close(): Promise<void> {
    this.#server.close();
    this.#direct?.endAll();
    // Polls, since a keep-alive connection becomes idle only when its request is answered.
    while (this.#sockets.size > 0) {
      this.#server.closeIdleConnections();
      await sleep(idleCheckMs);
    }
  }
}
