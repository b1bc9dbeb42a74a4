// A joining member's replies before it has the cluster's state, users included.

import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, it, onTestFinished } from "vitest";
import { type EmbeddedNode, startNode } from "../../src/server/start-node.ts";
import { freePorts } from "../support/ports.ts";
import { temporaryDirectory } from "../storage/wal/wal-fixtures.ts";

const key = btoa("secret");
const root = { name: "root", password: "word" };
const anonymous = "user name is empty";

async function threeMembers() {
  const directory = await temporaryDirectory();
  const ports = await freePorts(7);
  const url = (at: number): string => `http://127.0.0.1:${ports[at]}`;
  const running = new Map<number, Promise<EmbeddedNode>>();
  const over = new AbortController();
  const stop = (...members: number[]) =>
    Promise.allSettled(members.map(async (at) => (await running.get(at))?.close()));
  onTestFinished(async () => {
    over.abort();
    await stop(0, 1, 2);
  });
  const start = (...members: number[]) =>
    Promise.all(
      members.map((at) => {
        const node = startNode({
          name: `m${at}`,
          dataDir: join(directory, `m${at}`),
          clientUrls: url(at),
          peerUrls: url(at + 3),
          cluster: { members: { m0: url(3), m1: url(4), m2: url(5) } },
          signal: over.signal,
        });
        running.set(at, node);
        return node;
      }),
    );
  const post = (at: number, path: string, body: object = {}, headers = {}) =>
    fetch(`${url(at)}/v3/${path}`, { method: "POST", body: JSON.stringify(body), headers });
  const ask = async (path: string, body?: object) => (await post(2, path, body)).text();

  const hideSecret = async (): Promise<void> => {
    await post(0, "auth/user/add", root);
    await post(0, "auth/user/grant", { user: "root", role: "root" });
    await post(0, "auth/enable");
    const { token } = (await (await post(0, "auth/authenticate", root)).json()) as {
      token: string;
    };
    expect((await post(0, "kv/put", { key }, { authorization: token })).status).toBe(200);
  };
  const startLastAlone = async (): Promise<void> => {
    await stop(0, 1);
    start(2).catch(() => undefined);
    await expect.poll(() => ask("maintenance/status")).toContain("no leader");
  };

  /** The first line of member 2's answer that matches. */
  const line = async (request: string, pattern = /./): Promise<string | undefined> => {
    const input = connect(ports[2] as number, "127.0.0.1");
    onTestFinished(() => void input.destroy());
    input.write(request);
    for await (const text of createInterface({ input })) {
      if (pattern.test(text)) {
        return text;
      }
    }
    return undefined;
  };
  const watch = () => {
    const body = JSON.stringify({ create_request: { key } });
    const head = `POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}`;
    return line(`${head}\r\n\r\n${body}`, /events|cancel|code/);
  };
  const status = async (path: string, init = {}) => (await fetch(url(2) + path, init)).status;
  const add = () => ask("cluster/member/add", { peerURLs: [url(6)], isLearner: true });
  return {
    hideSecret,
    ready: () => running.get(2),
    add,
    start,
    stop,
    startLastAlone,
    ask,
    line,
    watch,
    status,
  };
}

const redisLogin = "*3\r\n$4\r\nAUTH\r\n$4\r\nroot\r\n$4\r\nword\r\n";

it("holds the clients of a new member until it knows the users", async () => {
  const { hideSecret, add, start, startLastAlone, ask, line, watch, status } = await threeMembers();
  await start(0, 1);
  await hideSecret();
  await startLastAlone();
  const refused = [
    watch(),
    ask("kv/range", { key, serializable: true }),
    ask("maintenance/snapshot"),
    add(),
  ];
  const others = [
    line(redisLogin),
    line("stats\r\n"),
    status("/dashboard/data/users", { method: "POST", body: "{}" }),
  ];
  expect(await status("/livez")).toBe(200);
  await start(0, 1);
  expect(await Promise.all([...refused, ...others])).toEqual([
    ...refused.map(() => expect.stringContaining(anonymous)),
    "+OK",
    "CLIENT_ERROR unauthenticated",
    403,
  ]);
});

it("sends them away if that takes too long", async () => {
  const { startLastAlone, ask, line } = await threeMembers();
  await startLastAlone();
  const range = ask("kv/range", { key, serializable: true });
  expect(await Promise.all([range, line(redisLogin), line("stats\r\n")])).toEqual([
    expect.stringContaining('"code":14'),
    expect.stringMatching(/^-LOADING /),
    undefined,
  ]);
});

it("serves its old state after a restart, and nothing that needs a user by now", async () => {
  const { hideSecret, add, start, stop, startLastAlone, ask, watch } = await threeMembers();
  await start(0, 1, 2);
  await stop(2);
  await hideSecret();
  await startLastAlone();
  const refused = [watch(), add()];
  expect(await ask("kv/range", { key, serializable: true })).toContain('"revision":"1"');
  await start(0, 1);
  expect(await Promise.all(refused)).toEqual([
    expect.stringContaining("user name is empty"),
    expect.stringContaining(anonymous),
  ]);
});

it("ends a watch from its start when authentication is enabled afterwards", async () => {
  const { hideSecret, ready, start, startLastAlone, stop, watch } = await threeMembers();
  await start(0, 1, 2);
  await stop(2);
  await startLastAlone();
  const heard = watch();
  await Promise.all([start(0, 1), ready()]);
  await hideSecret();
  expect(await heard).toContain("user name is empty");
});
