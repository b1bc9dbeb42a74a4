// The client URLs in etcd's member list, where a member advertises 0.0.0.0, as the image does.

import { networkInterfaces } from "node:os";
import { expect, it } from "vitest";
import { type NodeOptions, startNode } from "../../src/server/index.ts";

/** The host that is listed for 0.0.0.0. */
async function listedHost(options: NodeOptions): Promise<string | undefined> {
  const advertiseClientUrls = ["http://127.0.0.1:0", "http://0.0.0.0:7"];
  await using node = await startNode({ memory: true, advertiseClientUrls, ...options });
  const own = node.clientUrls.find((url) => url.includes("127.0.0.1"));
  const reply = await fetch(`${own}/v3/cluster/member/list`, { method: "POST", body: "{}" });
  const { members } = (await reply.json()) as { members: { clientURLs: string[] }[] };
  const urls = members.flatMap(({ clientURLs }) => clientURLs);
  expect(urls).toContain(own);
  return urls.map((url) => new URL(url)).find(({ port }) => port === "7")?.hostname;
}

it("names the machine's address, since 0.0.0.0 means the client's own", async () => {
  const external = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter(({ internal, family }) => !internal && family === "IPv4")
    .map(({ address }) => address);
  expect(await listedHost({})).toBeOneOf(external.length > 0 ? external : ["0.0.0.0"]);
});

it("prefers the host at which members reach it", async () => {
  expect(await listedHost({ advertisePeerUrls: "http://192.0.2.8:2380" })).toBe("192.0.2.8");
});
