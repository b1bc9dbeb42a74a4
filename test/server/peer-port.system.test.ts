// With users on, the peer port takes only callers that a member confirms at its peer URL.

import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type ClusterId, type MemberId, silentLogger } from "../../src/base/index.ts";
import { decodeReply, encodeHello, type Hello, protocolVersion } from "../../src/peer/framing.ts";
import { type EmbeddedNode, startNode } from "../../src/server/index.ts";
import { rawSocket } from "../peer/peer-fixtures.ts";
import { SecuredCluster } from "../admission/secured-cluster.ts";
import { freePorts } from "../support/ports.ts";

/** Calls the member at `peerUrl` with what anybody can learn there, as the last of the others. */
async function callAsMember(peerUrl: string, changes: Partial<Hello> = {}) {
  const reply = await fetch(`${peerUrl}/members`);
  const text = (await reply.text()).replace(/"id":(\d+)/g, '"id":"$1"');
  const members = JSON.parse(text) as { readonly id: string; readonly peerURLs: string[] }[];
  const idOf = (isCalled: boolean): MemberId =>
    BigInt(
      members.find(({ peerURLs }) => peerURLs.includes(peerUrl) === isCalled)?.id ?? 7,
    ) as MemberId;
  const clusterId = BigInt(`0x${reply.headers.get("x-etcd-cluster-id")}`) as ClusterId;
  const socket = await rawSocket(peerUrl);
  const hello = { version: protocolVersion, clusterId, from: idOf(false), to: idOf(true) };
  socket.write(encodeHello({ ...hello, purpose: "messages", ...changes }));
  const [answer] = (await once(socket, "data")) as [Buffer];
  return { socket, refusal: decodeReply(answer) };
}

async function enableUsers(clientUrl: string): Promise<void> {
  for (const [path, body] of [
    ["user/add", { name: "root", password: "rootpass" }],
    ["user/grant", { user: "root", role: "root" }],
    ["enable", {}],
  ] as const) {
    await fetch(`${clientUrl}/v3/auth/${path}`, { method: "POST", body: JSON.stringify(body) });
  }
}

async function verificationOf(clientUrl: string): Promise<string | undefined> {
  const text = await (await fetch(`${clientUrl}/metrics`)).text();
  return /^quorate_peers_without_certificates\{verification="(\w+)"\} 1$/m.exec(text)?.[1];
}

it.each([
  [true, "dialback", "only by their peer URLs"],
  [false, "none", "anybody who reaches the peer port"],
])("with protectedMode %s, auth enable leads to %s", async (protectedMode, verification, words) => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  const peerUrls = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  await using node = await startNode({ memory: true, peerUrls, protectedMode, logger });
  const early = await callAsMember(peerUrls);
  expect([early.refusal, await verificationOf(node.clientUrl)]).toEqual([undefined, undefined]);

  await enableUsers(node.clientUrl);
  expect(await verificationOf(node.clientUrl)).toBe(verification);
  expect(early.socket.readableEnded).toBe(protectedMode);
  expect((await callAsMember(peerUrls)).refusal).toBe(protectedMode ? "unverified" : undefined);
  await expect.poll(() => warnings.join()).toContain(words);
});

async function peerUrlOf(secured: SecuredCluster): Promise<string> {
  const reply = await secured.call("/v3/cluster/member/list", {});
  const { members } = (await reply.json()) as { members: { name: string; peerURLs: string[] }[] };
  return members.find(({ name }) => name === secured.follower.name)?.peerURLs[0] ?? "";
}

describe("a cluster with users", () => {
  let secured: SecuredCluster;
  beforeAll(async () => {
    secured = await SecuredCluster.start();
    const { clientUrl } = secured.follower;
    await vi.waitUntil(async () => (await verificationOf(clientUrl)) === "dialback", 20_000);
  });
  afterAll(() => secured.cluster.close());

  const key = new Uint8Array(32);
  it.each<[string, Partial<Hello>]>([
    ["without a key", {}],
    ["with a key of its own", { key }],
    ["that brings a state", { key, purpose: "snapshot" }],
    ["that says it is a new member", { key, from: 7n as MemberId }],
    ["that guesses at a key", { key, purpose: "dialback" }],
  ])("refuses a stranger %s", async (_, changes) => {
    expect((await callAsMember(await peerUrlOf(secured), changes)).refusal).toBe("unverified");
    const put = await secured.call("/v3/kv/put", { key: "aw==" }, secured.follower);
    expect(put.status).toBe(200);
  });
});

it("a member that was away takes the link of a leader that has joined since", async () => {
  const urls = (await freePorts(5)).map((port) => `http://127.0.0.1:${port}`);
  const folder = mkdtempSync(join(tmpdir(), "quorate-peer-port-"));
  await using nodes = new AsyncDisposableStack();
  nodes.defer(() => rmSync(folder, { recursive: true }));
  const start = async (at: number, count: number): Promise<EmbeddedNode> => {
    const members = Object.fromEntries(urls.slice(0, count).map((url, i) => [`m${i}`, url]));
    const cluster = { members, state: count === 4 ? "new" : "existing" } as const;
    const options = {
      name: `m${at}`,
      dataDir: join(folder, `m${at}`),
      peerUrls: urls[at],
      cluster,
    };
    return nodes.use(await startNode(options));
  };
  // Three would take no new member while one is down.
  const [first, second, third, away] = await Promise.all([
    start(0, 4),
    start(1, 4),
    start(2, 4),
    start(3, 4),
  ]);
  await enableUsers(first.clientUrl);
  const asRoot = async (node: EmbeddedNode, path: string, body: object): Promise<number> => {
    const login = { method: "POST", body: '{"name":"root","password":"rootpass"}' };
    const reply = await fetch(`${node.clientUrl}/v3/auth/authenticate`, login);
    const { token = "" } = (await reply.json()) as { readonly token?: string };
    const call = { method: "POST", headers: { authorization: token }, body: JSON.stringify(body) };
    return (await fetch(`${node.clientUrl}/v3/${path}`, call)).status;
  };
  await expect.poll(() => verificationOf(away.clientUrl)).toBe("dialback");
  await away.close();

  const added = { peerURLs: [urls[4]], isLearner: true };
  await expect.poll(() => asRoot(first, "cluster/member/add", added)).toBe(200);
  const joined = await start(4, 5);
  const id = String(joined.status().memberId);
  await expect.poll(() => asRoot(first, "cluster/member/promote", { ID: id })).toBe(200);
  const leader = [second, third].find((node) => node.status().isLeader) ?? first;
  expect(await asRoot(leader, "maintenance/transfer-leadership", { targetID: id })).toBe(200);

  expect(await asRoot(await start(3, 4), "kv/put", { key: "aw==" })).toBe(200);
  expect(joined.status().isLeader).toBe(true);
});
