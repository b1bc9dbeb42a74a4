// Calls that share a connection wait for each other within bounds, and never for ever.

import { setImmediate } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { readU32, SeededRng, utf8 } from "../../../src/base/index.ts";
import { errorCode, frameType, settingId } from "../../../src/net/http2/frame.ts";
import type { CallContext } from "../../../src/net/http2/index.ts";
import { BufferedTotal, LargeReplies } from "../../../src/net/listener/index.ts";
import { ManualClock } from "../../protocols/etcd/harness.ts";
import { chosenSeed } from "../../support/seed.ts";
import {
  dataOf,
  goawayOf,
  headers,
  reset,
  resetCode,
  settings,
  settingsAck,
  unaryRequest,
  windowUpdate,
} from "./raw-h2.ts";
import { VirtualServer } from "./virtual-server.ts";

/** Keeps to the last limit that it has acknowledged. */
class Client {
  readonly server: VirtualServer;
  readonly ids: number[] = [];
  streamsMax = 100;
  #nextId = 1;
  #readCount: number;

  constructor(extra: { freeCount: number }) {
    this.server = new VirtualServer({}, {}, extra).greet();
    this.#readCount = this.server.parser.frames.length;
  }

  read(): void {
    const { frames } = this.server.parser;
    while (this.#readCount < frames.length) {
      const { type, payload } = frames[this.#readCount++]!;
      expect(type).toBe(frameType.settings);
      this.streamsMax = readU32(payload, 2);
      this.server.send(settingsAck);
    }
  }

  open(method: string): number {
    const id = this.#nextId;
    this.#nextId += 2;
    this.ids.push(id);
    this.server.send(headers(id, `/test.Echo/${method}`));
    return id;
  }

  fill(method: string): number {
    while (this.ids.length < this.streamsMax) {
      this.open(method);
      this.read();
    }
    return this.ids.length;
  }

  cancel(count: number): void {
    this.server.nowMs += 20;
    this.server.send(...this.ids.splice(0, count).map((id) => reset(id)));
  }
}

describe("the limit on streams", () => {
  test("rises for long-lived calls alone, and as far as all connections have left", () => {
    const extra = { freeCount: 5_000 };
    const [first, second, third] = [new Client(extra), new Client(extra), new Client(extra)];
    expect(third.fill("Chat")).toBe(100);
    expect(first.fill("Control")).toBe(5_100);
    expect(second.fill("Control")).toBe(100);
    const beyondId = first.open("Control");
    expect(resetCode(first.server.parser.frames, beyondId)).toBe(errorCode.refusedStream);
    first.server.connection.gone();
    expect(extra.freeCount).toBe(5_000);
  });

  test("refuses no client that hears of it late, and falls back", () => {
    const rng = new SeededRng(chosenSeed());
    const extra = { freeCount: 1_000 };
    const client = new Client(extra);
    for (let step = 0; step < 500; step++) {
      const method = rng.below(5) === 0 ? "Chat" : "Control";
      for (let left = rng.below(200); left > 0 && client.ids.length < client.streamsMax; left--) {
        client.open(method);
      }
      if (rng.below(3) === 0) {
        client.cancel(rng.below(client.ids.length + 1));
      } else {
        client.read();
      }
    }
    client.cancel(client.ids.length);
    client.read();
    expect([client.streamsMax, extra.freeCount]).toEqual([100, 1_000]);
  });
});

describe("while much is unread", () => {
  const limits = { queuedBytesHold: 10_000, queuedBytesMax: 80_000 };
  const readAll = [windowUpdate(0, 2 ** 30), settings([settingId.initialWindowSize, 2 ** 30])];
  const start = () => new VirtualServer({}, limits).greet([settingId.initialWindowSize, 0]);

  test("a stream holds up no unary call, nor the small reply to one", () => {
    const server = start().send(headers(1, "/test.Echo/Control"));
    server.seen.streams[0]!.write(new Uint8Array(100_000));
    server.send(unaryRequest(3, "Unary", utf8("x")));
    expect(server.seen.ended).toEqual([{ path: "/test.Echo/Unary", status: 0 }]);
  });

  test("first the stream with a queue waits, then all, and each is notified of capacity", () => {
    const server = start().send(headers(1, "/test.Echo/Control"), headers(3, "/test.Echo/Control"));
    const { streams } = server.seen;
    const drained = new Set();
    for (const stream of streams) {
      stream.onDrain(() => drained.add(stream));
    }
    const rooms = () => streams.map((stream) => stream.hasCapacity?.());
    streams[0]!.write(new Uint8Array(20_000));
    expect(rooms()).toEqual([false, true]);
    streams[0]!.write(new Uint8Array(50_000));
    expect(rooms()).toEqual([false, false]);
    server.send(...readAll);
    expect([drained.size, rooms()]).toEqual([2, [true, true]]);
  });

  test("a repeated call is not repeated again unless its handler allows it anew", async () => {
    const server = start().send(headers(1, "/test.Echo/Control"));
    const fill = () => server.seen.streams[0]!.write(new Uint8Array(100_000));
    let runCount = 0;
    fill();
    server.send(unaryRequest(3, "Read", utf8("9000")));
    (server.connection.find(3) as CallContext).allowRepeat?.(() => {
      runCount++;
      return setImmediate(new Uint8Array(9_000));
    }, utf8(""));
    await setImmediate();
    server.send(windowUpdate(0, 2 ** 30), windowUpdate(1, 100_005));
    fill();
    await setImmediate();
    server.send(windowUpdate(1, 100_005));
    expect([runCount, server.seen.ended]).toEqual([1, [{ path: "/test.Echo/Read", status: 8 }]]);
  });

  test("reads take no more memory, and are answered later unless they were cancelled", async () => {
    const ids = Array.from({ length: 50 }, (_, i) => 1 + 2 * i);
    const server = start().send(...ids.map((id) => unaryRequest(id, "Read", utf8("9000"))));
    await setImmediate();
    expect(server.connection.sender.queuedBytes).toBeLessThan(90_000);
    // One that is being made again, and one that still waits.
    server.send(...readAll, reset(19), reset(99));
    for (let turn = 0; turn < ids.length; turn++) {
      await setImmediate();
      server.flush();
    }
    const { frames } = server.parser;
    expect(ids.filter((id) => dataOf(frames, id).length !== 9_005)).toEqual([19, 99]);
    expect([goawayOf(frames), server.connection.bufferedBytes]).toEqual([undefined, 0]);
  });
});

describe("while other clients fill the memory", () => {
  async function start(readCount: number) {
    const [buffered, clock] = [new BufferedTotal(20_000), new ManualClock()];
    const largeReplies = new LargeReplies(buffered, clock);
    const server = new VirtualServer({ buffered, largeReplies });
    server.greet([settingId.initialWindowSize, 0]);
    buffered.add(30_000);
    const ids = Array.from({ length: readCount }, (_, i) => 1 + 2 * i);
    server.send(...ids.map((id) => unaryRequest(id, "Read", utf8("9000"))));
    const statusesAfter = async (ms: number): Promise<number[]> => {
      clock.advance(ms);
      await setImmediate();
      return server.seen.ended.map(({ status }) => status);
    };
    await setImmediate();
    return { server, buffered, ids, statusesAfter };
  }

  test("reads wait, and those that find no capacity in 15 s are refused", async () => {
    const { server, buffered, statusesAfter } = await start(5);
    expect([await statusesAfter(14_000), server.connection.sender.queuedBytes]).toEqual([[], 0]);
    buffered.add(-30_000);
    const statuses = statusesAfter(10);
    // Another client takes the capacity while they are read again.
    buffered.add(30_000);
    expect(await statuses).toEqual([0, 0, 0]);
    expect(await statusesAfter(1_000)).toEqual([0, 0, 0, 8, 8]);
  });

  test("cancelled reads count as running until their turn, so they cannot pile up", async () => {
    const { server, ids, statusesAfter } = await start(100);
    server.send(...ids.map((id) => reset(id)), unaryRequest(201, "Unary", utf8("x")));
    expect(resetCode(server.parser.frames, 201)).toBe(errorCode.refusedStream);
    await statusesAfter(15_000);
    expect(server.connection.bufferedBytes).toBe(0);
    server.send(unaryRequest(203, "Unary", utf8("x")));
    expect(server.seen.ended.at(-1)?.status).toBe(0);
  });

  test("a stream has no capacity for a large message, and hears when to ask again", async () => {
    const { server, buffered } = await start(0);
    const stream = server.send(headers(1, "/test.Echo/Control")).seen.streams[0]!;
    const rooms = [stream.hasCapacity?.(), stream.hasCapacity?.(9_000)];
    stream.onDrain(() => rooms.push(stream.hasCapacity?.(9_000)));
    buffered.add(-30_000);
    server.connection.backpressure.wakeStreams();
    expect(rooms).toEqual([true, false, true]);
  });
});
