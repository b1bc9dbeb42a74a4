// Many clients with long values must not fill a member's memory.

import { expect, onTestFinished, test, vi } from "vitest";
import { type Admission, LargeRequests } from "../../../src/net/listener/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { RawClient } from "../redis/support/door-world.ts";

const line = "set k 0 0 1000000\r\n";
const value = `${"v".repeat(1_000_000)}\r\n`;

async function start(): Promise<{ connect: () => RawClient; admissions: () => Admission[] }> {
  const node = await startNode({ memory: true });
  const ask = vi.spyOn(LargeRequests.prototype, "ask");
  onTestFinished(() => {
    ask.mockRestore();
    return node.close();
  });
  return {
    connect: () => new RawClient(Number(new URL(node.clientUrl).port)),
    admissions: () => ask.mock.results.map((result) => result.value as Admission),
  };
}

test("a long value is read when it has its turn, and short ones pass it", async () => {
  const { connect, admissions } = await start();
  const holders = Array.from({ length: 33 }, () => connect().send(line));
  await expect.poll(admissions).toHaveLength(33);
  const late = connect().send(line + value);
  late.socket.end();
  await expect.poll(admissions).toHaveLength(34);
  const other = connect();
  for (let round = 0; round < 50; round++) {
    expect(await other.send("set short 0 0 1\r\nx\r\n").line()).toBe("STORED");
  }
  holders.forEach(({ socket }) => socket.resetAndDestroy());
  expect(await late.line()).toBe("STORED");
  expect(admissions().at(-1)?.isGranted).toBe(true);
  expect(admissions().filter(({ timer }) => timer !== undefined)).toHaveLength(0);
});

test("pipelines of long values are all stored, and give their turns back", async () => {
  const { connect, admissions } = await start();
  const stored = "STORED\r\n".repeat(2);
  const clients = Array.from({ length: 40 }, () => connect().send((line + value).repeat(2)));
  const answers = await Promise.all(clients.map((client) => client.reads(stored)));
  expect(new Set(answers)).toEqual(new Set([stored]));
  expect(admissions().length).toBeGreaterThanOrEqual(40);
  expect(admissions().filter(({ timer }) => timer !== undefined)).toHaveLength(0);
});
