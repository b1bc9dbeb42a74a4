// Creates the sockets to peers: TCP for http URLs, TLS (tls-transport.ts) for https ones.

import { connect, createServer, Socket } from "node:net";
import type { Server } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { lookUpPeer } from "./stale-lookups.ts";

export interface PeerListener {
  /** `host:port`, with the port that was given when 0 was asked for. */
  readonly address: string;
  readonly port: number;
  close(): Promise<void>;
}

/** How to reach a member, as plain data that can be sent to another thread. */
export interface Route {
  readonly host: string;
  readonly port: number;
  readonly tls?: ConnectionOptions;
}

export interface PeerTransport {
  /**
   * A socket that is connecting: `onConnected` is called once bytes may be written, or the socket
   * emits `error` and `close`.
   */
  connect(url: string, onConnected: () => void): Socket;
  listen(url: string, onSocket: (socket: Socket) => void): Promise<PeerListener>;
  /** To where `connect(url)` has led, which is `address`. Absent where no thread may connect. */
  routeTo?(url: string, address: string): Route;
}

/** Host and port of `http://host:port` or `https://host:port`. Throws TypeError for nonsense. */
export function hostAndPort(url: string): { readonly host: string; readonly port: number } {
  const parsed = new URL(url);
  const port = Number(parsed.port || (parsed.protocol === "https:" ? 443 : 80));
  return { host: parsed.hostname.replace(/^\[(.*)\]$/, "$1"), port };
}

export const tcpTransport: PeerTransport = {
  connect(url, onConnected) {
    const { host, port } = hostAndPort(url);
    if (url.startsWith("https:")) {
      return new Socket().destroy(new Error("this member has no certificates for https"));
    }
    return connect({ host, port, lookup: lookUpPeer, noDelay: true, keepAlive: true }, onConnected);
  },
  listen(url, onSocket) {
    const server = createServer({ noDelay: true, keepAlive: true }, onSocket);
    return listenOn(server, url);
  },
  routeTo: (url, address) => ({ host: address, port: hostAndPort(url).port }),
};

export async function listenOn(server: Server, url: string): Promise<PeerListener> {
  const { host, port } = hostAndPort(url);
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen({ host, port }, () => {
      server.off("error", reject);
      resolve();
    });
  });
  const bound = server.address();
  const boundPort = typeof bound === "object" && bound !== null ? bound.port : port;
  return {
    address: `${host}:${boundPort}`,
    port: boundPort,
    close: () => new Promise((resolve) => server.close(() => resolve())),
  };
}
