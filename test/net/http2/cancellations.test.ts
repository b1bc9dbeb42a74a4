// Clients that cancel many calls in the course of their work keep their connection.

import { expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { errorCode } from "../../../src/net/http2/frame.ts";
import { data, goawayOf, grpcMessage, headers, reset, resetCode, unaryRequest } from "./raw-h2.ts";
import { VirtualServer } from "./virtual-server.ts";

const body = utf8("x");

function streamIds(count: number, skippedCount = 0): number[] {
  return Array.from({ length: count }, (_, i) => 1 + 2 * (skippedCount + i));
}

test("streams that are cancelled after an answer, as Go's mutex does with its watches", () => {
  const server = new VirtualServer().greet();
  for (const id of streamIds(5_000)) {
    server.send(headers(id, "/test.Echo/Chat"), data(id, grpcMessage(body), false), reset(id));
  }
  expect(goawayOf(server.parser.frames)).toBeUndefined();
  expect(server.seen.cancelled).toHaveLength(5_000);
});

test("calls that are cancelled at once, among as many that are answered", () => {
  const server = new VirtualServer().greet();
  for (let id = 1; id < 20_000; id += 4) {
    server.send(headers(id, "/test.Echo/Control"), reset(id), unaryRequest(id + 2, "Unary", body));
  }
  expect(goawayOf(server.parser.frames)).toBeUndefined();
  expect(server.seen.cancelled).toHaveLength(5_000);
});

test("calls that time out while nothing is answered, as during an election", () => {
  const server = new VirtualServer().greet();
  for (let round = 0; round < 50; round++) {
    const ids = streamIds(100, round * 100);
    server.send(...ids.map((id) => headers(id, "/test.Echo/Control")));
    server.nowMs += 20;
    server.send(...ids.map((id) => reset(id)));
  }
  expect(goawayOf(server.parser.frames)).toBeUndefined();
  expect(server.seen.cancelled).toHaveLength(5_000);
});

test("calls beyond the handlers of those that timed out are refused, however many", () => {
  const server = new VirtualServer().greet();
  server.send(...streamIds(100).map((id) => unaryRequest(id, "Hang", body)));
  server.nowMs += 20;
  server.send(...streamIds(100).map((id) => reset(id)));
  const refused = streamIds(5_000, 100);
  // Their messages and cancellations were under way.
  server.send(...refused.map((id) => headers(id, "/test.Echo/Hang")));
  server.send(...refused.flatMap((id) => [data(id, grpcMessage(body)), reset(id)]));
  expect(goawayOf(server.parser.frames)).toBeUndefined();
  expect(resetCode(server.parser.frames, refused.at(-1)!)).toBe(errorCode.refusedStream);
  expect(server.seen.calls).toHaveLength(100);
});

test("answers cannot be saved up for a flood of resets", () => {
  const server = new VirtualServer().greet();
  server.send(...streamIds(5_000).map((id) => unaryRequest(id, "Unary", body)));
  for (const id of streamIds(1_001, 5_000)) {
    server.send(headers(id, "/test.Echo/Control"), reset(id));
  }
  expect(goawayOf(server.parser.frames)?.text).toBe("too many resets");
});
