// Quorate's users as those of Memcached clients: both ways to log in, and what roles open to them.

import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type EmbeddedNode, startNode } from "../../src/server/start-node.ts";
import { RawClient, talk } from "../redis/door-world.ts";
import { run } from "../support/programs.ts";

let node: EmbeddedNode;
let port = 0;

async function call(path: string, body: object): Promise<void> {
  const options = { method: "POST", body: JSON.stringify(body) };
  const reply = await fetch(new URL(`/v3/auth/${path}`, node.clientUrl), options);
  expect(reply.status, path).toBe(200);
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
  await call("enable", {});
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
    ["set x 0 0 99999999", `${stranger};`],
  ]);
  await talk(new RawClient(port), [
    ["set x 0 0 11;app apppass;set app:a 0 0 1;1", "STORED;STORED;"],
    ["get app:a", "VALUE app:a 0 1;1;END;"],
    ["get app:a other", `${denied};`],
    [`get${" app:b".repeat(1_500)} other${" app:a".repeat(1_500)}`, `${denied};`],
    ["set other 0 0 1;1", `${denied};`],
    [`set other 0 0 1048576;${"x".repeat(1_048_576)}`, `${denied};`],
    ["flush_all", `${denied};`],
    ["incr app:a 1", "2;"],
  ]);
  await talk(new RawClient(port), [["set x 0 0 13;root rootpass;flush_all", "STORED;OK;"]]);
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
