// Many clients connect at once to a server that is busy, as after the failure of another member.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

/** Fewer than redis-server lets wait (`tcp-backlog`): more would be tried again a second later. */
export const reconnectingClients = 500;

const load = ["-t", "set", "-c", "50", "-P", "16", "-d", "256", "-r", "100000", "-l"];
const loadAheadMs = 1_000;
const loadMsMax = 30_000;

/** Connections a second, until each has the answer to a `PING`. */
export async function measureConnecting(port: number): Promise<number> {
  const options = { stdio: "ignore", timeout: loadMsMax } as const;
  const writers = spawn("redis-benchmark", ["-p", String(port), ...load], options);
  const ended = once(writers, "exit");
  await sleep(loadAheadMs);
  const sinceMs = performance.now();
  const sockets = Array.from({ length: reconnectingClients }, () => connect(port, "127.0.0.1"));
  try {
    sockets.forEach((socket) => socket.write("*1\r\n$4\r\nPING\r\n"));
    await Promise.all(sockets.map((socket) => once(socket, "data")));
    return (reconnectingClients * 1_000) / (performance.now() - sinceMs);
  } finally {
    sockets.forEach((socket) => socket.destroy());
    writers.kill();
    await ended;
  }
}
