// A load of Memcached clients: each connection sends its next request when the last is answered.

import { once } from "node:events";
import { connect, type Socket } from "node:net";

const valueBytes = 256;
const keys = 100_000;
const value = "x".repeat(valueBytes);

export interface MemcachedLoad {
  readonly command: "set" | "get";
  readonly clients: number;
}

function requestOf(command: MemcachedLoad["command"]): string {
  const key = `key:${Math.floor(Math.random() * keys)}`;
  return command === "get" ? `get ${key}\r\n` : `set ${key} 0 0 ${valueBytes}\r\n${value}\r\n`;
}

async function open(port: number): Promise<Socket> {
  const socket = connect({ port, host: "127.0.0.1", noDelay: true });
  await once(socket, "connect");
  return socket;
}

/** Resolves with the number of answers until then. */
function drive(
  socket: Socket,
  command: MemcachedLoad["command"],
  untilMs: number,
): Promise<number> {
  const end = Buffer.from(command === "get" ? "END\r\n" : "STORED\r\n");
  return new Promise((resolve, reject) => {
    let answers = 0;
    let answer: Buffer = Buffer.alloc(0);
    socket.once("error", reject);
    socket.once("close", () => reject(new Error("the server has closed a connection")));
    socket.on("data", (chunk: Buffer) => {
      answer = answer.length === 0 ? chunk : Buffer.concat([answer, chunk]);
      if (!answer.subarray(-end.length).equals(end)) {
        if (answer.includes("ERROR")) {
          reject(new Error(answer.toString().trimEnd()));
        }
        return;
      }
      answer = Buffer.alloc(0);
      answers++;
      if (performance.now() < untilMs) {
        socket.write(requestOf(command));
      } else {
        resolve(answers);
        socket.destroy();
      }
    });
    socket.write(requestOf(command));
  });
}

/** Requests a second. */
export async function measureMemcached(
  port: number,
  { command, clients }: MemcachedLoad,
  seconds: number,
): Promise<number> {
  const sockets = await Promise.all(Array.from({ length: clients }, () => open(port)));
  const sinceMs = performance.now();
  const untilMs = sinceMs + seconds * 1_000;
  const answers = await Promise.all(sockets.map((socket) => drive(socket, command, untilMs)));
  const elapsedSeconds = (performance.now() - sinceMs) / 1_000;
  return answers.reduce((sum, each) => sum + each, 0) / elapsedSeconds;
}
