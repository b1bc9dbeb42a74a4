// TLS for client connections. Each refusal is reported with its reason.

import type { TlsOptions, TLSSocket } from "node:tls";
import { remoteAddressOf, TlsAcceptor } from "./tls-acceptor.ts";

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

/** `onSecured` gets each connection whose client is let in. */
export function clientTlsAcceptor(
  tls: ClientTls,
  timeoutMs: number,
  onSecured: (socket: TLSSocket) => void,
): TlsAcceptor {
  return new TlsAcceptor({
    defaults: {
      minVersion: "TLSv1.2",
      ALPNProtocols: offeredProtocols,
      handshakeTimeout: timeoutMs,
    },
    serverOptions: () => tls.serverOptions(),
    onSecured: (socket) => {
      const reason = tls.refusal(socket);
      if (reason === undefined) {
        onSecured(socket);
      } else {
        tls.onRefused(remoteAddressOf(socket), reason);
        socket.on("error", () => undefined).destroy();
      }
    },
    onFailed: (address, reason) => tls.onRefused(address, reason),
  });
}
