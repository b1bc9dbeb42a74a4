// The plain lines by which load balancers check a Redis server, on the port of all protocols.

import { afterAll, beforeAll, expect, it } from "vitest";
import { startTestNode } from "../../../../src/testing/index.ts";
import { portOf } from "../../../admission/secured-cluster.ts";
import { RawClient, talk } from "../support/front-end-world.ts";

let member: Awaited<ReturnType<typeof startTestNode>>;

beforeAll(async () => {
  member = await startTestNode();
});
afterAll(() => member[Symbol.asyncDispose]());

function connect(): RawClient {
  return new RawClient(portOf(member));
}

it("answers HAProxy's check", async () => {
  const client = await talk(connect(), [["PING", "+PONG;"]]);
  client.send("info replication\r\nQUIT\r\n");
  await client.line();
  expect([await client.line(), await client.line()]).toEqual(["# Replication", "role:master"]);
});

it.each([
  ["ping\n", /^\+PONG/],
  ["AUTH secret\r\n", /^-ERR AUTH <password> called without any password/],
  ["info replication\r\n", /^\$\d+/],
  ["ROLE\r\n", /^\*3/],
  ["QUIT\r\n", /^\+OK/],
  ["incr missing 1\r\n", /^NOT_FOUND/],
  ["add k 0 0 1\r\nv\r\n", /^STORED/],
  ["replace missing 0 0 1\r\nv\r\n", /^NOT_STORED/],
  ["prepend missing 0 0 1\r\nv\r\n", /^NOT_STORED/],
  ["quit\r\n", /^$/],
  ["POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n", /^HTTP/],
  ["PING / HTTP/1.1\r\nHost: localhost\r\n\r\nSET a b\r\n", /^HTTP/],
])("gives %j to its protocol, however it is split", async (text, answer) => {
  expect(await connect().send(text).line()).toMatch(answer);
  const client = connect();
  client.socket.setNoDelay();
  for (const character of text) {
    await new Promise((resolve) => client.socket.write(character, () => setTimeout(resolve, 1)));
  }
  expect(await client.line()).toMatch(text.startsWith("add") ? /^NOT_STORED/ : answer);
});

it("does not take the request of a browser for a check, however long its address is", async () => {
  const request = `INFO /${"a".repeat(10_000)} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
  expect(await connect().send(request).line()).toMatch(/^HTTP/);
});
