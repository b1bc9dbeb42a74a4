// Memcached's protocols as a door of the client port. On a shared address it takes connections that
// begin with a binary request or a lower-case letter, as every command of the text protocol does.
// Methods of HTTP are written in capitals.

import type { Socket } from "node:net";
import type { FrontEnd, UnreadWatch } from "../../net/listener/index.ts";
import { binaryMagic, Connection } from "./connection.ts";
import { MemcachedMember, type MemcachedMemberParts } from "./session/member.ts";

export class MemcachedDoor implements FrontEnd {
  readonly hasSilentClients = true;
  readonly #member: MemcachedMember;
  readonly #connections = new Set<Connection>();
  #onEmpty: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(parts: MemcachedMemberParts) {
    this.#member = new MemcachedMember(parts);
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
