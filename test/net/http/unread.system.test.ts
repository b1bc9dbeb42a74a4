// Clients of HTTP/1.1 that ask and do not read: what they make the server hold is bounded and
// counted, and they are closed.

import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, test } from "vitest";
import { acceptWebSocket } from "../../../src/net/http/websocket.ts";
import type { HttpSink } from "../../../src/net/http/reply.ts";
import { createHttpServer, type HttpHandlers } from "../../../src/net/http/server.ts";
import { BufferedTotal, type UnreadLimits } from "../../../src/net/listener/index.ts";
import { until } from "../http2/harness.ts";
import { RememberedLog } from "../../tls/settings.ts";

const large = new Uint8Array(20_000_000).fill(120);

interface Target extends AsyncDisposable {
  readonly total: BufferedTotal;
  readonly port: number;
  readonly log: RememberedLog;
  /** Requests that reached the handler. */
  asked(): number;
  connections(): number;
  /** Asks for paths, all at once, and reads nothing. */
  ask(...paths: readonly string[]): Socket;
}

function stream(sink: HttpSink): void {
  sink.start(200, []);
  sink.write("x".repeat(large.length));
  sink.end();
}

const openWebSocket: NonNullable<HttpHandlers["openWebSocket"]> = (_request, upgrade) => {
  acceptWebSocket(upgrade, 1_000, (websocket) => {
    websocket.send("x".repeat(large.length));
    websocket.close();
  });
  return undefined;
};

async function start(bytesMax: number, limits: Partial<UnreadLimits>): Promise<Target> {
  const total = new BufferedTotal(bytesMax);
  let asked = 0;
  const handle = ({ path }: { readonly path: string }) => {
    asked++;
    if (path === "/stream") {
      return { stream };
    }
    return { status: 200, headers: [], body: path === "/large" ? large : large.subarray(0, 10) };
  };
  const log = new RememberedLog();
  const http = createHttpServer({ handle, openWebSocket }, 1_000, log, { buffered: total, limits });
  const accepted = new Set<Socket>();
  const listener = createServer((socket) => {
    accepted.add(socket);
    socket.on("close", () => accepted.delete(socket));
    http.emit("connection", socket);
  });
  await new Promise<void>((resolve) => listener.listen(0, "127.0.0.1", resolve));
  const { port } = listener.address() as AddressInfo;
  const clients: Socket[] = [];
  return {
    total,
    port,
    log,
    asked: () => asked,
    connections: () => accepted.size,
    ask: (...paths) => {
      const socket = connect(port, "127.0.0.1");
      socket.on("error", () => {});
      socket.pause();
      socket.write(paths.map((path) => `GET ${path} HTTP/1.1\r\nhost: a\r\n\r\n`).join(""));
      clients.push(socket);
      return socket;
    },
    [Symbol.asyncDispose]: async () => {
      for (const socket of [...clients, ...accepted]) {
        socket.destroy();
      }
      await new Promise((resolve) => listener.close(resolve));
    },
  };
}

test("who reads nothing is closed, and holds one answer until then", async () => {
  await using server = await start(1_000_000, { stalledTimeoutMs: 2_000 });
  server.ask(...Array.from({ length: 50 }, () => "/large"));
  await until(() => server.total.isFull);
  expect(server.asked()).toBe(1);
  await until(() => server.connections() === 0, 10_000);
  expect(server.asked()).toBe(1);
  expect(server.total.freeBytes).toBe(1_000_000);
  expect(server.log.lines).toEqual([expect.stringMatching(/does not read.*127\.0\.0\.1:\d+/)]);
});

test.for(["/large", "/stream"])("who leaves in the middle of %s counts no more", async (path) => {
  await using server = await start(1_000_000, {});
  const socket = server.ask(path);
  await until(() => server.total.isFull);
  socket.destroy();
  await until(() => server.connections() === 0);
  expect(server.total.freeBytes).toBe(1_000_000);
});

test("who leaves in the middle of a request causes no error in the log", async () => {
  await using server = await start(1_000_000, {});
  const socket = server.ask().resume();
  socket.write("POST / HTTP/1.1\r\nhost: a\r\nexpect: 100-continue\r\ncontent-length: 9\r\n\r\n");
  await until(() => socket.bytesRead > 0);
  socket.destroy();
  await until(() => server.connections() === 0);
  expect(server.log.lines).toEqual([]);
});

test("while all is full, large answers are refused and small ones are not", async () => {
  await using server = await start(1_000_000, {});
  const stalled = server.ask("/large");
  await until(() => server.total.isFull);
  const status = async (path: string): Promise<number> => {
    const response = await fetch(`http://127.0.0.1:${server.port}${path}`);
    await response.arrayBuffer();
    return response.status;
  };
  expect(await status("/large")).toBe(503);
  expect(await status("/small")).toBe(200);
  stalled.destroy();
  await until(() => !server.total.isFull);
  expect(await status("/large")).toBe(200);
});

const upgrade =
  "GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n" +
  "sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";

test.concurrent.for([
  ["an answer", ["/large", "/small"], "", "\r\n\r\nxxxxxxxxxx"],
  ["a stream", ["/stream"], "", "x\r\n0\r\n\r\n"],
  ["a WebSocket", [], upgrade, "x\x88\x02\x03\xe8"],
] as const)("who reads %s slowly gets all, though it is more than may wait", async (kind) => {
  const [, paths, request, ending] = kind;
  // Longer than a busy machine stops, shorter than the reading takes.
  const limits = { shedStalledMs: 4_000, stalledTimeoutMs: 4_000, stalledAnyTimeoutMs: 4_000 };
  await using server = await start(1_000_000, limits);
  const socket = server.ask(...paths);
  socket.write(request);
  let received = 0;
  let end = "";
  socket.on("data", (chunk: Buffer) => {
    received += chunk.length;
    end = chunk.subarray(-400).toString("latin1");
    socket.pause();
    setTimeout(() => socket.resume(), received < 15_000_000 ? 30 : 0);
  });
  socket.resume();
  await until(() => received > 20_000_000 && end.endsWith(ending), 25_000);
});
