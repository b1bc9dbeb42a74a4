// TLS connections between members. The caller supplies the certificates and decides who is
// accepted; no socket is handed out before that decision.

import { createServer, type Server, type Socket } from "node:net";
import { connect, type ConnectionOptions, type TlsOptions, type TLSSocket } from "node:tls";
import { remoteAddressOf, TlsAcceptor } from "../net/listener/index.ts";
import { hostAndPort, listenOn, type PeerListener, type PeerTransport } from "./transport.ts";
import { tcpTransport } from "./transport.ts";
import { lookUpPeer } from "./stale-lookups.ts";

/** Certificates and rules. */
export interface PeerTls {
  /** For the next handshake: another object whenever the certificates have changed. */
  serverOptions(): TlsOptions;
  /** For connecting to `host`; says itself what is wrong with a server, when it is. */
  clientOptions(host: string): ConnectionOptions;
  /** The same as plain data, without the check of the server's names. */
  plainClientOptions(host: string): ConnectionOptions;
  /** A handshake has succeeded, in either direction. */
  onSecured?(socket: TLSSocket): void;
  /** Why the member at the other end of an accepted socket is refused; undefined to let it in. */
  refusal(socket: TLSSocket): Promise<string | undefined>;
  /** A socket was refused, or its handshake failed. */
  onRefused(from: string, reason: string): void;
}

const handshakeMsMax = 5_000;
/** Sockets in their handshake; more are turned away. */
const handshakesMax = 256;

/** TLS for https URLs, TCP for http ones: a cluster may change from one to the other. */
export function tlsTransport(tls: PeerTls): PeerTransport {
  return {
    connect(url, onConnected) {
      if (!url.startsWith("https:")) {
        return tcpTransport.connect(url, onConnected);
      }
      const { host, port } = hostAndPort(url);
      const options = { ...tls.clientOptions(host), host, port, lookup: lookUpPeer };
      const socket = connect(options, onConnected);
      socket.once("secureConnect", () => tls.onSecured?.(socket));
      socket.setNoDelay(true);
      socket.setKeepAlive(true);
      return socket;
    },
    listen(url, onSocket) {
      return url.startsWith("https:")
        ? new TlsListener(tls, onSocket).listen(url)
        : tcpTransport.listen(url, onSocket);
    },
    routeTo(url, address) {
      const { host, port } = hostAndPort(url);
      return url.startsWith("https:")
        ? { host: address, port, tls: tls.plainClientOptions(host) }
        : { host: address, port };
    },
  };
}

class TlsListener {
  readonly #tls: PeerTls;
  readonly #onSocket: (socket: Socket) => void;
  readonly #server: Server;
  readonly #handshakes: TlsAcceptor;
  /** By the address they come from: sockets that have not been let in yet. */
  readonly #waiting = new Map<string, Socket>();

  constructor(tls: PeerTls, onSocket: (socket: Socket) => void) {
    this.#tls = tls;
    this.#onSocket = onSocket;
    this.#handshakes = new TlsAcceptor({
      defaults: { handshakeTimeout: handshakeMsMax },
      serverOptions: () => tls.serverOptions(),
      onSecured: (socket) => this.#validate(socket),
      onFailed: (from, reason) => tls.onRefused(from, reason),
    });
    this.#server = createServer({ noDelay: true, keepAlive: true }, (socket) => {
      this.#accepted(socket);
    });
  }

  async listen(url: string): Promise<PeerListener> {
    const listener = await listenOn(this.#server, url);
    return {
      ...listener,
      close: () => {
        const closed = listener.close();
        for (const socket of this.#waiting.values()) {
          socket.destroy();
        }
        return closed;
      },
    };
  }

  #accepted(socket: Socket): void {
    if (this.#waiting.size >= handshakesMax) {
      socket.destroy();
      return;
    }
    const from = remoteAddressOf(socket);
    this.#waiting.set(from, socket);
    socket.on("error", () => socket.destroy());
    socket.once("close", () => this.#waiting.delete(from));
    this.#handshakes.accept(socket);
  }

  #validate(socket: TLSSocket): void {
    const from = remoteAddressOf(socket);
    const refuse = (reason: string): void => {
      this.#tls.onRefused(from, reason);
      socket.destroy();
    };
    const onError = (): void => {
      socket.destroy();
    };
    socket.on("error", onError);
    this.#tls.onSecured?.(socket);
    this.#tls.refusal(socket).then(
      (reason) => {
        if (reason !== undefined) {
          refuse(reason);
        } else if (!socket.destroyed) {
          this.#waiting.delete(from);
          this.#onSocket(socket);
          socket.off("error", onError);
        }
      },
      (error: unknown) => {
        refuse(error instanceof Error ? error.message : String(error));
      },
    );
  }
}
