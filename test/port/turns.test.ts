// One connection of a door leaves turns to others, whatever it asks for.

import { afterEach, expect, it, vi } from "vitest";
import { MemberData } from "../../src/memcached/member-data.ts";
import { startNode } from "../../src/server/start-node.ts";
import { Peer } from "../memcached/compare/peers.ts";

afterEach(() => {
  vi.restoreAllMocks();
});

/** In the time of a clock that goes on by a millisecond whenever it is read. */
async function longestTurnMs(work: () => Promise<unknown>): Promise<number> {
  const now = performance.now.bind(performance);
  const state = { addedMs: 0, turnMs: 0, longestMs: 0, isOver: false };
  vi.spyOn(performance, "now").mockImplementation(() => {
    state.longestMs = Math.max(state.longestMs, ++state.turnMs);
    return now() + ++state.addedMs;
  });
  const turn = (): void => {
    state.turnMs = 0;
    if (!state.isOver) {
      setImmediate(turn);
    }
  };
  turn();
  await work();
  state.isOver = true;
  return state.longestMs;
}

function requestOf(line: string): string {
  const words = line.split(" ");
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}

it.each([["INFO"], ["CLIENT LIST"], ["WATCH a", "MULTI", "GET a", "EXEC"]])(
  "in a Redis pipeline of %s",
  async (...lines) => {
    await using node = await startNode({ memory: true });
    const peer = await Peer.connect(Number(new URL(node.clientUrl).port));
    await peer.ask(requestOf("SET a 1"), "+OK\r\n");
    const requests = lines.map(requestOf).join("").repeat(300) + requestOf("ECHO last");
    expect(await longestTurnMs(() => peer.ask(requests, "\r\nlast\r\n"))).toBeLessThan(100);
    peer.close();
  },
);

it.each([
  ["stats", 300],
  ["stats cachedump 1 0", 1],
])("in Memcached's %s", async (line, count) => {
  await using node = await startNode({ memory: true });
  const peer = await Peer.connect(Number(new URL(node.clientUrl).port));
  const sets = Array.from({ length: 5_000 }, (_, at) => `ms key${at} 0 q\r\n\r\n`);
  await peer.ask(`${sets.join("")}mn\r\n`, "MN\r\n");
  const requests = `${`${line}\r\n`.repeat(count)}mn\r\n`;
  expect(await longestTurnMs(() => peer.ask(requests, "MN\r\n"))).toBeLessThan(100);
  peer.close();
});

it("in a long line of keys to get", async () => {
  await using node = await startNode({ memory: true });
  const peer = await Peer.connect(Number(new URL(node.clientUrl).port));
  const run = vi.spyOn(MemberData.prototype, "run");
  await peer.ask(`get${" k".repeat(50_000)}\r\n`, "END\r\n");
  const counts = run.mock.calls.map(([, commands]) => commands.length);
  expect([Math.max(...counts), counts.reduce((sum, count) => sum + count)]).toEqual([
    1_024, 50_000,
  ]);
  peer.close();
});
