// Runs the server side of TLS handshakes on accepted sockets, always with the newest certificates.

import { isIP, type Socket } from "node:net";
import { createServer, type Server, type TlsOptions, type TLSSocket } from "node:tls";

export interface TlsAcceptorOptions {
  /** What does not change with the certificates. */
  readonly defaults: TlsOptions;
  /** Asked before each handshake: another object whenever the certificates have changed. */
  serverOptions(): TlsOptions;
  onSecured(socket: TLSSocket): void;
  onFailed(remoteAddress: string, reason: string): void;
}

export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #server: Server;
  /** Remote addresses of the handshakes in progress. */
  readonly #pending = new Set<string>();
  #serverOptions: TlsOptions;

  constructor(options: TlsAcceptorOptions) {
    this.#options = options;
    this.#serverOptions = options.serverOptions();
    this.#server = createServer({ ...options.defaults, ...this.#serverOptions });
    this.#server.on("secureConnection", (socket) => {
      this.#pending.delete(remoteAddressOf(socket));
      options.onSecured(socket);
    });
    this.#server.on("tlsClientError", (error: Error & { readonly reason?: string }, socket) => {
      // A TLS socket whose client has hung up has lost its address. `accept` reports those.
      if (!socket.destroyed || socket.remoteAddress !== undefined) {
        this.#fail(remoteAddressOf(socket), error.reason ?? error.message);
      }
      socket.on("error", () => undefined).destroy();
    });
  }

  accept(socket: Socket): void {
    const address = remoteAddressOf(socket);
    this.#pending.add(address);
    socket.once("close", () => {
      if (this.#pending.has(address)) {
        this.#fail(address, "socket hang up");
      }
    });
    const serverOptions = this.#options.serverOptions();
    if (serverOptions !== this.#serverOptions) {
      this.#serverOptions = serverOptions;
      this.#server.setSecureContext(serverOptions);
    }
    this.#server.emit("connection", socket);
  }

  #fail(address: string, reason: string): void {
    this.#pending.delete(address);
    this.#options.onFailed(address, `TLS handshake failed: ${reason}`);
  }
}

export function remoteAddressOf({ remoteAddress = "", remotePort = 0 }: Socket): string {
  return `${isIP(remoteAddress) === 6 ? `[${remoteAddress}]` : remoteAddress}:${remotePort}`;
}
