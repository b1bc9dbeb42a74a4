// Quorate users in Memcached: both login methods, and the permissions of roles.

import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { QuorateError } from "../../../src/base/index.ts";
import { Logins } from "../../../src/admission/auth/logins.ts";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { RawClient, talk } from "../redis/support/front-end-world.ts";
import { run } from "../../support/programs.ts";
import { askInBinary, packet } from "./compare/binary-requests.ts";

let node: EmbeddedNode;
let port = 0;
let token = "";
/** Was served before authentication was enabled. */
let early: RawClient;

async function call(path: string, body: object): Promise<Response> {
  const options = { method: "POST", headers: { authorization: token }, body: JSON.stringify(body) };
  const reply = await fetch(new URL(`/v3/auth/${path}`, node.clientUrl), options);
  expect(reply.status, path).toBe(200);
  return reply;
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");

beforeAll(async () => {
  node = await startNode({ memory: true });
  port = Number(new URL(node.clientUrl).port);
  await call("user/add", { name: "root", password: "rootpass" });
  await call("user/grant", { user: "root", role: "root" });
  await call("user/add", { name: "app", password: "apppass" });
  await call("role/add", { name: "app" });
  const [key, rangeEnd] = ["memcached/app:", "memcached/app;"].map(base64);
  const perm = { permType: "READWRITE", key, range_end: rangeEnd };
  await call("role/grant", { name: "app", perm });
  await call("user/grant", { user: "app", role: "app" });
  early = await talk(new RawClient(port), [["get a", "END;"]]);
  await call("enable", {});
  const login = await call("authenticate", { name: "root", password: "rootpass" });
  ({ token } = (await login.json()) as { readonly token: string });
});

afterAll(async () => {
  await node.close();
});

test("the text protocol logs in with its first set", async () => {
  const stranger = "CLIENT_ERROR unauthenticated";
  const denied = "CLIENT_ERROR permission denied";
  await talk(new RawClient(port), [
    ["get app:a", `${stranger};`],
    ["set x 0 0 9;app wrong", "CLIENT_ERROR authentication failure;"],
    ["set x 0 0 3;app", "CLIENT_ERROR bad authentication token format;"],
    ...["99999999", "1.5", "0x1", "1e0", "-1"].map(
      (size) => [`set x 0 0 ${size};mn;mn`, `${stranger};`.repeat(3)] as const,
    ),
  ]);
  await talk(new RawClient(port), [
    ["set x 0 0 11;app apppass;set app:a 0 0 1;1", "STORED;STORED;"],
    ["get app:a", "VALUE app:a 0 1;1;END;"],
    ["get app:a other", `${denied};`],
    [`get${" app:b".repeat(1_500)} other${" app:a".repeat(1_500)}`, `${denied};`],
    ["set other 0 0 1;1", `${denied};`],
    [`set other 0 0 1048576;${"x".repeat(1_048_576)}`, `${denied};`],
    ["flush_all", `${denied};`],
    ["mg other v q;ms other 1 q;1;md other q;ma other q;me other", `${denied};`.repeat(5)],
    ["lru_crawler metadump all;stats cachedump 1 0;stats detail dump", `${denied};`.repeat(3)],
    ["incr app:a 1", "2;"],
  ]);
  await talk(new RawClient(port), [
    ["set x 0 0 13;root rootpass;flush_all;stats detail dump", "STORED;OK;END;"],
  ]);
});

test("the binary protocol logs in by SASL", async () => {
  const program = fileURLToPath(new URL("clients/memjs.js", import.meta.url));
  const output = await run(process.execPath, program, String(port), "app", "apppass");
  expect(JSON.parse(output)).toMatchObject({ greeting: "hello", visits: 15 });
  // A get without a login.
  const request = Buffer.alloc(25, "a");
  request.fill(0, 0, 24);
  request[0] = 0x80;
  request[3] = 1;
  request[11] = 1;
  const answer = await new RawClient(port).send(request).reads(`${" ".repeat(37)}<closed>`);
  expect(answer.slice(24)).toBe("Auth failure.<closed>");
});

function sasl(value: string, key = "PLAIN"): string {
  return packet(0x80, 0x21, { key, value });
}

test("the binary protocol refuses wrong logins, and what a user may not do", async () => {
  const client = new RawClient(port);
  const refused = [sasl("\0app\0wrong"), sasl("app apppass"), sasl("\0app\0apppass", "CRAM-MD5")];
  for (const request of refused) {
    expect(await askInBinary(client, request)).toBe("0x20 Auth failure.");
  }
  expect(await askInBinary(client, sasl("\0app\0apppass"))).toBe("0x0 Authenticated");
  const denied = [
    packet(0x80, 0x09, { key: "other" }),
    packet(0x80, 0x11, { extras: "\0".repeat(8), key: "other", value: "1" }),
    packet(0x80, 0x10, { key: "detail dump" }),
  ];
  for (const request of denied) {
    expect(await askInBinary(client, request)).toBe("0x20 Auth failure.");
  }
  expect(await askInBinary(client, packet(0x80, 0x00, { key: "app:none" }))).toBe("0x1 Not found");
});

test("a connection ends when its login is void, and no value is taken for a login", async () => {
  await call("user/add", { name: "old", password: "oldpass" });
  const text = await talk(new RawClient(port), [["set x 0 0 11;old oldpass", "STORED;"]]);
  const binary = new RawClient(port);
  expect(await askInBinary(binary, sasl("\0old\0oldpass"))).toBe("0x0 Authenticated");
  await call("user/changepw", { name: "old", password: "newpass" });
  for (const client of [early, text]) {
    client.send("set note 0 0 11\r\nsecret text\r\n");
    expect(await client.line()).toBe("CLIENT_ERROR unauthenticated");
  }
  expect(await askInBinary(binary, packet(0x80, 0x00, { key: "a" }))).toMatch(/^0x20 Auth fail/);
  for (const client of [early, text, binary]) {
    expect(await client.reads("<closed>")).toBe("<closed>");
  }
});

test("a failed login by SASL ends the one before it", async () => {
  const client = new RawClient(port);
  expect(await askInBinary(client, sasl("\0root\0rootpass"))).toBe("0x0 Authenticated");
  expect(await askInBinary(client, sasl("root"))).toBe("0x20 Auth failure.");
  expect(await askInBinary(client, packet(0x80, 0x00, { key: "a" }))).toBe("0x20 Auth failure.");
});

test.each([
  ["noLeader", "no leader"],
  ["tooManyRequests", "too many requests"],
] as const)("a login that fails with %s does not blame the password", async (code, text) => {
  const logIn = vi.spyOn(Logins.prototype, "logIn").mockRejectedValue(new QuorateError(code));
  onTestFinished(() => logIn.mockRestore());
  await talk(new RawClient(port), [["set x 0 0 13;root rootpass", `SERVER_ERROR ${text};`]]);
  const answer = await askInBinary(new RawClient(port), sasl("\0root\0rootpass"));
  expect(answer).toBe(`0x86 SERVER_ERROR ${text}`);
});
