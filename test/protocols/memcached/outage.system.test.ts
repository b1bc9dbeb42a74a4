// Memcached clients of a reachable member that has lost its quorum.

import { expect, it, onTestFinished } from "vitest";
import { startTestCluster } from "../../../src/testing/index.ts";
import { RawClient } from "../redis/support/front-end-world.ts";
import { portOf } from "../../admission/secured-cluster.ts";

it("closes a connection after a timeout, and never executes what waits behind it", async () => {
  await using cluster = await startTestCluster(3, { electionTimeoutMs: 1_500 });
  const leader = await cluster.leader();
  const connect = async () => {
    const client = new RawClient(portOf(leader));
    onTestFinished(() => void client.socket.destroy());
    expect(await client.send("delete none\r\n").line()).toBe("NOT_FOUND");
    return client;
  };
  const [writer, quietWriter, idle] = [await connect(), await connect(), await connect()];
  await cluster.isolate(leader);
  writer.send("delete none\r\n");
  // The deletions fill one batch, so the set waits behind them.
  quietWriter.send(`${"delete none noreply\r\n".repeat(256)}set late 0 0 1 noreply\r\nx\r\n`);
  for (const { socket } of [writer, quietWriter]) {
    await expect.poll(() => socket.closed).toBe(true);
  }
  expect(await writer.line()).toMatch(/^SERVER_ERROR .*timed out/);
  cluster.heal();
  expect(await idle.send("add late 0 0 1\r\ny\r\n").reads("STORED\r\n")).toBe("STORED\r\n");
}, 60_000);
