// Long replies and large requests of the JSON gateway, one by one and many at once.

import { request } from "node:http";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { must, silentLogger } from "../../../../src/base/index.ts";
import type { StreamCall, StreamHandler, UnaryHandler } from "../../../../src/net/http2/index.ts";
import { createHttpFrontEnd } from "../../../../src/server/http/routes.ts";
import { type BufferedTotal, ReceiveBudget } from "../../../../src/net/listener/index.ts";
import { Event, KeyValue, RangeResponse, WatchResponse } from "../../../../src/wire/index.ts";
import { makeWorld } from "../harness.ts";
import { startServer, until } from "../../../net/http2/harness.ts";
import { replyMemory } from "./gateway-support.ts";
import { clientFrame, WebSocketClient } from "./websocket-client.ts";

const memoryBytes = 10_000_000;
const bodyBytesMax = 5_000_000;
const pair = KeyValue.create({ value: new Uint8Array(999_999).fill(255) });
const pairText = `{"value":"${"/".repeat(1_333_332)}"}`;
const pairField = RangeResponse.encode(RangeResponse.create({ kvs: [pair] }));
const event = WatchResponse.encode(WatchResponse.create({ events: [Event.create({ kv: pair })] }));
const eventText = `{"result":{"events":[{"kv":${pairText}}]}}`;

const range = vi.fn<UnaryHandler>();
const watch = vi.fn<StreamHandler>();
let buffered: BufferedTotal;
let port: number;
let session: ClientHttp2Session;

beforeEach(async () => {
  range.mockReset();
  watch.mockReset();
  const { node: handle, metrics } = makeWorld();
  const memory = replyMemory(memoryBytes);
  const services = [
    { name: "etcdserverpb.KV", methods: { Range: { kind: "unary", handle: range } } },
    { name: "etcdserverpb.Watch", methods: { Watch: { kind: "stream", handle: watch } } },
  ] as const;
  ({ buffered } = memory);
  const frontEnd = createHttpFrontEnd({
    handle,
    metrics,
    logger: silentLogger,
    versions: { etcdServer: "3.6.7", etcdCluster: "3.6.0", storage: "3.6.0", quorate: "0.1.0" },
    bodyBytesMax,
    buffered,
    limits: { shedStalledMs: 3_000 },
    gateway: { ...memory, services, onCallEnd: () => undefined },
  });
  const options = {
    onHttpRequest: frontEnd.handle,
    buffered,
    httpBodyBytesMax: bodyBytesMax,
    limits: { stalledAnyTimeoutMs: 5_000 },
  };
  const server = await startServer("direct", options, { http: frontEnd.server });
  port = Number(server.address.split(":")[1]);
  session = connectHttp2(`http://${server.address}`, { maxSessionMemory: 1_000 });
  session.on("error", () => undefined);
  return async () => {
    session.destroy();
    frontEnd.close();
    await server.close();
  };
});

function answerWith(megabytes: number, isRepeatable = true): void {
  range.mockImplementation((message, call) => {
    if (isRepeatable) {
      call.allowRepeat?.(range, message);
    }
    return Array<Uint8Array>(megabytes).fill(pairField);
  });
}

async function lengthOf(body: Readable): Promise<number> {
  let length = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    length += chunk.length;
  }
  return length;
}

function textLength(megabytes: number): number {
  return '{"kvs":[]}'.length + megabytes * (pairText.length + 1) - 1;
}

interface Exchange {
  readonly sent: Writable;
  readonly answer: Promise<{ readonly status: unknown; readonly body: Readable }>;
}

const transports: Readonly<Record<string, (path: string, length: number) => Exchange>> = {
  "HTTP/1.1": (path, length) => {
    const headers = { "content-length": length };
    const sent = request({ host: "127.0.0.1", port, path, method: "POST", headers, agent: false });
    const answer: Exchange["answer"] = new Promise((resolve) => {
      sent.on("response", (body) => resolve({ status: body.statusCode, body }));
    });
    return { sent, answer };
  },
  "HTTP/2": (path, length) => {
    const sent = session.request({ ":method": "POST", ":path": path, "content-length": length });
    const answer: Exchange["answer"] = new Promise((resolve) => {
      sent.on("response", (headers) => resolve({ status: headers[":status"], body: sent }));
    });
    return { sent, answer };
  },
};

describe.for(Object.entries(transports))("over %s", ([, open]) => {
  function post(body: string | Buffer = "{}", path = "/v3/kv/range"): Exchange {
    const exchange = open(path, body.length);
    exchange.sent.on("error", () => undefined).end(body);
    return exchange;
  }

  test("a reply may be longer than a string, and counts only while it is read", async () => {
    answerWith(450);
    const { sent, answer } = post();
    expect((await answer).status).toBe(200);
    expect(memoryBytes - buffered.freeBytes).toBeGreaterThan(450_000_000);
    expect(memoryBytes - buffered.freeBytes).toBeLessThan(460_000_000);
    sent.destroy();
    await until(() => buffered.freeBytes === memoryBytes);
  });

  test("more long replies than fit all come", async () => {
    answerWith(3);
    const read = async (): Promise<number> => lengthOf((await post().answer).body);
    const lengths = await Promise.all(Array.from({ length: 30 }, read));
    expect(new Set(lengths)).toEqual(new Set([textLength(3)]));
    await until(() => buffered.freeBytes === memoryBytes);
  });

  test("a read waits for memory and is made again, unless its client has left", async () => {
    answerWith(1);
    buffered.add(2 * memoryBytes);
    const { sent } = post();
    await until(() => range.mock.calls.length === 1);
    const { answer } = post();
    sent.destroy();
    await until(() => range.mock.calls.length === 2 && range.mock.calls[0]?.[1].cancelled === true);
    buffered.add(-2 * memoryBytes);
    expect(await lengthOf((await answer).body)).toBe(textLength(1));
    expect(range).toHaveBeenCalledTimes(3);
  });

  test("what cannot be repeated is never done twice", async () => {
    answerWith(1, false);
    buffered.add(2 * memoryBytes);
    expect((await post().answer).status).toBe(503);
    expect(range).toHaveBeenCalledTimes(1);
  });

  test("large requests take turns, and small ones pass them", async () => {
    // A request counts for a limited time, which a busy machine would use up.
    const tick = vi.spyOn(ReceiveBudget.prototype, "tick").mockReturnValue();
    onTestFinished(() => tick.mockRestore());
    const held: (() => void)[] = [];
    range.mockImplementation((message) =>
      message.length === 0 ? [] : new Promise((resolve) => held.push(() => resolve([]))),
    );
    const body = Buffer.from(`{"key":"${"A".repeat(4_400_000)}"}`);
    const answers = Array.from({ length: 16 }, async () => (await post(body).answer).status);
    await until(() => held.length >= 8);
    for (let i = 0; i < 100; i++) {
      expect(await text((await post().answer).body)).toBe("{}");
    }
    expect(held.length).toBe(8);
    range.mockReturnValue([]);
    held.forEach((release) => release());
    expect(new Set(await Promise.all(answers))).toEqual(new Set([200]));
    await until(() => buffered.freeBytes === memoryBytes);
  });

  test("a body beyond the limit is refused", async () => {
    expect((await post("{}".padEnd(bodyBytesMax + 1)).answer).status).toBe(413);
    expect(range).not.toHaveBeenCalled();
    await until(() => buffered.freeBytes === memoryBytes);
  });

  test("the service hears when a bad request in a long body ends its stream", async () => {
    const onCancel = vi.fn<() => void>();
    watch.mockImplementation((call) => call.onCancel(onCancel));
    const { body } = await post(`${"{}".padEnd(20_000)}{bad`, "/v3/watch").answer;
    expect(JSON.parse(await text(body))).toMatchObject({ code: 3 });
    expect(onCancel).toHaveBeenCalledOnce();
  });

  test("a stream gets the requests of a long body only as it takes them", async () => {
    await expectPaced((requests) => post(requests, "/v3/watch"));
  });
});

async function expectPaced(send: (requests: string) => unknown): Promise<void> {
  let count = 0;
  watch.mockImplementation((call) => call.onMessage(() => ++count === 250 && call.pause()));
  await send("{}".repeat(20_000));
  await until(() => count >= 250);
  await setImmediate();
  expect(count).toBe(250);
  watch.mock.calls[0]?.[0].resume();
  await until(() => count === 20_000);
}

function rawPost(head: string, length: number): Socket {
  const socket = connect(port, "127.0.0.1").on("error", () => undefined);
  onTestFinished(() => void socket.destroy());
  socket.write(`POST ${head}\r\nhost: a\r\nconnection: close\r\ncontent-length: ${length}\r\n\r\n`);
  return socket;
}

function sendEvents(call: StreamCall): void {
  call.write(event);
  call.write([]);
  call.end();
}

test.for([
  ["1.1", (line: string) => `${line.length.toString(16)}\r\n${line}\r\n`],
  ["1.0", (line: string) => line],
] as const)("a long event is not cut into chunks: HTTP/%s", async ([version, chunkOf]) => {
  watch.mockImplementation(sendEvents);
  const answer = await text(rawPost(`/v3/watch HTTP/${version}`, 0));
  const expected = [`${eventText}\n`, '{"result":{}}\n', ""].map(chunkOf).join("");
  expect(answer.slice(answer.indexOf("\r\n\r\n") + 4) === expected).toBe(true);
});

test("a long reply that fails half-way does not look complete", async () => {
  range.mockReturnValue([pairField, Uint8Array.of(0x12, 100)]);
  const answer = await fetch(`http://127.0.0.1:${port}/v3/kv/range`, { method: "POST" });
  await expect(answer.text()).rejects.toThrow("terminated");
});

test("clients that stop half-way are counted and closed, and others get their turn", async () => {
  range.mockReturnValue([]);
  const stalled = Array.from({ length: 40 }, () => rawPost("/v3/kv/range HTTP/1.1", bodyBytesMax));
  stalled.forEach((socket) => socket.resume().write(Buffer.alloc(2_000_000)));
  await until(() => buffered.isFull);
  const other = rawPost("/v3/kv/range HTTP/1.1", 1_000_000);
  other.write("{}".padEnd(1_000_000));
  expect(await text(other)).toMatch(/^HTTP\/1.1 200/);
  await until(() => stalled.some((socket) => socket.destroyed));
  stalled.forEach((socket) => socket.destroy());
  await until(() => buffered.freeBytes === memoryBytes);
});

describe("streams of one HTTP/2 connection", () => {
  function open(body = "{}"): Readable {
    const stream = session.request({ ":method": "POST", ":path": "/v3/watch" });
    return stream.on("error", () => undefined).end(body);
  }

  test("may be quiet for longer than a request may take", async () => {
    const stream = open();
    await until(() => watch.mock.calls.length === 1);
    const other = connectHttp2(`http://127.0.0.1:${port}`).on("error", () => undefined);
    const unfinished = other.request({ ":method": "POST", ":path": "/v3/watch" });
    unfinished.on("error", () => undefined).write("{");
    await until(() => other.destroyed, 20_000);
    sendEvents(must(watch.mock.calls[0])[0]);
    expect(await lengthOf(stream)).toBeGreaterThan(eventText.length);
  });

  test("count with a large body, until the connection is gone", async () => {
    open("{}".padEnd(1_000_000));
    await until(() => watch.mock.calls.length === 1);
    await until(() => memoryBytes - buffered.freeBytes >= 1_000_000);
    session.destroy();
    await until(() => watch.mock.calls[0]?.[0].cancelled === true);
    await until(() => buffered.freeBytes === memoryBytes);
  });

  test("are asked to wait while others fill it", async () => {
    const [unread] = [open(), open()];
    await until(() => watch.mock.calls.length === 2);
    const [first, second] = watch.mock.calls.flat() as [StreamCall, StreamCall];
    const drained = new Promise<void>((resolve) => second.onDrain(resolve));
    first.write(Array<Uint8Array>(40).fill(event));
    await until(() => second.hasCapacity?.() === false);
    unread.resume();
    await drained;
  });
});

describe("over a WebSocket", () => {
  async function open(path: string, requests: string): Promise<WebSocketClient> {
    const client = await WebSocketClient.open(port, path);
    onTestFinished(() => client.destroy());
    client.write(clientFrame(1, Buffer.from(requests)));
    return client;
  }

  test.for(["/v3/watch", "/v3/kv/range"])("a long reply of %s is one message", async (path) => {
    answerWith(1);
    watch.mockImplementation(sendEvents);
    const client = await open(path, "{}");
    await until(() => client.closeCode === 1_000);
    const expected = path === "/v3/watch" ? eventText : `{"kvs":[${pairText}]}`;
    expect(client.frames[0]?.body.toString() === expected).toBe(true);
  });

  test("a stream gets the requests of a long message only as it takes them", async () => {
    await expectPaced((requests) => open("/v3/watch", requests));
  });
});
