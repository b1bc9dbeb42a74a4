// A connection has ids for a billion calls, which a busy service makes in days.

import http2 from "node:http2";
import { expect, it, onTestFinished, vi } from "vitest";
import { connect, keyBytes } from "../../../src/client/transport/index.ts";
import { startNode } from "../../../src/server/start-node.ts";

it("moves to a new connection before the ids run out, and keeps its watch", async () => {
  const node = await startNode({ memory: true });
  onTestFinished(() => node.close());
  const sessions = vi.spyOn(http2, "connect");
  onTestFinished(() => sessions.mockRestore());
  const client = connect({ endpoints: [new URL(node.clientUrl).host] });
  onTestFinished(() => client.close());
  const key = keyBytes("key");
  const watcher = client.watch({ key });
  await watcher.opened();

  const session = sessions.mock.results[0]?.value as http2.ClientHttp2Session & {
    setNextStreamID(id: number): void;
  };
  session.setNextStreamID(2 ** 31 - 201);
  for (let round = 0; round < 20; round++) {
    await Promise.all(Array.from({ length: 10 }, () => client.put({ key })));
  }

  expect(sessions).toHaveBeenCalledTimes(2);
  const versions: unknown[] = [];
  for await (const { events } of watcher) {
    if (versions.push(...events.map(({ kv }) => kv?.version)) >= 200) {
      break;
    }
  }
  expect(versions).toEqual(Array.from({ length: 200 }, (_, at) => at + 1));
});
