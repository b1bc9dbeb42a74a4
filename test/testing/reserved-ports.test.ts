// Test clusters beside each other do not take each other's ports.

import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, vi } from "vitest";
import { startTestNode } from "../../src/testing/index.ts";
import { type ReservedPort, reservePort } from "../../src/testing/reserved-ports.ts";

const portOf = (url: string): number => Number(new URL(url).port);

function drawFirst(port: number): Disposable {
  return vi.spyOn(Math, "random").mockReturnValueOnce((port + 0.5 - 10_000) / 22_000);
}

async function reserveDrawing(port: number): Promise<ReservedPort> {
  using _ = drawFirst(port);
  return await reservePort();
}

it("keeps the port of a killed member for its restart", async () => {
  await using member = await startTestNode();
  await member.kill();
  using _ = drawFirst(portOf(member.clientUrl));
  await using other = await startTestNode();
  expect(other.clientUrl).not.toBe(member.clientUrl);
  await member.start();
});

it("gives it out again when the member is disposed of", async () => {
  const member = await startTestNode();
  await member[Symbol.asyncDispose]();
  const reserved = await reserveDrawing(portOf(member.clientUrl));
  reserved.release();
  expect(reserved.port).toBe(portOf(member.clientUrl));
});

it("passes over a port on which another program listens", async () => {
  const taken = await reservePort();
  await using server = createServer().listen(taken.port, "127.0.0.1");
  await once(server, "listening");
  taken.release();
  const reserved = await reserveDrawing(taken.port);
  reserved.release();
  expect(reserved.port).not.toBe(taken.port);
});
