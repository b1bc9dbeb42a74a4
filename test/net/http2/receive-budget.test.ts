// Large requests of all connections queue for memory, and no client can starve the others.

import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { frameType } from "../../../src/net/http2/frame.ts";
import { streamWindowBytes } from "../../../src/net/http2/receive-credit.ts";
import { ReceiveBudget } from "../../../src/net/listener/index.ts";
import { data, dataOf, grpcMessage, headers, reset, unaryRequest } from "./raw-h2.ts";
import { VirtualServer } from "./virtual-server.ts";

/** Sixteen of them fill the budget, and four the share of a connection. */
const message = grpcMessage(new Uint8Array(2 * 1024 * 1024 + 1_000));
let budget: ReceiveBudget;

beforeEach(() => {
  budget = new ReceiveBudget();
});

/** A client that has sent the beginning of so many requests. */
function begin(count: number, method = "Hang"): VirtualServer {
  const options = { receiveMessageBytesMax: message.length };
  const server = new VirtualServer(options, {}, undefined, budget).greet();
  for (let id = 1; id < 2 * count; id += 2) {
    server.send(headers(id, `/test.Echo/${method}`), data(id, message.subarray(0, 5), false));
  }
  return server;
}

function beginEach(clientCount: number, method?: string): VirtualServer[] {
  return Array.from({ length: clientCount }, () => begin(1, method));
}

function finish(server: VirtualServer): void {
  server.send(data(1, message.subarray(5)));
}

/** By how much the windows of streams were widened, each time. */
function increments(server: VirtualServer, id?: number): number[] {
  server.flush();
  return server.parser.frames
    .filter(({ type, streamId }) => type === frameType.windowUpdate && streamId !== 0)
    .filter(({ streamId }) => id === undefined || streamId === id)
    .map(({ payload }) => Buffer.from(payload).readUInt32BE(0));
}

function grantedCount(...servers: readonly VirtualServer[]): number {
  return servers.flatMap((server) => increments(server)).filter((bytes) => bytes > 1e6).length;
}

/** A client that has only begun sends all that its window allows. */
function fillWindow(server: VirtualServer, id = 1): void {
  const allowedBytes = increments(server, id).reduce((a, b) => a + b, streamWindowBytes);
  server.send(data(id, message.subarray(5, allowedBytes), false));
}

test("one connection gets a quarter, and its small calls pass", () => {
  const server = begin(50).send(unaryRequest(101, "Unary", utf8("x")));
  expect(grantedCount(server)).toBe(4);
  expect(dataOf(server.parser.frames, 101)).toHaveLength(6);
});

test("connections take turns, as requests are cancelled and their clients go", () => {
  const holders = beginEach(16);
  const [gone, cancelled, greedy, modest] = [begin(1), begin(1), begin(50), begin(1)];
  gone.connection.gone();
  cancelled.send(reset(1));
  expect(grantedCount(greedy, modest)).toBe(0);
  holders[0]!.send(reset(1));
  holders[1]!.connection.gone();
  expect([gone, cancelled, greedy, modest].map((each) => grantedCount(each))).toEqual([0, 0, 1, 1]);
});

test("a request counts until it is answered", async () => {
  beginEach(16, "Later").forEach(finish);
  const waiting = beginEach(40);
  expect(grantedCount(...waiting)).toBe(0);
  await setImmediate();
  expect(grantedCount(...waiting)).toBe(16);
});

test("a request without an answer counts for ten seconds", () => {
  beginEach(16).forEach(finish);
  const waiting = beginEach(40);
  budget.tick(0);
  budget.tick(9_000);
  expect(grantedCount(...waiting)).toBe(0);
  budget.tick(10_000);
  expect(grantedCount(...waiting)).toBe(16);
});

test("hundreds of clients that stop half-way hold up another for two ticks", () => {
  beginEach(300);
  const last = begin(1);
  budget.tick(60_000);
  expect(grantedCount(last)).toBe(0);
  budget.tick(61_000);
  fillWindow(last);
  expect(grantedCount(last)).toBe(1);
});

test("clients that have all stood still take turns when they go on", () => {
  const holders = beginEach(16);
  const waiting = beginEach(300);
  budget.tick(0);
  budget.tick(1_000);
  budget.tick(60_000);
  waiting.forEach((server) => fillWindow(server));
  expect(grantedCount(...waiting)).toBe(16);
  // Each may send its request and no more.
  const allowedBytes = (server: VirtualServer): number =>
    increments(server).reduce((a, b) => a + b, streamWindowBytes);
  expect([holders[0]!, waiting[0]!].map(allowedBytes)).toEqual([message.length, message.length]);
});

test("hundreds that send a little and stop again hold up another for two more ticks", () => {
  beginEach(16);
  const waiting = beginEach(300);
  budget.tick(0);
  budget.tick(1_000);
  waiting.forEach((server) => fillWindow(server));
  budget.tick(2_000);
  expect(grantedCount(waiting.at(-1)!)).toBe(0);
  budget.tick(3_000);
  expect(grantedCount(waiting.at(-1)!)).toBe(1);
});

test("requests that stand still do not hold up the others of their connection", () => {
  beginEach(16);
  const server = begin(50);
  budget.tick(0);
  budget.tick(1_000);
  server.send(reset(1));
  fillWindow(server, 99);
  expect(increments(server, 99)).toHaveLength(2);
  expect(grantedCount(server)).toBe(1);
});

test("a request that lacks little gets it at once when others stand still", () => {
  beginEach(300);
  const short = grpcMessage(new Uint8Array(streamWindowBytes + 100));
  const server = begin(0).send(headers(1, "/test.Echo/Hang"), data(1, short.subarray(0, 5), false));
  budget.tick(0);
  budget.tick(1_000);
  expect(increments(server)).toEqual([short.length - streamWindowBytes]);
});

test("one that stops among busy ones frees only its own capacity", () => {
  beginEach(16).slice(1).forEach(finish);
  const waiting = beginEach(40);
  budget.tick(0);
  budget.tick(1_000);
  expect(grantedCount(...waiting)).toBe(1);
});

test("it is enough that half of the budget is late, since the halves may alternate", () => {
  budget.countArriving({}, 16 * 1024 * 1024);
  budget.tick(0);
  beginEach(300);
  const last = begin(1);
  budget.tick(1_000);
  fillWindow(last);
  expect(grantedCount(last)).toBe(1);
});

test("a length alone gets a buffer of 256 KiB at most, also with its window", () => {
  const allocate = vi.spyOn(Buffer, "allocUnsafeSlow");
  onTestFinished(() => allocate.mockRestore());
  expect(grantedCount(begin(1))).toBe(1);
  expect(Math.max(...allocate.mock.calls.map(([sizeBytes]) => sizeBytes))).toBe(256 * 1024);
});
