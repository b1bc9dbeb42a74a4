// Opens a listening socket, and explains its errors to the operator.

import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { clearStaleSocket } from "./stale-socket.ts";

/**
 * Connections that may wait to be accepted, as in Redis. One more is retried by its system a second
 * later. A longer queue can stay full of clients that have timed out and reconnected.
 */
const backlog = 511;

/** Where to listen. */
export interface Endpoint {
  readonly host: string;
  /** 0 lets the system choose. */
  readonly port: number;
  /** Of a unix socket, instead of host and port. */
  readonly path?: string | undefined;
}

/**
 * After so long a silence the system asks whether the client is still there. One whose machine is
 * gone would keep its connection and its position in wait queues for ever, and gateways drop
 * connections that are silent for some minutes.
 */
const keepAliveMs = 60_000;

export interface Listener {
  readonly server: Server;
  /** The port is 0 for a unix socket. */
  readonly bound: AddressInfo;
}

/** A listen that failed, in words for the operator. */
export class ListenError extends Error {
  override name = "ListenError";
  /** Node's error code, e.g. "EADDRINUSE". */
  readonly code: string;

  constructor(code: string, message: string, cause: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: "the address is in use by another process",
  EACCES: "not permitted (ports below 1024 need privilege)",
  EADDRNOTAVAIL: "no interface of this machine has that address",
  ENOTFOUND: "the host name does not resolve",
};

/** Rejects with ListenError. A unix socket that a dead process has left is removed first. */
export async function listen(
  { host, port, path }: Endpoint,
  onSocket: (socket: Socket) => void,
): Promise<Listener> {
  if (path !== undefined) {
    await clearStaleSocket(path);
  }
  const server = createServer(
    { noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs },
    onSocket,
  );
  return new Promise((resolve, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => {
      const code = error.code ?? "UNKNOWN";
      const address = path ?? `${host}:${port}`;
      const text = `cannot listen on ${address}: ${reasons[code] ?? error.message}`;
      reject(new ListenError(code, text, error));
    });
    server.listen(path === undefined ? { host, port, backlog } : { path, backlog }, () => {
      const address = server.address();
      const isTcp = typeof address === "object" && address !== null;
      const bound = isTcp ? address : { address: path ?? "", family: "unix", port: 0 };
      resolve({ server, bound });
    });
  });
}
