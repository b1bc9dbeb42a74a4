// Calls of the JSON gateway that need a whole member.

import { expect, it } from "vitest";
import { silentLogger } from "../../src/base/index.ts";
import { startServer } from "../../src/server/index.ts";
import { configOf } from "../../src/server/node-options.ts";
import { EmbeddedNode, startNode } from "../../src/server/start-node.ts";

async function call(clientUrl: string, path: string, request: object): Promise<object> {
  const body = JSON.stringify(request);
  const response = await fetch(`${clientUrl}/v3/${path}`, { method: "POST", body });
  return (await response.json()) as object;
}

it("takes a request of the largest size, which is a third larger in base64", async () => {
  const config = { ...configOf({ memory: true }), requestSizeBytesMax: 4_000_000 };
  await using node = new EmbeddedNode(config.name, await startServer(config, silentLogger));
  const put = (sizeBytes: number): Promise<object> =>
    call(node.clientUrl, "kv/put", {
      key: "YQ==",
      value: Buffer.alloc(sizeBytes).toString("base64"),
    });
  expect(await put(3_999_000)).toMatchObject({ header: { revision: "2" } });
  expect(await put(4_001_000)).toMatchObject({ message: "etcdserver: request is too large" });
});

it("refuses a key that the index cannot hold, whatever size requests may have", async () => {
  const config = { ...configOf({ memory: true }), requestSizeBytesMax: 20_000_000 };
  await using node = new EmbeddedNode(config.name, await startServer(config, silentLogger));
  const key = Buffer.alloc(17_000_000).toString("base64");
  const requests = {
    "kv/put": { key },
    "kv/txn": { success: [{ request_txn: { success: [{ request_put: { key } }] } }] },
    "lock/lock": { name: key },
    "election/campaign": { name: key },
  };
  for (const [path, request] of Object.entries(requests)) {
    const { message } = (await call(node.clientUrl, path, request)) as { message?: string };
    expect(message, path).toBe("etcdserver: request is too large");
  }
});

it("Hash stays the same until something changes", async () => {
  await using node = await startNode({ memory: true });
  const hash = async (): Promise<unknown> =>
    ((await call(node.clientUrl, "maintenance/hash", {})) as { readonly hash: number }).hash;
  await call(node.clientUrl, "kv/put", { key: "YQ==" });
  // A member that has just started still writes its attributes and the feature level.
  await expect.poll(async () => (await hash()) === (await hash())).toBe(true);
  const before = await hash();
  await call(node.clientUrl, "kv/put", { key: "Yg==" });
  expect(await hash()).not.toBe(before);
});
