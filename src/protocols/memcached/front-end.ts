// Accepts Memcached connections from the client port. On a shared address it takes those that begin
// with a binary request or a lower-case letter, as every command of the text protocol does. Methods
// of HTTP are written in capitals.

import type { Socket } from "node:net";
import type { FrontEnd, UnreadWatch } from "../../net/listener/index.ts";
import { binaryMagic, Connection } from "./connection.ts";
import { MemcachedServices, type MemcachedParts } from "./session/services.ts";

export class MemcachedFrontEnd implements FrontEnd {
  readonly hasSilentClients = true;
  readonly #member: MemcachedServices;
  readonly #connections = new Set<Connection>();
  #onEmpty: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(parts: MemcachedParts) {
    this.#member = new MemcachedServices(parts);
  }

  speaks([first = 0]: Uint8Array): boolean {
    return first === binaryMagic || (first >= 0x61 && first <= 0x7a);
  }

  accept(socket: Socket, unread: UnreadWatch): void {
    const connection = new Connection(socket, this.#member, unread.watch(socket));
    this.#connections.add(connection);
    socket.once("close", () => {
      this.#connections.delete(connection);
      if (this.#connections.size === 0) {
        this.#onEmpty?.();
      }
    });
  }

  /** Answers what is under way, and takes no further requests. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    for (const connection of this.#connections) {
      connection.end();
    }
    if (this.#connections.size > 0) {
      await new Promise<void>((resolve) => {
        this.#onEmpty = resolve;
      });
    }
  }
}
