// Hundreds of clients may begin a long value at once, and all that is read of them is kept.

import { expect, onTestFinished, test, vi } from "vitest";
import { InputQueue } from "../../../src/net/listener/index.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { RawClient } from "../../protocols/redis/support/front-end-world.ts";

test.each([
  ["Memcached values", "set k 0 0 1000000\r\n", 34],
  ["Redis values below a mebibyte", "*2\r\n$4\r\nECHO\r\n$1000000\r\n", 34],
  ["larger ones", "*2\r\n$4\r\nECHO\r\n$10000000\r\n", 4],
])("a front end reads less ahead while %s wait for their turn", async (_, head, count) => {
  const node = await startNode({ memory: true });
  onTestFinished(() => node.close());
  using onChunk = vi.spyOn(InputQueue.prototype, "onChunk");
  const isBehind = () => (onChunk.mock.contexts[0] as InputQueue | undefined)?.isBehind();
  const port = Number(new URL(node.clientUrl).port);
  const clients = Array.from({ length: count }, () => new RawClient(port).send(head));
  await expect.poll(isBehind, { interval: 5 }).toBe(true);
  clients.forEach(({ socket }) => socket.resetAndDestroy());
  await expect.poll(isBehind, { interval: 5 }).toBe(false);
});
