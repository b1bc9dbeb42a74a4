// Reserves TCP ports on loopback. They are below the range that the system uses for outgoing
// connections (32768 on Linux), so no such connection takes them. A port must also stay unused
// while its member is down and refuses connections: the UDP port of the same number is held as a
// lock, which the tests in other processes respect.

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";

const host = "127.0.0.1";
const firstPort = 10_000;
const portsInAll = 22_000;
const attemptsMax = 200;

/** It does not keep the process alive. */
export interface ReservedPort {
  readonly port: number;
  release(): void;
}

export async function reservePort(): Promise<ReservedPort> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const port = firstPort + Math.floor(Math.random() * portsInAll);
    const over = new AbortController();
    try {
      const lock = createSocket({ type: "udp4", signal: over.signal }).unref();
      await once(lock.bind({ address: host, port, exclusive: true }), "listening");
      await using probe = createServer().listen(port, host);
      await once(probe, "listening");
      return { port, release: () => over.abort() };
    } catch {
      over.abort();
    }
  }
  throw new Error(`found no free port in ${attemptsMax} attempts`);
}
