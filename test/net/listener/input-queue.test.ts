// Client input queued beyond a time slice: order, bounds, and connections that close meanwhile.

import { once } from "node:events";
import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import {
  BufferedTotal,
  InputQueue,
  Output,
  PipelinedSocket,
} from "../../../src/net/listener/index.ts";
import { UnreadWatch } from "../../../src/net/listener/flow/unread-watch.ts";
import { ManualLoop } from "../../support/manual-loop.ts";

let loop: ManualLoop;
let accepts: { holdsRequests: boolean };
let queue: InputQueue;
let heard: string[];

beforeEach(() => {
  loop = new ManualLoop();
  accepts = { holdsRequests: false };
  queue = new InputQueue(loop, accepts);
  heard = [];
});

/** Each of its chunks takes 6 ms, and is known by its first two bytes. */
function open(): Socket {
  const socket = new PassThrough() as unknown as Socket;
  socket.on("end", () => heard.push("end")).on("error", () => heard.push("error"));
  queue.onChunk(socket, (chunk) => {
    loop.nowMs += 6;
    heard.push(chunk.toString("latin1", 0, 2));
  });
  return socket;
}

function send(text: string, socket = open()): Socket {
  socket.emit("data", Buffer.from(text));
  return socket;
}

function endTurn(): string[] {
  loop.endTurn();
  return heard.splice(0);
}

it("keeps the order of connections, and of the chunks of each", () => {
  const sockets = ["a1", "b1", "c1", "d1", "e1"].map((text) => send(text));
  expect(heard.splice(0)).toEqual(["a1", "b1"]);
  expect(endTurn()).toEqual(["c1", "d1"]);
  send("a2", sockets[0]);
  send("e2", sockets[4]);
  expect([endTurn(), endTurn(), loop.isIdle]).toEqual([["e1", "e2"], ["a2"], true]);
  send("a3", sockets[0]);
  expect(heard).toEqual(["a3"]);
});

it("delivers nothing while connections are accepted", () => {
  accepts.holdsRequests = true;
  send("a1");
  expect(endTurn()).toEqual([]);
  accepts.holdsRequests = false;
  expect(endTurn()).toEqual(["a1"]);
});

it("delivers input before an end or a reset, but not to a closed front end", async () => {
  accepts.holdsRequests = true;
  await once(send("a1").end(), "end");
  await once(send("b1").destroy(new Error("reset")), "error");
  send("c1").destroy();
  accepts.holdsRequests = false;
  expect(endTurn()).toEqual(["a1", "end", "b1", "error"]);
});

it("keeps no more than 256 KiB of a connection, and 32 MiB of all", () => {
  accepts.holdsRequests = true;
  const large = (text: string): string => text.padEnd(255 * 1024);
  send(large("a2"), send(large("a1")));
  expect(heard.splice(0)).toEqual(["a1", "a2"]);
  for (let count = 0; count < 130; count++) {
    send(large(`b${count}`));
  }
  expect(heard).toEqual(["b0", "b1"]);
});

it("keeps no full read of a connection while its front end is behind", () => {
  accepts.holdsRequests = true;
  queue.isBehind = () => true;
  send("a1");
  send("b1".padEnd(64 * 1024));
  expect(heard).toEqual(["b1"]);
});

it("lets no answer overtake those that wait for their turn after a drain", async () => {
  const socket = new PassThrough() as unknown as Socket;
  const watched = new UnreadWatch(new BufferedTotal()).watch(socket);
  const pipeline = new PipelinedSocket(socket, watched, queue, () => heard.push("room"));
  const received: Buffer[] = [];
  pipeline.sendShared([Buffer.alloc(1_000_000, "a")]);
  accepts.holdsRequests = true;
  await once(
    socket.on("data", (chunk: Buffer) => received.push(chunk)),
    "drain",
  );
  expect([heard, pipeline.mayExecute(0)]).toEqual([[], false]);
  const output = new Output();
  output.ascii("b");
  pipeline.flush(output);
  accepts.holdsRequests = false;
  expect(endTurn()).toContain("room");
  await expect.poll(() => Buffer.concat(received).indexOf("b")).toBe(1_000_000);
});

it("lets a limited number of asynchronous requests go on in a turn", async () => {
  expect(queue.turn()).toBeUndefined();
  loop.nowMs += 10;
  for (let count = 0; count < 100; count++) {
    void queue.turn()?.then(() => heard.push("request"));
  }
  loop.endTurn();
  await setImmediate();
  expect(heard).toHaveLength(40);
});

it("a connection that has held the thread for long goes on only after a cooldown", () => {
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  queue.giveWay(() => heard.push("long"), 1_000);
  queue.giveWay(() => heard.push("short"), 20);
  vi.advanceTimersByTime(200);
  loop.endTurn();
  expect(heard).toEqual(["short"]);
  vi.advanceTimersByTime(50);
  loop.endTurn();
  expect(heard).toEqual(["short", "long"]);
});
