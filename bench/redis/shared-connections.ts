// Loads of many callers that share one connection, as they do with ioredis.

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { setTimeout } from "node:timers/promises";
import { Redis } from "ioredis";

const callers = 100;
const keys = 10_000;
const subscribers = 50;
const text = "x".repeat(100);
/** Of a message with this text on the channel `c`. */
const messageBytes = `*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$100\r\n${text}\r\n`.length;

/** Resolves with how many calls were made. */
async function callFor(
  port: number,
  seconds: number,
  call: (client: Redis) => Promise<unknown>,
): Promise<number> {
  const client = new Redis(port, "127.0.0.1");
  const untilMs = performance.now() + seconds * 1_000;
  let calls = 0;
  const caller = async (): Promise<void> => {
    for (; performance.now() < untilMs; calls++) {
      await call(client);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  client.disconnect();
  return calls;
}

/** Those of a rate limiter, a second. */
async function measureTransactions(port: number, seconds: number): Promise<number> {
  const sinceMs = performance.now();
  const calls = await callFor(port, seconds, (client) => {
    const key = `limit:${Math.floor(Math.random() * keys)}`;
    return client.multi().incr(key).pexpire(key, 600_000).exec();
  });
  return (calls * 1_000) / (performance.now() - sinceMs);
}

async function subscribe(port: number, onBytes: (bytes: number) => void): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  socket.write("*2\r\n$9\r\nSUBSCRIBE\r\n$1\r\nc\r\n");
  await once(socket, "data");
  return socket.on("data", ({ length }: Buffer) => onBytes(length));
}

/** Messages that subscribers get, a second. They count bytes only. */
async function measureMessages(port: number, seconds: number): Promise<number> {
  let heardBytes = 0;
  const onBytes = (bytes: number): void => {
    heardBytes += bytes;
  };
  const sockets = await Promise.all(
    Array.from({ length: subscribers }, () => subscribe(port, onBytes)),
  );
  const sinceMs = performance.now();
  const due = subscribers * (await callFor(port, seconds, (client) => client.publish("c", text)));
  while (heardBytes < due * messageBytes) {
    if (sockets.some(({ destroyed }) => destroyed)) {
      throw new Error("a subscriber was disconnected");
    }
    await setTimeout(1);
  }
  const elapsedMs = performance.now() - sinceMs;
  sockets.forEach((socket) => socket.destroy());
  return (due * 1_000) / elapsedMs;
}

/** By the names of their rows. */
export const sharedLoads = {
  [`Redis transactions, ${callers} callers on one connection`]: measureTransactions,
  [`Redis messages, delivered to ${subscribers} subscribers`]: measureMessages,
};
