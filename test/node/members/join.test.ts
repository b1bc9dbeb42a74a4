// A member that joins may ask one that lags behind, or is cut off, before one that knows of it.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { findCluster } from "../../../src/node/members/join.ts";
import { DataLostError } from "../../../src/node/members/member-errors.ts";
import { tcpTransport } from "../../../src/peer/index.ts";

const ownUrls = ["http://joining.invalid:2380"];
const added = (id: number): object => ({ id, peerURLs: ownUrls });
const started = (id: number): object => ({ ...added(id), name: "a", clientURLs: ownUrls });

async function memberListing(members: readonly object[]): Promise<string> {
  const server = createServer((_, reply) => {
    reply.setHeader("x-etcd-cluster-id", "c1").end(JSON.stringify(members));
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function idFrom(...lists: readonly (readonly object[])[]): Promise<bigint> {
  const urls = await Promise.all(lists.map(memberListing));
  return (await findCluster(urls, ownUrls, tcpTransport)).self;
}

it("asks on if the first has not heard that it was added", async () => {
  expect(await idFrom([], [added(2)])).toBe(2n);
});

it("asks on if the first still lists the member that it replaces", async () => {
  expect(await idFrom([started(1)], [added(2)])).toBe(2n);
});

it("is refused if one knows that it has had data, whatever the next says", async () => {
  await expect(idFrom([started(1)], [added(1)])).rejects.toThrow(DataLostError);
});

it("is refused if nobody knows it", async () => {
  await expect(idFrom([], [])).rejects.toThrow("add it first");
});
