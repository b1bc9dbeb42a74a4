// Accepts Memcached connections from the client port. On a shared address it takes those that begin
// with a binary request or a lower-case letter, as every command of the text protocol does. Methods
// of HTTP are written in capitals.

import type { Socket } from "node:net";
import { type FrontEnd, OpenConnections, type UnreadWatch } from "../../net/listener/index.ts";
import { binaryMagic, Connection } from "./connection.ts";
import { MemcachedServices, type MemcachedParts } from "./session/services.ts";

export class MemcachedFrontEnd implements FrontEnd {
  readonly hasSilentClients = true;
  readonly #services: MemcachedServices;
  readonly #connections = new OpenConnections();

  constructor(parts: MemcachedParts) {
    this.#services = new MemcachedServices(parts);
  }

  speaks([first = 0]: Uint8Array): boolean {
    return first === binaryMagic || (first >= 0x61 && first <= 0x7a);
  }

  accept(socket: Socket, unread: UnreadWatch): void {
    const connection = new Connection(socket, this.#services, unread.watch(socket));
    this.#connections.add(socket, connection);
  }

  /** Answers what is under way, and takes no further requests. */
  close(): Promise<void> {
    return this.#connections.endAll();
  }
}
