// CLIENT TRACKING ON BCAST: who gets which invalidations and when, and what many such clients cost.

import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { ClientAccess } from "../../../../src/protocols/redis/acl/client-access.ts";
import { type EmbeddedNode, startNode } from "../../../../src/server/start-node.ts";
import { Resp3Client } from "../support/resp3-client.ts";

let node: EmbeddedNode;

beforeAll(async () => {
  node = await startNode({ memory: true });
});
afterEach(() => {
  vi.restoreAllMocks();
});
afterAll(() => node.close());

/** Sends a pipeline, and resolves with all that came since the last one, invalidations in <>. */
async function connect(first: string): Promise<(pipeline?: string) => Promise<string>> {
  const got: string[] = [];
  const port = Number(new URL(node.clientUrl).port);
  const client = await Resp3Client.connect(port, ([, keys]) => got.push(`<${String(keys)}>`));
  onTestFinished(() => client.close());
  await client.send(first);
  return async (pipeline) => {
    client.cork(() => {
      pipeline?.split(";").forEach((line) => client.ask(line, (reply) => got.push(String(reply))));
    });
    await client.send("EXISTS nothing");
    return got.splice(0).join(" ");
  };
}

const tracking = "CLIENT TRACKING ON BCAST";
const mset = (count: number): string =>
  `MSET ${Array.from({ length: count }, (_, at) => `k${at} 1`).join(" ")}`;

test("each prefix has a message that names each of its keys once", async () => {
  const [all, some] = [await connect(tracking), await connect(`${tracking} PREFIX a PREFIX b`)];
  const writer = await connect("PING");
  await writer("MSET a1 1 b1 1 c 1 a2 1 a1 2");
  expect([await all(), await some()]).toEqual(["<a1,b1,c,a2>", "<a1,a2> <b1>"]);
  await writer("MULTI;SET a1 3;FLUSHALL;SET b2 3;EXEC");
  expect(await some()).toBe("<null> <b2>");
});

test("changes in a pipeline are invalidated between its replies, or with NOLOOP not at all", async () => {
  const own = await connect(`${tracking} PREFIX a PREFIX b`);
  const quiet = await connect(`${tracking} NOLOOP`);
  const pipeline = "SET a 1;GET a;MSET b 2 a 2;GET b;SET a 3";
  expect(await own(pipeline)).toMatch(/^OK <a> 1 OK (<a> <b>|<b> <a>) 2 OK <a>$/);
  expect(await quiet()).toBe("<a,b>");
  expect(await quiet(pipeline)).toBe("OK 1 OK 2 OK");
});

test("with NOLOOP a client gets the invalidations of others that write at the same time", async () => {
  const clients = [await connect(`${tracking} NOLOOP`), await connect(`${tracking} NOLOOP`)];
  const first = await Promise.all(clients.map((send, at) => send(`SET k${at} 1`)));
  const all = await Promise.all(clients.map(async (send, at) => `${first[at]} ${await send()}`));
  expect(all.map((text) => text.match(/<.*?>/g))).toEqual([["<k1>"], ["<k0>"]]);
});

test("beyond the changes that may wait, all keys are invalid before each reply", async () => {
  const send = await connect(`${tracking} PREFIX k PREFIX x`);
  const script = "EVAL for\ti=1,10000\tdo\tredis.call('SET','k'..i,1)end 0";
  const got = await send(`${script};SET x 1;GET x;SET x 2;GET x`);
  expect(got.replaceAll(/<k.*?>/g, "")).toMatch(/<null> 1 .*OK .*<null> 2 /);
  expect(await send("SET x 3")).toBe("OK <x>");
});

test("many clients share the work for each key", async () => {
  const clients = await Promise.all(Array.from({ length: 20 }, () => connect(tracking)));
  const writer = await connect("PING");
  const checks = vi.spyOn(ClientAccess.prototype, "mayRead");
  await writer(mset(100));
  for (const send of clients) {
    expect((await send()).split(",")).toHaveLength(100);
  }
  expect(checks).toHaveBeenCalledTimes(100);
});
