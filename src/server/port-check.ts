// Checks that the server's addresses are free before its data directory is created, so that a
// failed start leaves nothing behind. If another program takes an address afterwards, listening
// fails.

import { lookup } from "node:dns/promises";
import { connect, createServer } from "node:net";
import { clearStaleSocket } from "../net/listener/index.ts";
import { clientListenUrls, type ServerConfig } from "./config.ts";
import { isUnixSocket } from "./urls.ts";

const connectMsMax = 100;

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Rejects with the system's error for the first address that cannot be listened on. */
export async function checkPorts(config: ServerConfig): Promise<void> {
  const endpoints = new Map<string, Endpoint>();
  for (const url of [...config.listenPeerUrls, ...clientListenUrls(config)]) {
    const { host, port } = url;
    if (isUnixSocket(url)) {
      await clearStaleSocket(host);
    } else if (port !== 0) {
      // Port 0 is any free one.
      endpoints.set(`${host} ${port}`, { host, port });
    }
  }
  for (const endpoint of endpoints.values()) {
    if (!(await canBind(endpoint))) {
      await listenOnce(endpoint);
    }
  }
}

/**
 * Without listening: a program that waits for the port to open would connect, and be reset. Node.js
 * binds only to listen or to connect, so the socket connects to itself.
 */
async function canBind({ host, port }: Endpoint): Promise<boolean> {
  const found = await lookup(host).catch(() => undefined);
  if (found === undefined) {
    return false;
  }
  return new Promise((resolve) => {
    const { address } = found;
    const socket = connect({ host: address, port, localAddress: address, localPort: port });
    let isBound = true;
    // A firewall may drop even that.
    socket.setTimeout(connectMsMax, () => socket.destroy());
    socket.once("connect", () => socket.resetAndDestroy());
    socket.on("error", ({ syscall }: NodeJS.ErrnoException) => {
      isBound = syscall !== "bind";
    });
    socket.once("close", () => resolve(isBound));
  });
}

/** Fails as the server would. */
function listenOnce(endpoint: Endpoint): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", reject);
    server.listen(endpoint, () => server.close(() => resolve()));
  });
}
