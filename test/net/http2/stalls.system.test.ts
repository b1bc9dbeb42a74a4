// Readers that stall and writers that dribble, over a real socket with raw frames: what they make
// the server hold is bounded, and they are closed.

import { afterEach, describe, expect, test } from "vitest";
import { utf8 } from "../../../src/base/index.ts";
import type { ConnectionLimits, GrpcServerOptions } from "../../../src/net/http2/index.ts";
import { errorCode, frameFlag, frameType, settingId } from "../../../src/net/http2/frame.ts";
import { BufferedTotal } from "../../../src/net/listener/index.ts";
import { type AttackTarget, dataLength, startTarget } from "./attack-target.ts";
import { type Harness, until } from "./harness.ts";
import {
  data,
  frame,
  grpcMessage,
  headerBlock,
  headers,
  headersOf,
  type RawH2,
  resetCode,
  unaryRequest,
  windowUpdate,
} from "./raw-h2.ts";

let target: AttackTarget;
let server: Harness;

async function start(
  limits: Partial<ConnectionLimits> = {},
  options: Partial<GrpcServerOptions> = {},
): Promise<void> {
  target = await startTarget(limits, options);
  server = target.server;
}

function open(...values: readonly (readonly [number, number])[]): Promise<RawH2> {
  return target.open(...values);
}

afterEach(() => target.finish());

describe("readers that stall and writers that dribble", () => {
  test("much queued, no window: closed soon", async () => {
    await start({ stalledTimeoutMs: 300, stalledBytes: 100_000 });
    const client = await open([settingId.initialWindowSize, 0]);
    client.send(unaryRequest(1, "Unary", new Uint8Array(200_000)));
    await client.end();
    expect(dataLength(client)).toBe(0);
  });

  test("little queued, no window: closed later", async () => {
    await start({ stalledTimeoutMs: 100, stalledAnyTimeoutMs: 600 });
    const client = await open([settingId.initialWindowSize, 0]);
    const startedMs = performance.now();
    client.send(unaryRequest(1, "Unary", new Uint8Array(1_000)));
    await client.end();
    expect(performance.now() - startedMs).toBeGreaterThan(500);
  });

  test("pings do not make up for reading", async () => {
    await start({ stalledAnyTimeoutMs: 1_500 }, { keepAliveMinTimeMs: 0 });
    const client = await open([settingId.initialWindowSize, 0]);
    client.send(unaryRequest(1, "Unary", new Uint8Array(1_000)));
    let pings = 0;
    const timer = setInterval(() => {
      client.send(frame(frameType.ping, 0, 0, new Uint8Array(8)));
      pings++;
    }, 50);
    await client.end();
    clearInterval(timer);
    expect(pings).toBeGreaterThan(5);
  });

  test("a slow reader that reads is kept", async () => {
    await start({ stalledTimeoutMs: 6_000, stalledBytes: 10_000, stalledAnyTimeoutMs: 6_000 });
    const client = await open([settingId.initialWindowSize, 0]);
    client.send(unaryRequest(1, "Unary", new Uint8Array(20_000)));
    // For longer than a limit lasts.
    for (let i = 0; i < 28; i++) {
      await new Promise((resolve) => setTimeout(resolve, 250));
      client.send(windowUpdate(1, 750));
    }
    await until(() => headersOf(client.frames, 1).length === 2);
    expect(dataLength(client)).toBe(20_005);
  });

  test("a request that never is complete", async () => {
    await start({ stalledAnyTimeoutMs: 300 });
    const client = await open();
    client.send(headers(1, "/test.Echo/Unary"));
    const message = grpcMessage(new Uint8Array(1_000));
    let sent = 0;
    const timer = setInterval(() => {
      client.send(data(1, message.subarray(sent, sent + 1), false));
      sent++;
    }, 30);
    await client.end();
    clearInterval(timer);
    expect(sent).toBeLessThan(100);
  });

  test("a socket that is not read: framing stops, calls wait, then it is closed", async () => {
    await start({ stalledTimeoutMs: 500, stalledBytes: 100_000, queuedBytesHold: 2_000_000 });
    const client = await open([settingId.initialWindowSize, 0x7fff_ffff]);
    client.send(windowUpdate(0, 0x7fff_ffff - 65_535));
    client.socket.pause();
    for (let i = 0; i < 300; i++) {
      client.send(unaryRequest(1 + 2 * i, "Unary", new Uint8Array(100_000)));
    }
    await until(() => server.port.connections === 0, 10_000);
    // Far fewer than 300 calls ran: the rest waited for the client to read.
    expect(server.seen.ended.filter(({ status }) => status === 0).length).toBeLessThan(150);
  });

  test("replies beyond the bound become RESOURCE_EXHAUSTED", async () => {
    await start({ queuedBytesMax: 500_000 });
    const client = await open([settingId.initialWindowSize, 0]);
    for (let i = 0; i < 10; i++) {
      client.send(unaryRequest(1 + 2 * i, "Later", new Uint8Array(100_000)));
    }
    await until(() => server.seen.ended.length === 10);
    const refused = server.seen.ended.filter(({ status }) => status === 8).length;
    // The first five fill the queue beyond the bound.
    expect(refused).toBe(5);
  });

  test("answers to plain HTTP/2 beyond the bound become 503", async () => {
    const body = new Uint8Array(200_000);
    const onHttpRequest = () => ({ status: 200, headers: [], body });
    await start({ queuedBytesMax: 500_000 }, { onHttpRequest });
    const client = await open([settingId.initialWindowSize, 0]);
    const block = headerBlock([
      [":method", "GET"],
      [":scheme", "http"],
      [":path", "/"],
    ]);
    const flags = frameFlag.endHeaders | frameFlag.endStream;
    const ids = [1, 3, 5, 7, 9];
    client.send(...ids.map((id) => frame(frameType.headers, flags, id, block)));
    await until(() => headersOf(client.frames, 9).length === 1);
    const statuses = ids.map((id) => headersOf(client.frames, id)[0]?.[":status"]);
    expect(statuses).toEqual(["200", "200", "200", "503", "503"]);
  });

  test("a stream that is not read is reset alone, while others of its connection are", async () => {
    await start({ stalledAnyTimeoutMs: 4_000 });
    const client = await open([settingId.initialWindowSize, 0]);
    client.send(unaryRequest(1, "Unary", new Uint8Array(1_000)));
    client.send(unaryRequest(3, "Unary", new Uint8Array(1_000_000)));
    const reading = setInterval(() => client.send(windowUpdate(3, 100)), 20);
    await until(() => client.closed || resetCode(client.frames, 1) !== undefined, 20_000);
    expect(resetCode(client.frames, 1)).toBe(errorCode.cancel);
    clearInterval(reading);
    client.send(windowUpdate(0, 2_000_000), windowUpdate(3, 2_000_000));
    await until(() => client.closed || headersOf(client.frames, 3).length === 2);
    expect(dataLength(client)).toBe(1_000_005);
  });

  test("all connections together: who stalls is closed, who reads gets all of its answer", async () => {
    await start({ shedStalledMs: 4_000 }, { buffered: new BufferedTotal(600_000) });
    const stalled = await open([settingId.initialWindowSize, 0]);
    stalled.send(unaryRequest(1, "Unary", new Uint8Array(200_000)));
    await until(() => server.seen.ended.length === 1);
    const reader = await open([settingId.initialWindowSize, 0]);
    reader.send(windowUpdate(0, 10_000_000), unaryRequest(1, "ManyParts", utf8("50:100000")));
    // More than fits waits for one that reads, and goes on waiting when the other is gone.
    const reading = setInterval(() => reader.send(windowUpdate(1, 20_000)), 50);
    await stalled.end();
    await new Promise((resolve) => setTimeout(resolve, 1_200));
    expect(reader.closed).toBe(false);
    clearInterval(reading);
    reader.send(windowUpdate(1, 5_000_000));
    await until(() => reader.closed || headersOf(reader.frames, 1).length === 2);
    expect(dataLength(reader)).toBe(5_000_005);
  });

  test("while all is full, answers that would wait are refused, and no others", async () => {
    await start({}, { buffered: new BufferedTotal(500_000) });
    const full = await open([settingId.initialWindowSize, 0]);
    full.send(unaryRequest(1, "Unary", new Uint8Array(600_000)));
    await until(() => server.seen.ended.length === 1);
    const other = await open([settingId.initialWindowSize, 100_000]);
    other.send(unaryRequest(1, "Unary", new Uint8Array(200_000)));
    other.send(unaryRequest(3, "Unary", new Uint8Array(50_000)));
    await until(() => headersOf(other.frames, 3).length === 2);
    expect(headersOf(other.frames, 1).map((fields) => fields["grpc-status"])).toEqual(["8"]);
    full.close();
    await until(() => server.port.connections === 1);
    other.send(windowUpdate(0, 1_000_000), unaryRequest(5, "Unary", new Uint8Array(90_000)));
    await until(() => headersOf(other.frames, 5).length === 2);
  });

  test("a small answer waits although all is full: its write has been done", async () => {
    await start({}, { buffered: new BufferedTotal(500_000) });
    const client = await open([settingId.initialWindowSize, 0]);
    client.send(unaryRequest(1, "Unary", new Uint8Array(600_000)));
    client.send(unaryRequest(3, "Unary", new Uint8Array(100)));
    await until(() => server.seen.ended.length === 2);
    expect(server.seen.ended.map(({ status }) => status)).toEqual([0, 0]);
  });

  test("while much waits for all clients, a stream is asked to queue nothing", async () => {
    await start({}, { buffered: new BufferedTotal(500_000) });
    const client = await open([settingId.initialWindowSize, 0]);
    client.send(headers(1, "/test.Echo/Control"), headers(3, "/test.Echo/Control"));
    await until(() => server.seen.streams.length === 2);
    const [first, second] = server.seen.streams;
    const queuedAtDrain: number[] = [];
    first?.onDrain(() => queuedAtDrain.push(first.queuedBytes));
    expect(first?.write(new Uint8Array(20_000))).toBe(true);
    second?.write(new Uint8Array(200_000));
    expect(first?.write(new Uint8Array(20_000))).toBe(false);
    client.send(windowUpdate(1, 50_000));
    await until(() => queuedAtDrain.length > 0);
    expect(queuedAtDrain).toEqual([0]);
  });

  test("requests that are whole and never half closed count as all that waits does", async () => {
    await start({ shedStalledMs: 1_000 }, { buffered: new BufferedTotal(600_000) });
    const client = await open();
    const message = grpcMessage(new Uint8Array(10_000));
    for (let i = 0; i < 100 && !client.closed; i++) {
      client.send(headers(1 + 2 * i, "/test.Echo/Unary"), data(1 + 2 * i, message, false));
    }
    await client.end();
    expect(server.seen.calls).toEqual([]);
  });

  test("large requests beyond the budget wait for their window, and all are served", async () => {
    await start({ assemblyBytesMax: 1_000_000 });
    const client = server.client();
    const calls = Array.from({ length: 12 }, () => client.unary("Unary", new Uint8Array(900_000)));
    for (const reply of await Promise.all(calls)) {
      expect(reply).toHaveLength(900_000);
    }
  });

  test("a server that stops says so to those it cuts", async () => {
    await start();
    const client = await open();
    client.send(headers(1, "/test.Echo/Control"));
    await until(() => server.seen.calls.length === 1);
    await server.port.close(50);
    const goaway = await client.end();
    expect(goaway).toMatchObject({ code: 0, text: "server is stopping" });
    await start();
  });

  test("claims of large requests get no more window than the budget", async () => {
    await start({ assemblyBytesMax: 3_000_000 });
    const client = await open();
    const prefix = grpcMessage(new Uint8Array(2_000_000)).subarray(0, 5);
    for (let i = 0; i < 100; i++) {
      client.send(headers(1 + 2 * i, "/test.Echo/Upload"), data(1 + 2 * i, prefix, false));
    }
    client.send(unaryRequest(1_001, "Unary", utf8("x")));
    await until(() => headersOf(client.frames, 1_001).length === 2);
    const granted = client.frames
      .filter(({ type, streamId }) => type === frameType.windowUpdate && streamId !== 0)
      .map(({ payload }) => payload.readUInt32BE(0));
    expect(granted.length).toBeGreaterThan(0);
    expect(granted.reduce((sum, bytes) => sum + bytes, 0)).toBeLessThanOrEqual(3_000_000);
  });
});
