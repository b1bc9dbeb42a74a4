// Clients are scheduled fairly, whatever their requests and their number.

import { once } from "node:events";
import { ServerResponse } from "node:http";
import { connect } from "node:http2";
import { afterEach, expect, it, vi } from "vitest";
import { PrometheusRegistry } from "../../../src/server/metrics/prometheus-registry.ts";
import { HttpConnections } from "../../../src/net/http/connections.ts";
import { MemcachedExecutor } from "../../../src/protocols/memcached/executor.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { Peer } from "../../protocols/memcached/compare/peers.ts";

afterEach(() => {
  vi.restoreAllMocks();
});

/** In the time of a clock that goes on by a millisecond whenever it is read. */
async function longestTurnMs(work: () => Promise<unknown>): Promise<number> {
  const now = performance.now.bind(performance);
  const state = { addedMs: 0, turnMs: 0, longestMs: 0, isOver: false };
  vi.spyOn(performance, "now").mockImplementation(() => {
    state.longestMs = Math.max(state.longestMs, ++state.turnMs);
    return now() + ++state.addedMs;
  });
  const turn = (): void => {
    state.turnMs = 0;
    if (!state.isOver) {
      setImmediate(turn);
    }
  };
  turn();
  await work();
  state.isOver = true;
  return state.longestMs;
}

function requestOf(line: string): string {
  const words = line.split(" ");
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

it.each([["INFO"], ["CLIENT LIST"], ["WATCH a", "MULTI", "GET a", "EXEC"]])(
  "in a Redis pipeline of %s",
  async (...lines) => {
    await using node = await startNode({ memory: true });
    const peer = await Peer.connect(Number(new URL(node.clientUrl).port));
    await peer.ask(requestOf("SET a 1"), "+OK\r\n");
    const requests = lines.map(requestOf).join("").repeat(300) + requestOf("ECHO last");
    expect(await longestTurnMs(() => peer.ask(requests, "\r\nlast\r\n"))).toBeLessThan(100);
    peer.close();
  },
);

it.each([
  ["stats", 300],
  ["stats cachedump 1 0", 1],
])("in Memcached's %s", async (line, count) => {
  await using node = await startNode({ memory: true });
  const peer = await Peer.connect(Number(new URL(node.clientUrl).port));
  const sets = Array.from({ length: 5_000 }, (_, at) => `ms key${at} 0 q\r\n\r\n`);
  await peer.ask(`${sets.join("")}mn\r\n`, "MN\r\n");
  const requests = `${`${line}\r\n`.repeat(count)}mn\r\n`;
  expect(await longestTurnMs(() => peer.ask(requests, "MN\r\n"))).toBeLessThan(100);
  peer.close();
});

it.each([
  ["Redis", requestOf("PING"), "+PONG\r\n"],
  ["Redis, with pipelines", requestOf("CLIENT ID").repeat(30) + requestOf("PING"), "+PONG\r\n"],
  ["Memcached", "get a\r\n", "END\r\n"],
  ["Memcached, with pipelines", `${"get a\r\nversion\r\n".repeat(30)}mn\r\n`, "MN\r\n"],
])("among many clients of %s", async (_, request, end) => {
  await using node = await startNode({ memory: true });
  const port = Number(new URL(node.clientUrl).port);
  const peers = await Promise.all(Array.from({ length: 150 }, () => Peer.connect(port)));
  const askAll = () => Promise.all(peers.map((peer) => peer.ask(request, end)));
  await askAll();
  expect(await longestTurnMs(askAll)).toBeLessThan(100);
  peers.forEach((peer) => peer.close());
});

it("among many clients of HTTP/1.1", async () => {
  await using node = await startNode({ memory: true });
  const { host, port } = new URL(node.clientUrl);
  const peers = await Promise.all(Array.from({ length: 150 }, () => Peer.connect(Number(port))));
  const request = `POST /v3/kv/range HTTP/1.1\r\nHost: ${host}\r\nContent-Length: 14\r\n\r\n{"key":"YQ=="}`;
  const askAll = () => Promise.all(peers.map((peer) => peer.ask(request, "}}")));
  await askAll();
  expect(await longestTurnMs(askAll)).toBeLessThan(100);
  peers.forEach((peer) => peer.close());
});

it("among many clients of HTTP/2", async () => {
  await using node = await startNode({ memory: true });
  const sessions = Array.from({ length: 150 }, () => connect(node.clientUrl));
  const askAll = () =>
    Promise.all(
      sessions.map((each) => once(each.request({ ":path": "/version" }).resume(), "end")),
    );
  await askAll();
  expect(await longestTurnMs(askAll)).toBeLessThan(100);
  sessions.forEach((each) => each.close());
});

it("for connections that wait to be accepted", async () => {
  await using node = await startNode({ memory: true });
  const port = Number(new URL(node.clientUrl).port);
  const ping = (peer: Peer) => peer.ask(requestOf("PING"), "+PONG\r\n");
  const busy = await Peer.connect(port);
  await ping(busy);
  // Each request of the busy client takes 10 ms, and nothing else takes time.
  const state = { requests: 0, isOver: false };
  const sinceMs = performance.now();
  vi.spyOn(performance, "now").mockImplementation(() => sinceMs + state.requests * 10);
  const load = (async () => {
    for (; !state.isOver; state.requests++) {
      await ping(busy);
    }
  })();
  const peers = await Promise.all(Array.from({ length: 120 }, () => Peer.connect(port)));
  await Promise.all(peers.map(ping));
  state.isOver = true;
  await load;
  expect(state.requests).toBeLessThan(20);
  [busy, ...peers].forEach((peer) => peer.close());
});

it("in a long line of keys to get", async () => {
  await using node = await startNode({ memory: true });
  const peer = await Peer.connect(Number(new URL(node.clientUrl).port));
  const run = vi.spyOn(MemcachedExecutor.prototype, "run");
  await peer.ask(`get${" k".repeat(50_000)}\r\n`, "END\r\n");
  const counts = run.mock.calls.map(([, commands]) => commands.length);
  expect([Math.max(...counts), counts.reduce((sum, count) => sum + count)]).toEqual([
    1_024, 50_000,
  ]);
  peer.close();
});

it("in a pipeline of HTTP/1.1, of which no more is read than can be answered soon", async () => {
  await using node = await startNode({ memory: true });
  const { host, port } = new URL(node.clientUrl);
  const peer = await Peer.connect(Number(port));
  const get = (path: string): string =>
    `GET ${path} HTTP/1.1\r\nHost: ${host}\r\nPadding: ${"x".repeat(1_000)}\r\n\r\n`;
  const read = vi.spyOn(HttpConnections.prototype, "enqueue");
  const answered = vi.spyOn(ServerResponse.prototype, "end");
  const most = { answeredInTurn: 0, waiting: 0 };
  const look = (before: number): void => {
    const { length } = answered.mock.calls;
    most.answeredInTurn = Math.max(most.answeredInTurn, length - before);
    most.waiting = Math.max(most.waiting, read.mock.calls.length - length);
    if (length <= 1_000) {
      setImmediate(look, length);
    }
  };
  look(0);
  const answers = await peer.ask(get("/version").repeat(1_000) + get("/none"), "not found\n");
  expect(answers.match(/200 OK/g)).toHaveLength(1_000);
  expect(most.answeredInTurn).toBeLessThan(4);
  // The bound, and what one read of 64 KiB brings.
  expect(most.waiting).toBeLessThan(64 + 64);
  peer.close();
});

it("in many requests for the metrics over HTTP/2", async () => {
  await using node = await startNode({ memory: true });
  const session = connect(node.clientUrl);
  await once(session, "remoteSettings");
  const render = vi.spyOn(PrometheusRegistry.prototype, "render");
  const statuses = Array.from({ length: 50 }, async () => {
    const stream = session.request({ ":path": "/metrics" }).resume();
    const [[headers]] = await Promise.all([once(stream, "response"), once(stream, "end")]);
    return (headers as Record<string, number>)[":status"];
  });
  expect(new Set(await Promise.all(statuses))).toEqual(new Set([200]));
  expect(render.mock.calls.length).toBeLessThan(10);
  session.close();
});
