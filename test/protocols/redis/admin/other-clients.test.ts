// Which connections CLIENT LIST and CLIENT KILL choose.

import { expect, it, vi } from "vitest";
import { FrontEndWorld, talk } from "../support/front-end-world.ts";
import { Resp3Client } from "../support/resp3-client.ts";

it("lists subscribers apart from other clients", async () => {
  await using world = await FrontEndWorld.open();
  await talk(world.connect(), [["SUBSCRIBE a", "*3;$9;subscribe;$1;a;:1;"]]);
  const client = await Resp3Client.connect(world.port);
  const flagsOf = async (type: string) =>
    String(await client.send(`CLIENT LIST TYPE ${type}`)).match(/flags=\w+/g);
  expect(await flagsOf("pubsub")).toEqual(["flags=P"]);
  expect(await flagsOf("normal")).toEqual(["flags=N"]);
  expect(await flagsOf("replica")).toBe(null);
});

it("closes the connections that are old enough, but not that of who asks", async () => {
  await using world = await FrontEndWorld.open();
  const old = await talk(world.connect(), [["PING", "+PONG;"]]);
  const asking = await talk(world.connect(), [
    ["CLIENT KILL MAXAGE 0", "-ERR maxage should be greater than 0;"],
    ["CLIENT KILL MAXAGE 1000", ":0;"],
  ]);
  const now = performance.now.bind(performance);
  using clock = vi.spyOn(performance, "now");
  clock.mockImplementation(() => now() + 1_000_000);
  const young = await talk(world.connect(), [["PING", "+PONG;"]]);
  await talk(asking, [["CLIENT KILL MAXAGE 1000;PING", ":1;+PONG;"]]);
  expect(await old.reads("<closed>")).toBe("<closed>");
  await talk(young, [["PING", "+PONG;"]]);
});

it("answers a client that closes its own connection, and executes nothing behind it", async () => {
  await using world = await FrontEndWorld.open();
  await talk(world.connect(), [
    ["CLIENT KILL TYPE normal SKIPME yes", ":0;"],
    ["CLIENT KILL TYPE normal SKIPME no;SET behind 1", ":1;<closed>"],
  ]);
  await talk(world.connect(), [
    ["MULTI;CLIENT KILL SKIPME no;EXISTS behind;EXEC", "+OK;+QUEUED;+QUEUED;*2;:1;:0;<closed>"],
  ]);
});
