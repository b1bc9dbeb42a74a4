// Many clients with long values must not fill a member's memory.

import { expect, onTestFinished, test, vi } from "vitest";
import { budgets, ByteBudget, type Reservation } from "../../../src/net/listener/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { RawClient } from "../redis/support/front-end-world.ts";

const line = "set k 0 0 1000000\r\n";
const value = `${"v".repeat(1_000_000)}\r\n`;

async function start() {
  const node = await startNode({ memory: true });
  const reserve = vi.spyOn(ByteBudget.prototype, "reserve");
  onTestFinished(() => {
    reserve.mockRestore();
    return node.close();
  });
  const { contexts, results } = reserve.mock;
  const isOfRequest = (at: number): boolean =>
    (contexts[at] as ByteBudget).bytesMax === budgets.largeRequests.bytesMax;
  return {
    connect: () => new RawClient(Number(new URL(node.clientUrl).port)),
    reservations: () =>
      results.filter((_, at) => isOfRequest(at)).map((result) => result.value as Reservation),
    reservedBytes: () => (contexts.find((_, at) => isOfRequest(at)) as ByteBudget).bytes,
  };
}

test("a long value is read when there is memory for it, and short ones pass it", async () => {
  const { connect, reservations, reservedBytes } = await start();
  const holders = Array.from({ length: 33 }, () => connect().send(line));
  await expect.poll(reservations).toHaveLength(33);
  const late = connect().send(line + value);
  late.socket.end();
  await expect.poll(reservations).toHaveLength(34);
  const other = connect();
  for (let round = 0; round < 50; round++) {
    expect(await other.send("set short 0 0 1\r\nx\r\n").line()).toBe("STORED");
  }
  holders.forEach(({ socket }) => socket.resetAndDestroy());
  expect(await late.line()).toBe("STORED");
  expect(reservations().at(-1)?.isGranted).toBe(true);
  expect(reservedBytes()).toBe(0);
});

test("pipelines of long values are all stored, and release their memory", async () => {
  const { connect, reservations, reservedBytes } = await start();
  const stored = "STORED\r\n".repeat(2);
  const clients = Array.from({ length: 40 }, () => connect().send((line + value).repeat(2)));
  const answers = await Promise.all(clients.map((client) => client.reads(stored)));
  expect(new Set(answers)).toEqual(new Set([stored]));
  expect(reservations().length).toBeGreaterThanOrEqual(40);
  expect(reservedBytes()).toBe(0);
});
