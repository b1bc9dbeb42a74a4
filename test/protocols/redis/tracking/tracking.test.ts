// CLIENT TRACKING as a client sees it, message by message.

import { afterAll, beforeAll, expect, test } from "vitest";
import { type Dialog, FrontEndWorld, talk } from "../support/front-end-world.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

let world: FrontEndWorld;

beforeAll(async () => {
  world = await FrontEndWorld.open();
});

afterAll(async () => {
  await world[Symbol.asyncDispose]();
});

/** A client, and all that it gets, pushes in brackets. */
async function listener(...options: readonly string[]) {
  const got: string[] = [];
  const tell = (value: Value): string => JSON.stringify(value)?.replaceAll('"', "");
  const client = await Resp3Client.connect(world.port, (push) => got.push(`<${tell(push)}>`));
  const send = async (...commands: readonly string[]): Promise<string> => {
    got.length = 0;
    for (const command of commands) {
      // At once, since a push may follow in the same piece.
      await new Promise<void>((resolve) => {
        client.ask(command, (reply) => {
          got.push(tell(reply));
          resolve();
        });
      });
    }
    await client.send("PING");
    return got.join(" ");
  };
  await send(["CLIENT TRACKING ON", ...options].join(" "));
  return { client, send };
}

test("a client gets one invalidation for a key it has read, after replies that are older", async () => {
  const { client, send } = await listener();
  const other = await Resp3Client.connect(world.port);
  expect(await send("SET a 1", "GET a", "SET a 2", "SET a 3")).toBe(
    "OK 1 OK <[invalidate,[a]]> OK",
  );
  await send("MGET a b");
  await other.send("MSET a 4 b 4 c 4");
  expect(await send("ECHO x")).toBe("x");
  expect(await send("MULTI", "GET a", "SET a 5", "EXEC")).toBe(
    "OK QUEUED QUEUED [4,OK] <[invalidate,[a]]>",
  );
  // A script counts when it reads.
  await send("EVAL return(redis.call('SET',KEYS[1],1)) 1 a");
  expect(await send("SET a 6")).toBe("OK");
  await send("EVAL return(redis.call('GET',KEYS[1])) 1 a");
  expect(await send("SET a 7", "GET a")).toBe("OK <[invalidate,[a]]> 7");
  await other.send("FLUSHALL");
  expect(await send("CLIENT TRACKING OFF", "GET a", "SET a 8")).toBe("OK null OK");
  client.close();
  other.close();
});

test("prefixes, choices and own changes", async () => {
  const other = await Resp3Client.connect(world.port);
  const prefixed = await listener("BCAST PREFIX user: PREFIX item: NOLOOP");
  expect(await prefixed.send("SET user:1 a", "SET other 1")).toBe("OK OK");
  await other.send("MSET user:1 b user:2 b other 2");
  prefixed.client.close();
  const chosen = await listener("OPTIN");
  expect(await chosen.send("GET user:1", "SET user:1 c")).toBe("b OK");
  expect(await chosen.send("CLIENT CACHING YES", "GET user:1", "SET user:1 d")).toBe(
    "OK c OK <[invalidate,[user:1]]>",
  );
  expect(await chosen.send("CLIENT CACHING YES", "PING", "GET user:1", "SET user:1 e")).toBe(
    "OK PONG d OK",
  );
  chosen.client.close();
  const refused = await listener("OPTOUT NOLOOP");
  expect(await refused.send("CLIENT CACHING NO", "GET user:1", "GET user:2")).toBe("OK e b");
  await other.send("MSET user:1 f user:2 f");
  expect(await refused.send("CLIENT TRACKINGINFO")).toBe(
    "[flags,[on,optout,noloop],redirect,0,prefixes,[]]",
  );
  refused.client.close();
  other.close();
});

test("another connection may listen, and wrong options are refused", async () => {
  const subscriber = world.connect();
  const id = (await subscriber.send("CLIENT ID\r\n").line()).slice(1);
  const subscribed = "*3;$9;subscribe;$20;__redis__:invalidate;:1;";
  await talk(subscriber, [["SUBSCRIBE __redis__:invalidate", subscribed]]);
  const before =
    "before disabling tracking for this client, and then re-enabling it with a different";
  const client = await talk(world.connect(), [
    ["CLIENT GETREDIR", ":-1;"],
    [
      "CLIENT TRACKING ON REDIRECT 99999",
      "-ERR The client ID you want redirect to does not exist;",
    ],
    ["CLIENT TRACKING ON PREFIX a", "-ERR PREFIX option requires BCAST mode to be enabled;"],
    ["CLIENT TRACKING ON FOO", "-ERR syntax error;"],
    [
      "CLIENT TRACKING ON BCAST PREFIX ab PREFIX a",
      "-ERR Prefix 'ab' overlaps with another provided prefix 'a'. " +
        "Prefixes for a single client must not overlap.;",
    ],
    [`CLIENT TRACKING ON REDIRECT ${id}`, "+OK;"],
    ["CLIENT GETREDIR", `:${id};`],
    ["CLIENT TRACKING ON BCAST", `-ERR You can't switch BCAST mode on/off ${before} mode.;`],
    ["SET r 1;GET r;SET r 2", "+OK;$1;1;+OK;"],
  ] satisfies Dialog);
  const message = "*3;$7;message;$20;__redis__:invalidate;*1;$1;r;".replaceAll(";", "\r\n");
  expect(await subscriber.reads(message)).toBe(message);
  subscriber.socket.destroy();
  client.socket.destroy();
});

test("a reader is notified when its redirect target is gone", async () => {
  const other = await Resp3Client.connect(world.port);
  const id = Number(await other.send("CLIENT ID"));
  const { client, send } = await listener(`REDIRECT ${id}`);
  await send("SET gone 1", "GET gone");
  await other.send("QUIT");
  expect(await send("SET gone 2", "CLIENT TRACKINGINFO")).toBe(
    `OK <[tracking-redir-broken,${id}]> [flags,[on,broken_redirect],redirect,${id},prefixes,[]]`,
  );
  client.close();
  other.close();
});

test("what is remembered is bounded, and what is evicted is invalidated", async () => {
  const { client, send } = await listener();
  await send("MGET a b c d");
  expect(await send("CONFIG SET tracking-table-max-keys 2")).toBe(
    "<[invalidate,[a]]> <[invalidate,[b]]> OK",
  );
  expect(await send("GET e")).toBe("null <[invalidate,[c]]>");
  const information = String(await client.send("INFO stats"));
  expect(information).toContain("tracking_total_keys:2\r\n");
  await send("CONFIG SET tracking-table-max-keys 1000000");
  client.close();
});

const manyKeys = Array.from({ length: 12_000 }, (_, at) => `k${at}`);

test("all keys of a client are invalidated when too many change during its command", async () => {
  const { client, send } = await listener();
  await send(`MGET ${manyKeys.join(" ")}`);
  const told = await send(`MSET ${manyKeys.join(" 1 ")} 1`);
  expect(told.slice(told.indexOf("OK"))).toContain("<[invalidate,null]>");
  expect(await send("GET k11999", "SET k11999 2")).toBe("1 OK <[invalidate,[k11999]]>");
  client.close();
});

test("all keys of a client that leaves are forgotten, and those of others stay", async () => {
  await using own = await FrontEndWorld.open();
  const staying = await Resp3Client.connect(own.port);
  const leaving = await Resp3Client.connect(own.port);
  await Promise.all([staying, leaving].map((client) => client.send("CLIENT TRACKING ON")));
  await staying.send("GET k1");
  await leaving.send(["MGET", ...manyKeys]);
  const counts = async () => String(await staying.send("INFO stats")).match(/(?<=_total_\w+:)\d+/g);
  expect(await counts()).toEqual(["12000", "12001", "0"]);
  leaving.close();
  await expect.poll(counts).toEqual(["1", "1", "0"]);
});
