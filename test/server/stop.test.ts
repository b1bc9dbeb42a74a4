// Graceful shutdown as clients see it.

import { expect, it } from "vitest";
import { startNode } from "../../src/server/start-node.ts";
import { WatchCreateRequest } from "../../src/wire/index.ts";
import { bytes, RawClient } from "../conformance/raw-client.ts";

it("ends a watch when no more events can come, before its connection is cut", async () => {
  await using node = await startNode({ memory: true });
  using client = new RawClient(new URL(node.clientUrl).host);
  using watch = client.watch();
  const value = WatchCreateRequest.create({ key: bytes("k") });
  watch.send({ requestUnion: { kind: "createRequest", value } });
  await watch.next();
  await node.close();
  expect(await watch.end()).toEqual({ code: 14, details: "etcdserver: server stopped" });
});
