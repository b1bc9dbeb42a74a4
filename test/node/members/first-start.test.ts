// A member without data may join only under an id that the others know to be new.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { SeededRng, idToHex } from "../../../src/base/index.ts";
import { deriveClusterId, deriveMemberId, openMember } from "../../../src/node/index.ts";
import type { Founding, OpenedMember } from "../../../src/node/index.ts";
import { MemoryDisk } from "../../../src/storage/index.ts";

/** Nobody listens there: the port is reserved. */
const own = "http://127.0.0.1:1";
const token = "first";

/** Another member of the cluster, which tells what it knows of the one at `own`. */
async function otherMember(published: {
  readonly name: string;
  readonly clientURLs: readonly string[];
}): Promise<string> {
  const id = deriveMemberId([own], token);
  const server = createServer((_request, response) => {
    response.writeHead(200, { "x-etcd-cluster-id": idToHex(deriveClusterId([id])) });
    response.end(`[{"id":${id},"peerURLs":["${own}"],${JSON.stringify(published).slice(1)}]`);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function firstStart(
  other: string,
  disk: MemoryDisk,
  given: Partial<Founding> = {},
): Promise<OpenedMember> {
  const members = [
    { name: "a", peerUrls: [other] },
    { name: "c", peerUrls: [own] },
  ];
  const rng = new SeededRng(1);
  return openMember(
    disk,
    "c",
    { members, token, state: "new", forceNewCluster: false, ...given },
    rng,
    { memoryBudgetBytes: 2 ** 24, progressNotifyIntervalMs: 1_000, rng },
  );
}

const known = { name: "c", clientURLs: ["http://127.0.0.1:2"] };

test.each([
  ["new", {}],
  ["existing", { state: "existing" }],
  ["new, alone by force", { forceNewCluster: true }],
] as const)("a member that had data is refused without it: %s", async (_name, given) => {
  const disk = new MemoryDisk();
  const refused = firstStart(await otherMember(known), disk, given);
  await expect(refused).rejects.toThrow(/already been bootstrapped.*member remove.*member add/);
  expect(await disk.hasData()).toBe(false);
});

test("the name alone shows that a member had data, whatever it is called now", async () => {
  const other = await otherMember({ name: "formerly", clientURLs: [] });
  await expect(firstStart(other, new MemoryDisk())).rejects.toThrow(/already been bootstrapped/);
});

test.each(["new", "existing"] as const)("one that never started comes in: %s", async (state) => {
  const other = await otherMember({ name: "", clientURLs: [] });
  const { disk } = await firstStart(other, new MemoryDisk(), { state });
  await disk.close();
});

test("nobody is waited for who is not there", async () => {
  const { disk } = await firstStart("http://127.0.0.1:2", new MemoryDisk());
  await disk.close();
});

test("one that has joined and received nothing cannot go on alone", async () => {
  const other = await otherMember({ name: "", clientURLs: [] });
  const disk = new MemoryDisk();
  await (await firstStart(other, disk, { state: "existing" })).disk.close();
  const forced = firstStart(other, disk, { forceNewCluster: true });
  await expect(forced).rejects.toThrow("has not received the cluster's data");
});
