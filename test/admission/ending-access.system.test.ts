// Long-lived calls end when their client loses permission, through any member.

import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { silentLogger, utf8 } from "../../src/base/index.ts";
import { configOf, startNode, startServer } from "../../src/server/index.ts";
import { startTestCluster } from "../../src/testing/index.ts";
import { RangeRequest } from "../../src/wire/index.ts";
import { RawClient } from "../protocols/redis/support/front-end-world.ts";
import { portOf, SecuredCluster } from "./secured-cluster.ts";

interface Reachable {
  readonly clientUrl: string;
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const watchOf = (key: string): object => ({ create_request: { key: base64(key) } });

function post(member: Reachable, path: string, body: object, token = ""): Promise<Response> {
  const headers = token === "" ? {} : { authorization: token };
  return fetch(new URL(path, member.clientUrl), {
    method: "POST",
    headers,
    body: JSON.stringify(body),
  });
}

async function logIn(member: Reachable, name: string): Promise<string> {
  const reply = await post(member, "/v3/auth/authenticate", { name, password: `${name}pass` });
  return ((await reply.json()) as { readonly token: string }).token;
}

async function enableRoot(member: Reachable): Promise<void> {
  await post(member, "/v3/auth/user/add", { name: "root", password: "rootpass" });
  await post(member, "/v3/auth/user/grant", { user: "root", role: "root" });
  expect((await post(member, "/v3/auth/enable", {})).status).toBe(200);
}

async function signOut(member: Reachable, token: string): Promise<void> {
  expect((await post(member, "/dashboard/data/sign-out", {}, token)).status).toBe(200);
}

async function rangeStatus(member: Reachable, token: string): Promise<number> {
  return (await post(member, "/v3/kv/range", { key: base64("k") }, token)).status;
}

/** A call over a WebSocket. Resolves after its first answer, with what tells all answers so far. */
async function open(
  member: Reachable,
  path: string,
  request: object,
  token?: string,
): Promise<() => string> {
  const url = new URL(path, member.clientUrl.replace("http", "ws"));
  const socket = new WebSocket(url, token === undefined ? [] : ["Bearer", token]);
  onTestFinished(() => socket.close());
  let text = "";
  socket.addEventListener("open", () => socket.send(JSON.stringify(request)));
  socket.addEventListener("message", ({ data }) => (text += String(data)));
  await expect.poll(() => text).toContain('"result"');
  return () => text;
}

/** A call of gRPC whose answer is not read. Resolves with what reads it, and tells its error. */
async function unread(
  member: Reachable,
  path: string,
  request: Uint8Array,
  token: string,
): Promise<() => Promise<string>> {
  const session = connect(member.clientUrl);
  onTestFinished(() => session.destroy());
  const head = {
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    te: "trailers",
    token,
  };
  const call = session.request(head).end(Uint8Array.of(0, 0, 0, 0, request.length, ...request));
  await once(call, "response");
  const trailers = once(call, "trailers");
  return async () => {
    call.resume();
    const [fields] = (await trailers) as [Record<string, string>];
    return fields["grpc-message"] ?? "";
  };
}

function unreadRangeStream(member: Reachable, token: string): Promise<() => Promise<string>> {
  const range = RangeRequest.create({ key: utf8("large/"), rangeEnd: utf8("large0") });
  return unread(member, "/etcdserverpb.KV/RangeStream", RangeRequest.encode(range), token);
}

/** More than the buffers of a connection hold. */
async function fill(member: Reachable): Promise<void> {
  const token = await logIn(member, "root");
  const value = base64("x".repeat(1_000_000));
  for (let i = 0; i < 8; i++) {
    await post(member, "/v3/kv/put", { key: base64(`large/${i}`), value }, token);
  }
}

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "quorate-access-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** A Redis connection that has sent these commands. The last of them answers with `last`. */
async function redis(
  member: Reachable,
  commands: readonly string[],
  last: string,
): Promise<RawClient> {
  const client = new RawClient(portOf(member));
  onTestFinished(() => void client.socket.destroy());
  for (const words of commands.map((command) => command.split(" "))) {
    client.send(
      `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`,
    );
  }
  let line;
  do {
    line = await client.line();
    expect(line).not.toMatch(/^-/);
  } while (line !== last);
  return client;
}

function listeners(member: Reachable, login: readonly string[]): Promise<RawClient[]> {
  return Promise.all([
    redis(member, [...login, "SUBSCRIBE news"], ":1"),
    redis(member, [...login, "PSUBSCRIBE __keyspace@0__:*"], ":1"),
    redis(member, [...login, "HELLO 3", "CLIENT TRACKING ON", "GET k", "PING"], "+PONG"),
    redis(member, [...login, "HELLO 3", "CLIENT TRACKING ON BCAST", "PING"], "+PONG"),
    redis(member, [...login, "MONITOR", "PING"], "+PONG"),
  ]);
}

async function expectClosed(clients: readonly RawClient[]): Promise<void> {
  await expect.poll(() => clients.map(({ socket }) => socket.destroyed)).not.toContain(false);
}

it("auth enable ends what strangers have opened", async () => {
  await using cluster = await startTestCluster(1);
  const member = await cluster.leader();
  await post(member, "/v3/election/campaign", { name: base64("e") });
  const overHttp = await post(member, "/v3/watch", watchOf("k"));
  const streams = [
    await open(member, "/v3/watch", watchOf("k")),
    await open(member, "/v3/election/observe", { name: base64("e") }),
    await open(member, "/v3/lease/keepalive", { ID: 1 }),
  ];
  const clients = await listeners(member, []);
  const blocked = await redis(member, ["PING", "BLPOP list 0"], "+PONG");
  await enableRoot(member);
  await post(member, "/v3/kv/put", { key: base64("k") }, await logIn(member, "root"));

  for (const heard of streams) {
    await expect.poll(heard).toContain("user name is empty");
    expect(heard()).not.toContain("events");
  }
  let text = "";
  for await (const chunk of overHttp.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    if (text.includes("user name is empty")) {
      break;
    }
  }
  expect(text).not.toContain("events");
  await expectClosed(clients);
  expect(await blocked.line()).toMatch(/^-NOAUTH/);
});

it("a new password ends a backup that is being sent", async () => {
  await using node = await startNode({ dataDir: temporaryFolder() });
  await enableRoot(node);
  await fill(node);
  const token = await logIn(node, "root");
  const end = await unread(node, "/etcdserverpb.Maintenance/Snapshot", new Uint8Array(), token);
  await post(node, "/v3/auth/user/changepw", { name: "root", password: "another" }, token);
  expect(await end()).toContain("invalid auth token");
});

describe("with users", () => {
  let secured: SecuredCluster;
  beforeAll(async () => {
    secured = await SecuredCluster.start();
    await fill(secured.leader);
  });
  afterAll(() => secured.cluster[Symbol.asyncDispose]());

  const endings: Readonly<Record<string, (name: string, token: string) => Promise<void>>> = {
    password: (name) => secured.change("user/changepw", { name, password: "another" }),
    deletion: (name) => secured.change("user/delete", { name }),
    revocation: (name) => secured.change("user/revoke", { name, role: "root" }),
    signOut: (_, token) => signOut(secured.leader, token),
  };
  const denied = /invalid auth token|permission denied|auth store is old/;

  it.each(Object.entries(endings))("%s ends etcd's streams", async (name, end) => {
    const { follower } = secured;
    await secured.addRoot(name);
    const token = await logIn(follower, name);
    const lock = { name: base64(name) };
    const line = { key: base64(`${name}/`), range_end: base64(`${name}0`), count_only: true };
    const contenders = async (): Promise<string> =>
      (await secured.call("/v3/kv/range", line)).text();
    await secured.change("/v3/lock/lock", lock);
    const waiting = ["/v3/lock/lock", "/v3/election/campaign"].map((path) =>
      post(follower, path, lock, token),
    );
    await expect.poll(contenders).toContain('"count":"3"');
    const watch = await open(follower, "/v3/watch", watchOf("k"), token);
    const observe = await open(follower, "/v3/election/observe", lock, token);
    const endOfRange = await unreadRangeStream(follower, token);

    await end(name, token);
    await secured.change("/v3/kv/put", { key: base64("k") });
    await expect.poll(watch).toMatch(denied);
    expect(watch()).not.toContain("events");
    await expect.poll(observe).toMatch(denied);
    expect(await endOfRange()).toMatch(denied);
    for (const reply of await Promise.all(waiting)) {
      expect(await reply.text()).toMatch(denied);
    }
    // Their places hold up nobody.
    expect(await contenders()).toContain('"count":"1"');
  });

  it.each(Object.entries(endings).slice(0, 3))("%s ends Redis' listeners", async (kind, end) => {
    const name = `redis-${kind}`;
    await secured.addRoot(name);
    const login = [`AUTH ${name} ${name}pass`];
    const clients = await listeners(secured.follower, login);
    const blocked = await redis(secured.follower, [...login, "PING", `BLPOP ${name} 0`], "+PONG");
    const root = ["AUTH root rootpass"];
    const others = await listeners(secured.follower, root);

    await end(name, "");
    await expectClosed(clients);
    await redis(secured.leader, [...root, `RPUSH ${name} job`], ":1");
    expect(await blocked.line()).toMatch(/^-NO(AUTH|PERM)/);
    await redis(secured.leader, [...root, `LPOP ${name}`], "job");
    expect(others.map(({ socket }) => socket.destroyed)).not.toContain(true);
  });

  it("a sign-out ends that token alone, on all members", async () => {
    const { leader, follower, cluster } = secured;
    const [token, other] = [await logIn(leader, "root"), await logIn(leader, "root")];
    await signOut(follower, token);
    for (const member of cluster.members) {
      expect([await rangeStatus(member, other), await rangeStatus(member, token)]).toEqual([
        200, 401,
      ]);
    }
  });
});

describe("a signed token", () => {
  async function start(dataDir: string, ttlMs: number): Promise<Reachable & AsyncDisposable> {
    const jwt = { signMethod: "HS256", publicKey: undefined, privateKey: utf8("secret"), ttlMs };
    const place = dataDir === "" ? { memory: true } : { dataDir };
    const server = await startServer({ ...configOf(place), jwt }, silentLogger);
    return {
      clientUrl: server.clientUrls[0] as string,
      [Symbol.asyncDispose]: () => server.stop(),
    };
  }

  it("stays signed out after a restart, however its signature is written", async () => {
    const dataDir = temporaryFolder();
    let token;
    let other;
    {
      await using member = await start(dataDir, 300_000);
      await enableRoot(member);
      [token, other] = await Promise.all([logIn(member, "root"), logIn(member, "root")]);
      const watch = await open(member, "/v3/watch", watchOf("k"), token);
      await signOut(member, token);
      await expect.poll(watch).toContain("invalid auth token");
    }
    await using member = await start(dataDir, 300_000);
    const statuses = [other, token, `${token}=`].map((each) => rangeStatus(member, each));
    expect(await Promise.all(statuses)).toEqual([200, 401, 401]);
  });

  it("keeps its watch beyond its time and other changes, but not beyond its password", async () => {
    await using member = await start("", 3_000);
    await enableRoot(member);
    const token = await logIn(member, "root");
    const watch = await open(member, "/v3/watch", watchOf("k"), token);
    const asRoot = async (path: string, body: object): Promise<Response> =>
      post(member, path, body, await logIn(member, "root"));
    await expect.poll(() => rangeStatus(member, token)).toBe(401);
    await asRoot("/v3/auth/role/add", { name: "another" });
    await asRoot("/v3/kv/put", { key: base64("k") });
    await expect.poll(watch).toContain("events");
    await asRoot("/v3/auth/user/changepw", { name: "root", password: "another" });
    await expect.poll(watch).toContain("invalid auth token");
  });
});
