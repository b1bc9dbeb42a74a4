// Per-connection state is bounded, however many commands build it.

import { expect, it } from "vitest";
import { FrontEndWorld, type RawClient, talk } from "../support/front-end-world.ts";

function send(client: RawClient, name: string, words: readonly string[]): RawClient {
  const lines = [name, ...words].map((word) => `$${word.length}\r\n${word}\r\n`);
  return client.send(`*${lines.length}\r\n${lines.join("")}`);
}

function namesOf(prefix: string, count: number, lengthBytes: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`.padEnd(lengthBytes, "x"));
}

it("refuses to watch too much, and then does not execute the transaction", async () => {
  await using world = await FrontEndWorld.open();
  const client = world.connect();
  const watch = (prefix: string) => send(client, "WATCH", namesOf(prefix, 2_500, 10_000)).line();
  expect([await watch("a"), await watch("a"), await watch("b")]).toEqual([
    "+OK",
    "+OK",
    "-ERR too many watched keys",
  ]);
  await talk(client, [["MULTI;INCR n;EXEC", "+OK;+QUEUED;*-1;"]]);
  expect(await watch("b")).toBe("+OK");
  await talk(client, [["MULTI;INCR n;EXEC", "+OK;+QUEUED;*1;:1;"]]);
});

it("does not execute it either after the only WATCH was refused", async () => {
  await using world = await FrontEndWorld.open();
  const client = send(world.connect(), "WATCH", namesOf("k", 150_000, 8));
  await talk(client, [["MULTI;INCR n;EXEC", "-ERR too many watched keys;+OK;+QUEUED;*-1;"]]);
});

it("describes a bounded number of commands", async () => {
  await using world = await FrontEndWorld.open();
  const client = send(world.connect(), "COMMAND", ["INFO", ...new Array(4_097).fill("get")]);
  expect(await client.line()).toBe("-ERR more than 4096 commands");
});

it("leaves out reports of a transaction that have become too long, but no effect", async () => {
  await using world = await FrontEndWorld.open();
  const [client, count] = [world.connect(), 3_000];
  const name = "x".repeat(4_096);
  for (const setting of ["SETNAME", "SETINFO LIB-NAME", "SETINFO LIB-VER"]) {
    await talk(client, [[`CLIENT ${setting} ${name}`, "+OK;"]]);
  }
  const queued = `+OK;${"+QUEUED;".repeat(count + 1)}*${count + 1};`;
  await talk(client, [[`MULTI;${"CLIENT INFO;".repeat(count)}CLIENT SETNAME y;EXEC`, queued]]);
  let line = await client.line();
  for (let left = count - 1; left > 0 && line.startsWith("$"); left--) {
    await client.line();
    line = await client.line();
  }
  expect(line).toMatch(/^-ERR too much work for one transaction/);
  while (line.startsWith("-")) {
    line = await client.line();
  }
  await talk(client, [["CLIENT GETNAME", "$1;y;"]]);
});
