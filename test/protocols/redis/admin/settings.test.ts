// Which values CONFIG SET takes, and how CONFIG GET shows them.

import { afterAll, beforeAll, expect, it } from "vitest";
import { FrontEndWorld } from "../support/front-end-world.ts";
import { Resp3Client } from "../support/resp3-client.ts";

let world: FrontEndWorld;
let client: Resp3Client;

beforeAll(async () => {
  world = await FrontEndWorld.open();
  client = await Resp3Client.connect(world.port);
});

afterAll(async () => {
  client.close();
  await world[Symbol.asyncDispose]();
});

it.each([
  ["hash-max-listpack-value", "2kb", "2048"],
  ["zset-max-ziplist-value", "2K", "2000"],
  ["hll-sparse-max-bytes", "3kb", "3072"],
  ["maxmemory-clients", "10%", "10%"],
  ["maxmemory-clients", "1gb", "1073741824"],
  ["save", "900 1 300 10", "900 1 300 10"],
  ["port", "0", "0"],
])("sets %s to %s", async (name, given, shown) => {
  expect(await client.send(["CONFIG", "SET", name, given])).toBe("OK");
  expect(await client.send(["CONFIG", "GET", name])).toEqual([name, shown]);
});

it.each([
  ["databases", "3", "can't set immutable config"],
  ["requirepass", "a", "passwords are those of Quorate's users: quoratectl user add"],
  ["port", "1", "Unable to listen on this port: see the flag --listen-redis-urls"],
  ["active-expire-effort", "11", "argument must be between 1 and 10 inclusive"],
  ["repl-backlog-size", "1x", "argument must be a memory value"],
  ["maxmemory-clients", "101%", "percentage argument must be less or equal to 100"],
  ["notify-keyspace-events", "Q", "Invalid event class character. Use 'Ag$lshzxeKEtmdn'."],
  ["save", "900", "Invalid save parameters"],
  ["hz", "30", "duplicate parameter"],
])("refuses %s %s, and sets no other", async (name, given, reason) => {
  expect(await client.send(["CONFIG", "SET", "hz", "20", name, given])).toBe(
    `ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`,
  );
  expect(await client.send("CONFIG GET hz")).toEqual(["hz", "10"]);
});
