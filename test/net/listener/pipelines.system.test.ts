// Clients that write a whole pipeline before they read, that read slowly, or that never read.

import { once } from "node:events";
import { connect, Socket } from "node:net";
import { setTimeout } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { budgets, BufferedTotal } from "../../../src/net/listener/index.ts";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { FrontEndWorld } from "../../protocols/redis/support/front-end-world.ts";

const mebibyte = 1024 * 1024;

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

function command(...words: string[]): string {
  return `*${words.length}\r\n${words.map(bulk).join("")}`;
}

/** It reads only when it is asked to. */
function open(port: number): Socket {
  const socket = connect(port, "127.0.0.1").pause();
  socket.on("error", () => undefined);
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** Resolves when the system has taken all of it. */
function send(socket: Socket, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.write(text, "latin1", (error) => (error ? reject(error) : resolve()));
  });
}

/** Compares as it reads: copies of hundreds of megabytes would take longer than the member does. */
async function expectAnswer(socket: Socket, expected: string): Promise<void> {
  let readBytes = 0;
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    const text = (chunk as Buffer).toString("latin1");
    expect(text === expected.slice(readBytes, readBytes + text.length), `at ${readBytes}`).toBe(
      true,
    );
    readBytes += text.length;
    if (readBytes >= expected.length) {
      break;
    }
  }
  expect(readBytes).toBe(expected.length);
}

type Exchange = readonly [request: string, answer: string];

interface Protocol {
  readonly set: (key: string, value: string) => Exchange;
  readonly get: (key: string, value: string) => Exchange;
  /** One request that names the key so many times. */
  readonly getMany: (key: string, value: string, count: number) => Exchange;
}

const protocols: Record<"Redis" | "Memcached", Protocol> = {
  Redis: {
    set: (key, value) => [command("SET", key, value), "+OK\r\n"],
    get: (key, value) => [command("GET", key), bulk(value)],
    getMany: (key, value, count) => [
      command("MGET", ...Array<string>(count).fill(key)),
      `*${count}\r\n${bulk(value).repeat(count)}`,
    ],
  },
  Memcached: {
    set: (key, value) => [`set ${key} 0 0 ${value.length}\r\n${value}\r\n`, "STORED\r\n"],
    get: (key, value) => [`mg ${key} v\r\n`, `VA ${value.length}\r\n${value}\r\n`],
    getMany: (key, value, count) => [
      `get${` ${key}`.repeat(count)}\r\n`,
      `${`VALUE ${key} 0 ${value.length}\r\n${value}\r\n`.repeat(count)}END\r\n`,
    ],
  },
};

async function exchange(socket: Socket, [request, answer]: Exchange, times = 1): Promise<void> {
  await send(socket, request.repeat(times));
  await expectAnswer(socket, answer.repeat(times));
}

describe.each(Object.entries(protocols))("%s on a member", (_, { set, get, getMany }) => {
  let node: EmbeddedNode;
  let port: number;
  const key = "k".repeat(240);

  beforeAll(async () => {
    node = await startNode({ memory: true });
    port = Number(new URL(node.clientUrl).port);
  });

  afterAll(() => node.close());

  /** Returns what tells the most that all clients together have made the member hold. */
  function watchHeldBytes(): () => number {
    const add: BufferedTotal["add"] = Reflect.get(BufferedTotal.prototype, "add");
    let heldBytesMax = 0;
    const spy = vi.spyOn(BufferedTotal.prototype, "add");
    onTestFinished(() => spy.mockRestore());
    spy.mockImplementation(function (this: BufferedTotal, bytes) {
      add.call(this, bytes);
      heldBytesMax = Math.max(heldBytesMax, this.bytes);
    });
    return () => heldBytesMax;
  }

  it("answers a pipeline that is written whole, with the memory of its requests", async () => {
    const socket = open(port);
    const value = "v".repeat(1_500);
    await exchange(socket, set(key, value));
    const heldBytesMax = watchHeldBytes();
    // 25 MB of requests and 150 MB of answers: far more than the system buffers.
    await exchange(socket, get(key, value), 100_000);
    expect(heldBytesMax()).toBeLessThan(60 * mebibyte);
  });

  it("lets large replies take turns while clients do not read, and serves small ones", async () => {
    const value = "w".repeat(1_000_000);
    const other = open(port);
    await exchange(other, set("large", value));
    const heldBytesMax = watchHeldBytes();
    const [request, answer] = getMany("large", value, 100);
    const sockets = Array.from({ length: 6 }, () => open(port));
    await Promise.all(sockets.map((socket) => send(socket, request)));
    await expect.poll(heldBytesMax).toBeGreaterThan(budgets.buffered.bytesMax);
    await exchange(other, set("small", "1"));
    await exchange(other, get("small", "1"));
    await Promise.all(sockets.map((socket) => expectAnswer(socket, answer)));
    expect(heldBytesMax()).toBeLessThan(budgets.buffered.bytesMax + answer.length * 1.1);
  });
});

it("holds messages once for all subscribers that do not read, in order with replies", async () => {
  await using node = await startNode({ memory: true });
  const port = Number(new URL(node.clientUrl).port);
  const subscribers = Array.from({ length: 4 }, () => open(port));
  const subscribed = `*3\r\n${bulk("subscribe")}${bulk("c")}:1\r\n`;
  await Promise.all(
    subscribers.map((each) => exchange(each, [command("SUBSCRIBE", "c"), subscribed])),
  );
  // Far more than the system buffers.
  const texts = Array.from({ length: 10_000 }, (_, at) => String(at).padEnd(2_500));
  const requests = texts.map((text) => command("PUBLISH", "c", text)).join("");
  await exchange(open(port), [requests, ":4\r\n".repeat(texts.length)]);
  await Promise.all(subscribers.map((each) => send(each, command("PING"))));

  const write = vi.spyOn(Socket.prototype, "write");
  onTestFinished(() => write.mockRestore());
  const expected =
    texts.map((text) => command("message", "c", text)).join("") + command("pong", "");
  await Promise.all(subscribers.map((each) => expectAnswer(each, expected)));
  const held = new Set(write.mock.calls.map(([chunk]) => (chunk as Uint8Array).buffer));
  const heldBytes = [...held].reduce((sum, { byteLength }) => sum + byteLength, 0);
  expect(heldBytes).toBeGreaterThan(0);
  expect(heldBytes).toBeLessThan(expected.length * 1.5);
});

describe("with short limits", () => {
  const limits = { stalledTimeoutMs: 1_500, stalledAnyTimeoutMs: 1_500 };
  const text = "x".repeat(20_000);
  const echo: Exchange = [command("ECHO", text), bulk(text)];

  it("keeps a client that reads a large reply slowly, and ends behind that reply", async () => {
    await using world = await FrontEndWorld.open(undefined, limits);
    const socket = open(world.port);
    const value = "x".repeat(mebibyte);
    await exchange(socket, protocols.Redis.set("k", value));
    const [request, answer] = protocols.Redis.getMany("k", value, 60);
    await send(socket, request + command("QUIT"));
    const bytesPerMs = answer.length / 4_500;
    let readBytes = 0;
    for await (const chunk of socket) {
      readBytes += (chunk as Buffer).length;
      await setTimeout((chunk as Buffer).length / bytesPerMs);
    }
    expect(readBytes).toBe(answer.length + "+OK\r\n".length);
  });

  it("keeps a client that goes on sending before it reads", async () => {
    await using world = await FrontEndWorld.open(undefined, limits);
    const socket = open(world.port);
    let count = 1_500;
    await send(socket, echo[0].repeat(count));
    for (const untilMs = performance.now() + 4_000; performance.now() < untilMs; count++) {
      await send(socket, echo[0]);
      await setTimeout(100);
    }
    await expectAnswer(socket, echo[1].repeat(count));
  });

  it("closes one whose pipeline is full, and leaves capacity for others meanwhile", async () => {
    const buffered = new BufferedTotal(16 * mebibyte);
    await using world = await FrontEndWorld.open(buffered, limits);
    const socket = open(world.port);
    const closed = once(socket, "error");
    socket.write(echo[0].repeat(4_000));
    await expect.poll(() => buffered.hasSpare, { interval: 5 }).toBe(false);
    await exchange(open(world.port), echo);
    expect(buffered.isFull).toBe(false);
    await closed;
    await expect.poll(() => buffered.freeBytes).toBe(16 * mebibyte);
  });

  it("says so when a request is refused for lack of memory", async () => {
    const buffered = new BufferedTotal(mebibyte);
    await using world = await FrontEndWorld.open(buffered);
    buffered.add(2 * mebibyte);
    const socket = open(world.port);
    await exchange(socket, [
      command("ECHO", text.repeat(20)),
      "-ERR no memory for a large request now\r\n",
    ]);
    await exchange(socket, echo);
  });

  it("goes on with a pipeline when others give memory back", async () => {
    const buffered = new BufferedTotal();
    await using world = await FrontEndWorld.open(buffered);
    const othersBytes = buffered.freeBytes * 0.8;
    buffered.add(othersBytes);
    const freeBytes = buffered.freeBytes;
    const done = exchange(open(world.port), echo, 2_000);
    await expect.poll(() => freeBytes - buffered.freeBytes).toBeGreaterThan(mebibyte);
    buffered.add(-othersBytes);
    await done;
  });
});
