// Stall timeouts of a connection, with a fake clock; and a client that never reads replies exempt
// from flow control.

import { BufferedTotal, UnreadWatch } from "../../../src/net/listener/index.ts";
import { Duplex } from "node:stream";
import type { Socket } from "node:net";
import { describe, expect, test } from "vitest";
import { ConnectionError, frameFlag, frameType } from "../../../src/net/http2/frame.ts";
import { connectionLimits } from "../../../src/net/http2/limits.ts";
import { StallWatch } from "../../../src/net/http2/stall-watch.ts";
import { createGrpcServer } from "../../../src/net/http2/index.ts";
import {
  frame,
  FrameParser,
  headers,
  prefaceBytes,
  requestFields,
  headerBlock,
  settings,
  settingsAck,
  unaryRequest,
} from "./raw-h2.ts";
import { VirtualServer } from "./virtual-server.ts";

const { partialFrameTimeoutMs } = connectionLimits;

describe("a frame that has begun", () => {
  function watched(): { server: VirtualServer; look(nowMs: number): unknown } {
    const server = new VirtualServer().greet();
    const stall = new StallWatch(server.connection, server.frames, 0);
    return { server, look: (nowMs) => stall.check(nowMs, false) };
  }

  test("must end in time", () => {
    const { server, look } = watched();
    server.send(headers(1, "/test.Echo/Unary").subarray(0, 20));
    expect(look(1_000)).toBeUndefined();
    expect(look(1_000 + partialFrameTimeoutMs)).toBeUndefined();
    expect(look(1_001 + partialFrameTimeoutMs)).toBeInstanceOf(ConnectionError);
  });

  test("may be another one at every look", () => {
    const { server, look } = watched();
    let cut: Uint8Array = new Uint8Array(0);
    for (let i = 0; i < 20; i++) {
      const call = unaryRequest(2 * i + 1, "Unary", new Uint8Array(10));
      server.send(cut, call.subarray(0, 20));
      cut = call.subarray(20);
      expect(look(1_000 * (i + 1))).toBeUndefined();
    }
    expect(server.seen.ended).toHaveLength(19);
    expect(look(21_000 + partialFrameTimeoutMs)).toBeInstanceOf(ConnectionError);
  });

  test("is one with its header block, however often that goes on", () => {
    const { server, look } = watched();
    const block = headerBlock(requestFields("/test.Echo/Unary"));
    server.send(frame(frameType.headers, frameFlag.endStream, 1, block.subarray(0, 10)));
    expect(look(1_000)).toBeUndefined();
    for (let i = 0; i < 5; i++) {
      const part = block.subarray(10 + i, 11 + i);
      server.send(frame(frameType.continuation, 0, 1, part));
      expect(look(2_000 + i)).toBeUndefined();
    }
    expect(look(1_001 + partialFrameTimeoutMs)).toBeInstanceOf(ConnectionError);
  });
});

/** A socket whose other end reads only when it is told to. */
class UnreadSocket extends Duplex {
  readonly parser = new FrameParser();
  readonly #unread: { readonly chunk: Uint8Array; readonly done: () => void }[] = [];
  isRead = true;

  setNoDelay(): this {
    return this;
  }

  override _read(): void {}

  override _write(chunk: Uint8Array, _: BufferEncoding, done: () => void): void {
    this.#unread.push({ chunk, done });
    if (this.isRead) {
      this.readAll();
    }
  }

  readAll(): void {
    for (let next = this.#unread.shift(); next !== undefined; next = this.#unread.shift()) {
      this.parser.push(next.chunk);
      next.done();
    }
  }
}

test("who reads no answers is not listened to, until it does", async () => {
  await using server = servedOn(new UnreadSocket());
  const { socket, answered } = server;
  socket.push(Buffer.concat([prefaceBytes, settings(), settingsAck]));
  await expect.poll(() => socket.parser.frames.length).toBeGreaterThan(1);
  socket.isRead = false;
  const count = 20_000;
  const endStream = frameFlag.endHeaders | frameFlag.endStream;
  for (let i = 0; i < count; i++) {
    // Answered without a body, by as much as was sent.
    socket.push(headers(2 * i + 1, `/none${"x".repeat(300)}/Call`, endStream));
  }
  await expect.poll(() => socket.isPaused()).toBe(true);
  const before = answered();
  expect(before).toBeGreaterThan(0);
  expect(before).toBeLessThan(count / 5);
  socket.isRead = true;
  socket.readAll();
  await expect.poll(answered, { timeout: 20_000 }).toBe(count);
  const answers = socket.parser.frames.filter(({ type }) => type === frameType.headers);
  expect(answers).toHaveLength(count);
});

function servedOn(socket: UnreadSocket): AsyncDisposable & {
  readonly socket: UnreadSocket;
  answered(): number;
} {
  let answered = 0;
  const server = createGrpcServer("direct", {
    receiveMessageBytesMax: 100_000,
    concurrentStreamsMax: 100,
    keepAliveMinTimeMs: 0,
    keepAliveIntervalMs: 7_200_000,
    keepAliveTimeoutMs: 20_000,
    onCallEnd: () => {
      answered++;
    },
  });
  server.accept(socket as unknown as Socket, new UnreadWatch(new BufferedTotal()));
  return {
    socket,
    answered: () => answered,
    [Symbol.asyncDispose]: async () => {
      socket.destroy();
      await server.close(0);
    },
  };
}
