// Timers of Node.js fire up to a millisecond early. What clients ask to wait for must not end so.

import { afterAll, beforeAll, expect, it } from "vitest";
import { silentLogger } from "../../../../src/base/index.ts";
import { startServer } from "../../../../src/server/member-server.ts";
import { configOf } from "../../../../src/server/node-options.ts";
import { Resp3Client } from "../support/resp3-client.ts";

let server: Awaited<ReturnType<typeof startServer>>;
let client: Resp3Client;

beforeAll(async () => {
  server = await startServer(configOf({ memory: true }), silentLogger);
  client = await Resp3Client.connect(Number(new URL(server.clientUrls[0] ?? "").port));
});

afterAll(async () => {
  client.close();
  await server.stop();
});

it.each([
  [["BLPOP list 0.01"]],
  [["XREAD BLOCK 10 STREAMS stream $"]],
  [["CLIENT PAUSE 10", "GET key"]],
  [["DEBUG SLEEP 0.01"]],
])("%s takes its whole time", async (lines) => {
  const state = { isOver: false };
  // A loop that sleeps wakes late, and would hide it.
  const spin = (): unknown => state.isOver || setImmediate(spin);
  spin();
  const elapsedMs: number[] = [];
  for (let round = 0; round < 50; round++) {
    const startedMs = performance.now();
    await Promise.all(lines.map((line) => client.send(line)));
    elapsedMs.push(performance.now() - startedMs);
  }
  state.isOver = true;
  expect(Math.min(...elapsedMs)).toBeGreaterThanOrEqual(10);
});
