// A load of bare connections, each of which sends its next request when the last is answered.

import { once } from "node:events";
import { connect, type Socket } from "node:net";

export interface Exchange {
  /** Undefined ends the load. */
  nextRequest(): string | undefined;
  /** Whether this is all of the answer. Throws if it tells of an error. */
  isWhole(answer: Buffer): boolean;
}

async function open(port: number): Promise<Socket> {
  const socket = connect({ port, host: "127.0.0.1", noDelay: true });
  await once(socket, "connect");
  return socket;
}

/** Resolves with the number of answers. */
function drive(socket: Socket, exchange: Exchange, untilMs: number): Promise<number> {
  const { promise, resolve, reject } = Promise.withResolvers<number>();
  let answers = 0;
  let answer: Buffer = Buffer.alloc(0);
  const send = (): void => {
    const request = performance.now() < untilMs ? exchange.nextRequest() : undefined;
    if (request === undefined) {
      resolve(answers);
    } else {
      socket.write(request, "latin1");
    }
  };
  socket.once("error", reject);
  socket.once("close", () => reject(new Error("the server has closed a connection")));
  socket.on("data", (chunk: Buffer) => {
    answer = answer.length === 0 ? chunk : Buffer.concat([answer, chunk]);
    try {
      if (exchange.isWhole(answer)) {
        answer = Buffer.alloc(0);
        answers++;
        send();
      }
    } catch (error) {
      reject(error);
    }
  });
  send();
  return promise.finally(() => socket.destroy());
}

/** Answers a second. */
export async function measureExchanges(
  port: number,
  clients: number,
  seconds: number,
  exchange: Exchange,
): Promise<number> {
  const sockets = await Promise.all(Array.from({ length: clients }, () => open(port)));
  const sinceMs = performance.now();
  const untilMs = sinceMs + seconds * 1_000;
  const answers = await Promise.all(sockets.map((socket) => drive(socket, exchange, untilMs)));
  const elapsedSeconds = (performance.now() - sinceMs) / 1_000;
  return answers.reduce((sum, each) => sum + each, 0) / elapsedSeconds;
}

/** For replies of Redis whose length is known, and which have no minus unless they are errors. */
export function endsAfter(sizeBytes: number): Exchange["isWhole"] {
  return (answer) => {
    const errorAt = answer.indexOf("-");
    if (errorAt >= 0) {
      throw new Error(answer.toString("utf8", errorAt).split("\r\n")[0]);
    }
    return answer.length >= sizeBytes;
  };
}
