// Which web pages a member serves, by the headers that browsers send.

import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { connect } from "node:http2";
import { afterAll, beforeAll, expect, it } from "vitest";
import { silentLogger } from "../../src/base/index.ts";
import {
  configOf,
  type MemberServer,
  parseUrls,
  startNode,
  startServer,
} from "../../src/server/index.ts";
import { startTestCluster } from "../../src/testing/index.ts";
import { freePorts } from "../support/ports.ts";

type Headers = Readonly<Record<string, string>>;

const browser = { "user-agent": "Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/140.0" };
const foreign = { ...browser, origin: "https://other.example" };
const range = { path: "/v3/kv/range", body: '{"key":"YQ=="}' };
const upgrade = {
  connection: "Upgrade",
  upgrade: "websocket",
  "sec-websocket-version": "13",
  "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==",
};

async function ask(url: string, headers: Headers, body?: string): Promise<IncomingMessage> {
  const call = request(url, { method: body === undefined ? "GET" : "POST", headers, agent: false });
  call.end(body);
  const [answer] = await Promise.race([once(call, "response"), once(call, "upgrade")]);
  call.socket?.destroy();
  return answer as IncomingMessage;
}

async function post(base: string, headers: Headers): Promise<number | undefined> {
  const plain = { ...headers, "content-type": "text/plain" };
  return (await ask(base + range.path, plain, range.body)).statusCode;
}

async function postOverHttp2(base: string, { host, ...headers }: Headers): Promise<unknown> {
  const session = connect(base);
  const head = { ":method": "POST", ":path": range.path, ":authority": host ?? new URL(base).host };
  const [answer] = await once(session.request({ ...head, ...headers }).end(range.body), "response");
  session.destroy();
  return (answer as Headers)[":status"];
}

let member: MemberServer;
let base = "";
let monitoring = "";
beforeAll(async () => {
  [base = "", monitoring = ""] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const advertiseClientUrls = "http://db.example:2379";
  const config = configOf({ memory: true, clientUrls: base, advertiseClientUrls });
  member = await startServer({ ...config, listenMetricsUrls: parseUrls(monitoring) }, silentLogger);
});
afterAll(() => member.stop());

function pageAt(host: string, scheme = "http"): Headers {
  return { ...browser, host, origin: `${scheme}://${host}` };
}

it.each<[string, Headers, boolean]>([
  ["a program", {}, true],
  ["a program, by any name", { host: "any.example" }, true],
  ["its own page, by an address", pageAt("10.0.0.7:2379"), true],
  ["its own page, as localhost", pageAt("localhost:2379"), true],
  ["its own page, by the advertised name", pageAt("db.example:2379"), true],
  [
    "its own page, behind a proxy that ends TLS and changes the host",
    { ...browser, origin: "https://console.example", "sec-fetch-site": "same-origin" },
    true,
  ],
  [
    "its own page, behind a proxy that says so",
    { ...pageAt("console.example", "https"), "x-forwarded-proto": "https" },
    true,
  ],
  ["a foreign page", foreign, false],
  ["a page of another port", { ...pageAt("localhost:3000"), host: "localhost:2379" }, false],
  ["a page without an origin", { ...browser, origin: "null" }, false],
  ["a rebound name", pageAt("rebound.example:2379"), false],
  ["a rebound name, from a page with TLS", pageAt("rebound.example:2379", "https"), false],
  [
    "a rebound name that claims a proxy",
    { ...pageAt("rebound.example:2379"), "x-forwarded-proto": "https" },
    false,
  ],
  ["a rebound name that only reads", { ...browser, host: "rebound.example:2379" }, false],
])("%s", async (_, headers, isServed) => {
  const statuses = [
    await post(base, headers),
    await postOverHttp2(base, headers),
    (await ask(`${base}/metrics`, headers)).statusCode,
    (await ask(`${monitoring}/metrics`, headers)).statusCode,
    (await ask(`${base}/v3/watch`, { ...headers, ...upgrade })).statusCode,
  ];
  expect(statuses).toEqual(isServed ? [200, 200, 200, 200, 101] : [403, 403, 403, 403, 403]);
});

it("shows no browser the member list on the peer port", async () => {
  const url = `${member.peerUrls[0]}/members`;
  expect([(await ask(url, {})).statusCode, (await ask(url, browser)).statusCode]).toEqual([
    200, 403,
  ]);
});

it("is the same for embedded nodes and test clusters", async () => {
  await using node = await startNode({ memory: true });
  await using cluster = await startTestCluster(1);
  expect(await post(node.clientUrl, foreign)).toBe(403);
  expect(await post((await cluster.leader()).clientUrl, foreign)).toBe(403);
});

it.each([foreign.origin, "*"])("lets a page in with the origin %s on the list", async (origin) => {
  await using node = await startNode({ memory: true, corsOrigins: [origin] });
  const { statusCode, headers } = await ask(node.clientUrl + range.path, foreign, range.body);
  expect([statusCode, headers["access-control-allow-origin"]]).toEqual([200, origin]);
});
