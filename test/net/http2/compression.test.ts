// Messages that clients compress, with grpc-js as the client and in raw frames.

import { gunzipSync, gzipSync } from "node:zlib";
import { compressionAlgorithms, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import { collect, failureOf, type Harness, kinds, startServer, until } from "./harness.ts";
import { data, dataOf, grpcMessage, headers, headersOf, RawH2 } from "./raw-h2.ts";

describe.each(kinds)("compression on %s", (kind) => {
  let server: Harness;
  beforeEach(async () => {
    server = await startServer(kind);
  });
  afterEach(() => server.close());

  const gzip = { "grpc.default_compression_algorithm": compressionAlgorithms.gzip };

  test("gzip is taken, for one message and for many in their order", async () => {
    const client = server.client(gzip);
    const body = utf8("text that repeats itself, ".repeat(2_000));
    expect(await client.unary("Unary", body)).toEqual(Buffer.from(body));
    expect(await client.unary("Parts", "x")).toEqual(Buffer.from("<x>"));
    expect(await client.unary("Unary", "")).toHaveLength(0);
    const stream = client.stream("Chat");
    const replies = collect(stream);
    const sent = Array.from({ length: 50 }, (_, i) => utf8(`${i} `.repeat(((i * 37) % 11) ** 4)));
    sent.forEach((message) => stream.write(message));
    stream.end();
    const { messages, code } = await replies;
    expect(code).toBe(status.OK);
    expect(messages.map(String)).toEqual(sent.map((message) => String(Buffer.from(message))));
  });

  test("many calls at once are all answered, though some among them fail", async () => {
    const client = server.client(gzip);
    const bodies = Array.from({ length: 30 }, (_, i) => Buffer.alloc(i % 3 ? 50_000 : 3e6, i));
    const calls = await Promise.allSettled(bodies.map((body) => client.unary("Unary", body)));
    const isEchoed = (call: (typeof calls)[number], i: number): boolean =>
      call.status === "fulfilled" && bodies[i]!.equals(call.value);
    expect(calls.map(isEchoed)).toEqual(bodies.map((_, i) => i % 3 > 0));
  });

  test("what unpacks to more than a message may have is refused", async () => {
    const client = server.client(gzip);
    const bomb = new Uint8Array(50_000_000);
    const error = await failureOf(client.unary("Unary", bomb));
    expect(error.code).toBe(status.RESOURCE_EXHAUSTED);
    const text = "grpc: received message after decompression larger than max 2097152";
    expect(error.details).toBe(text);
    const stream = client.stream("Upload");
    stream.write(bomb);
    expect(await collect(stream)).toMatchObject({ code: 8, details: text, messages: [] });
  });

  test("another encoding is UNIMPLEMENTED", async () => {
    const client = server.client({
      "grpc.default_compression_algorithm": compressionAlgorithms.deflate,
    });
    const error = await failureOf(client.unary("Unary", new Uint8Array(10_000)));
    expect(error.code).toBe(status.UNIMPLEMENTED);
    expect(error.details).toBe('grpc: Decompressor is not installed for grpc-encoding "deflate"');
    expect(server.seen.ended.some((end) => end.status === 0)).toBe(false);
  });
});

test("the reply to a compressed request is compressed, as etcd's is", async () => {
  await using server = await startServer("direct");
  const client = await RawH2.open(server.portNumber);
  const text = utf8("a".repeat(1_000));
  const request = grpcMessage(gzipSync(text));
  request[0] = 1;
  client.send(headers(1, "/test.Echo/Unary", undefined, [["grpc-encoding", "gzip"]]));
  client.send(data(1, request));
  await until(() => headersOf(client.frames, 1).length === 2);
  const [head, trailers] = headersOf(client.frames, 1);
  expect(head).toMatchObject({ ":status": "200", "grpc-encoding": "gzip" });
  expect(trailers).toEqual({ "grpc-status": "0" });
  const reply = dataOf(client.frames, 1);
  expect([reply[0], reply.readUInt32BE(1)]).toEqual([1, reply.length - 5]);
  expect(gunzipSync(reply.subarray(5))).toEqual(Buffer.from(text));
  client.close();
});
