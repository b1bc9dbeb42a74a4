// TLS handshakes on accepted connections. Each uses the newest certificates, and each refusal is
// reported with its reason.

import type { Socket } from "node:net";
import { createServer, type Server as TlsServer, type TlsOptions, type TLSSocket } from "node:tls";

/** Certificates that may change, and rules beyond those of TLS. */
export interface ClientTls {
  /** Asked before each handshake: another object whenever the certificates have changed. */
  serverOptions(): TlsOptions;
  /** Why a connection is closed although its handshake succeeded; undefined to take it. */
  refusal(socket: TLSSocket): string | undefined;
  /** A connection was refused, or its handshake failed. */
  onRefused(remoteAddress: string, reason: string): void;
}

/** The protocols that ALPN offers; clients of others do without it. */
const offeredProtocols = ["h2", "http/1.1"];

export class TlsHandshakes {
  readonly #tls: ClientTls;
  readonly #server: TlsServer;
  #options: TlsOptions;

  /** `onSecured` gets each connection whose client is let in. */
  constructor(tls: ClientTls, timeoutMs: number, onSecured: (socket: TLSSocket) => void) {
    this.#tls = tls;
    this.#options = tls.serverOptions();
    this.#server = createServer({
      minVersion: "TLSv1.2",
      ALPNProtocols: offeredProtocols,
      handshakeTimeout: timeoutMs,
      ...this.#options,
    });
    this.#server.on("secureConnection", (socket) => {
      const reason = tls.refusal(socket);
      if (reason === undefined) {
        onSecured(socket);
      } else {
        this.#refuse(socket, reason);
      }
    });
    this.#server.on("tlsClientError", (error, socket) => {
      this.#refuse(socket, handshakeFailure(error));
    });
  }

  begin(socket: Socket): void {
    const options = this.#tls.serverOptions();
    if (options !== this.#options) {
      this.#options = options;
      this.#server.setSecureContext(options);
    }
    this.#server.emit("connection", socket);
  }

  #refuse(socket: TLSSocket, reason: string): void {
    const { remoteAddress, remotePort } = transportOf(socket);
    this.#tls.onRefused(`${remoteAddress ?? ""}:${remotePort ?? 0}`, reason);
    socket.on("error", () => undefined);
    socket.destroy();
  }
}

/** OpenSSL's reason alone, where there is one. */
function handshakeFailure(error: Error & { readonly reason?: string }): string {
  return `TLS handshake failed: ${error.reason ?? error.message}`;
}

/**
 * The TCP socket below, which still knows its address when a failed handshake has taken the TLS
 * socket's own. Node.js keeps it in a field that is not documented; without it no address is told.
 */
function transportOf(socket: TLSSocket & { readonly _parent?: Socket | null }): Socket {
  return socket._parent ?? socket;
}
