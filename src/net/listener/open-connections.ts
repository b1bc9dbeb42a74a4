// The open connections of a front end, so that it can end them in order.

import type { Socket } from "node:net";

interface Endable {
  /** Closes it after the replies that are due. */
  end(): void;
}

export class OpenConnections {
  readonly #connections = new Set<Endable>();
  #allClosed: PromiseWithResolvers<void> | undefined;

  /** It counts until its socket is closed. */
  add(socket: Socket, connection: Endable): void {
    this.#connections.add(connection);
    socket.once("close", () => {
      this.#connections.delete(connection);
      this.#resolveIfEmpty();
    });
  }

  /** Resolves when all are closed. Idempotent. */
  endAll(): Promise<void> {
    if (this.#allClosed === undefined) {
      this.#allClosed = Promise.withResolvers();
      this.#connections.forEach((connection) => connection.end());
      this.#resolveIfEmpty();
    }
    return this.#allClosed.promise;
  }

  #resolveIfEmpty(): void {
    if (this.#connections.size === 0) {
      this.#allClosed?.resolve();
    }
  }
}
