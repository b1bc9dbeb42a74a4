// Large values and long transactions: what a member takes, and what they may cost it.

import { expect, onTestFinished, test } from "vitest";
import { type Clock, silentLogger, utf8 } from "../../../../src/base/index.ts";
import { connect } from "../../../../src/client/transport/index.ts";
import { BufferedTotal } from "../../../../src/net/listener/index.ts";
import { realClock } from "../../../../src/node/index.ts";
import { RequestParser } from "../../../../src/protocols/redis/resp/request-parser.ts";
import { startServer } from "../../../../src/server/member-server.ts";
import { configOf } from "../../../../src/server/node-options.ts";
import { FrontEndWorld, RawClient, talk } from "../support/front-end-world.ts";

const mebibyte = 1024 * 1024;

const request = (...words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;

/** However slow the machine is, no client counts as stalled and loses its reservation. */
const patientClock: Clock = { ...realClock, after: () => ({ cancel: () => undefined }) };

async function open(buffered: BufferedTotal, clock?: Clock): Promise<FrontEndWorld> {
  const world = await FrontEndWorld.open(buffered, {}, undefined, clock);
  onTestFinished(() => world[Symbol.asyncDispose]());
  return world;
}

async function startMember(): Promise<{ readonly url: string; readonly client: RawClient }> {
  const server = await startServer(configOf({ memory: true }), silentLogger);
  const url = server.clientUrls[0] ?? "";
  const client = new RawClient(Number(new URL(url).port));
  onTestFinished(async () => {
    client.socket.destroy();
    await server.stop();
  });
  return { url, client };
}

const tooLarge = "-ERR request is too large: see --max-request-bytes of the server";

test("a value may have 60 MiB, where one of etcd's clients may have 1.5", async () => {
  const { url, client } = await startMember();
  const value = "v".repeat(60 * mebibyte);
  expect(await client.send(request("SET", "k", value)).line()).toBe("+OK");
  expect(await client.send(request("APPEND", "k", value + "v".repeat(65_536))).line()).toBe(
    tooLarge,
  );
  expect(await client.send(request("STRLEN", "k")).line()).toBe(`:${value.length}`);
  await using etcdClient = connect({ endpoints: [url] });
  const put = etcdClient.put({ key: utf8("k"), value: new Uint8Array(1.5 * mebibyte) });
  await expect(put).rejects.toThrow(/request is too large/);
});

test("a long transaction is done as a whole, or refused as a whole", async () => {
  const { client } = await startMember();
  const execute = async (count: number): Promise<string> => {
    const sets = Array.from({ length: count }, (_, at) =>
      request("SET", `${at}`, "v".repeat(10_000)),
    );
    client.send(request("MULTI") + sets.join("") + request("EXEC"));
    await client.reads(`+OK\r\n${"+QUEUED\r\n".repeat(count)}`);
    return client.line();
  };
  expect(await execute(6_400)).toBe(tooLarge);
  expect(await client.send(request("DBSIZE")).line()).toBe(":0");
  expect(await execute(6_200)).toBe("*6200");
  const done = "+OK\r\n".repeat(6_200);
  expect((await client.reads(done)) === done).toBe(true);
}, 60_000);

test("more large requests than the memory holds are queued, and none is refused", async () => {
  const world = await open(new BufferedTotal(48 * mebibyte), patientClock);
  const value = "v".repeat(6 * mebibyte);
  const single = request("STRLEN", value);
  const transaction = request("MULTI") + request("STRLEN", value.slice(0, 100_000)).repeat(60);
  const queued = `+OK\r\n${"+QUEUED\r\n".repeat(60)}*60\r\n${":0\r\n".repeat(60)}`;
  const dialogs = Array.from({ length: 20 }, async (_, at) => {
    const [sent, expected] =
      at % 2 === 0 ? [single, ":0\r\n"] : [transaction + request("EXEC"), queued];
    const client = world.connect().send(sent + sent);
    expect(await client.reads(expected + expected)).toBe(expected + expected);
  });
  await Promise.all(dialogs);
});

test("so do values below a mebibyte, however many clients begin one", async () => {
  const world = await open(new BufferedTotal(48 * mebibyte), patientClock);
  const sent = request("STRLEN", "v".repeat(900_000));
  const clients = Array.from({ length: 100 }, () => world.connect());
  // Its answer shows that the length behind it was read.
  const begin = (client: RawClient) => client.send(request("PING") + sent.slice(0, 100)).line();
  expect(new Set(await Promise.all(clients.map(begin)))).toEqual(new Set(["+PONG"]));
  const replies = clients.map((client) => client.send(sent.slice(100)).line());
  expect(new Set(await Promise.all(replies))).toEqual(new Set([":0"]));
});

test.for([
  [
    "a transaction",
    request("MULTI") + request("STRLEN", "v".repeat(900_000)) + request("EXEC"),
    "+OK\r\n+QUEUED\r\n*1\r\n:0\r\n",
  ],
  ["shorter values", request("EXISTS", ...Array<string>(8).fill("v".repeat(120_000))), ":0\r\n"],
] as const)("and as many bytes in %s", async ([, sent, expected]) => {
  const buffered = new BufferedTotal(64 * mebibyte);
  const world = await open(buffered, patientClock);
  const clients = Array.from({ length: 100 }, () => world.connect());
  // All arrive at the same pace, as over a network.
  for (let at = 0; at < sent.length; at += 50_000) {
    clients.forEach((client) => client.send(sent.slice(at, at + 50_000)));
    await talk(world.connect(), [["PING", "+PONG;"]]);
  }
  const replies = await Promise.all(clients.map((client) => client.reads(expected)));
  expect(new Set(replies)).toEqual(new Set([expected]));
});

test("a client that has not logged in gets no reservation", () => {
  const awaitedLength = (isTrusted: boolean): number | undefined => {
    const parser = Object.assign(new RequestParser(), {
      isTrusted,
      arrivalCapacityBytes: 128 * 1024,
    });
    const sent = request("AUTH", ...Array<string>(9).fill("v".repeat(16_000)));
    parser.feed(Buffer.from(sent.slice(0, -100)));
    parser.next();
    return parser.awaitedLength;
  };
  expect([awaitedLength(true), awaitedLength(false)]).toEqual([16_000, undefined]);
});

test("INFO counts all bytes of a long value", async () => {
  const { client } = await startMember();
  const sent = request("SET", "k", "v".repeat(1_000_000));
  expect(await client.send(sent).line()).toBe("+OK");
  const info = request("INFO", "stats");
  let line = await client.send(info).line();
  while (!line.startsWith("total_net_input_bytes:")) {
    line = await client.line();
  }
  expect(line).toBe(`total_net_input_bytes:${sent.length + info.length}`);
});

test("a request of many such values is queued among the large ones", async () => {
  const world = await open(new BufferedTotal(64 * mebibyte));
  const sent = request("EXISTS", ...Array<string>(12).fill("v".repeat(400_000)));
  const replies = Array.from({ length: 30 }, () => world.connect().send(sent).line());
  expect(new Set(await Promise.all(replies))).toEqual(new Set([":0"]));
});

test("a request that is queued is executed though its client has closed its side", async () => {
  const buffered = new BufferedTotal();
  const world = await open(buffered);
  const first = world.connect().send(`*2\r\n$6\r\nSTRLEN\r\n$${32 * mebibyte}\r\n`);
  await expect.poll(() => buffered.freeBytes).toBeLessThan(225 * mebibyte);
  const keys = Array.from({ length: 5_300 }, () => "k");
  // The end of the connection is read while these are executed.
  const before = (request("SET", "a", "1") + request("CLIENT", "SETNAME", "a")).repeat(100);
  const second = world.connect().send(before + request("EXISTS", ...keys));
  second.socket.end();
  // On a very busy machine the first one may have had its time before this is seen.
  await expect.poll(() => buffered.freeBytes < 223.5 * mebibyte || second.socket.closed).toBe(true);
  await talk(world.connect(), [["PING", "+PONG;"]]);
  first.socket.resetAndDestroy();
  const replies = `${"+OK\r\n".repeat(200)}:0\r\n<closed>`;
  expect(await second.reads(replies)).toBe(replies);
});

test("open transactions count against the memory of all clients", async () => {
  const buffered = new BufferedTotal(mebibyte);
  const world = await open(buffered);
  const set = request("SET", "k", "v".repeat(10_000));
  const begin = async (count: number): Promise<{ client: RawClient; replies: Set<string> }> => {
    const client = await talk(world.connect(), [["MULTI", "+OK;"]]);
    const replies = new Set<string>();
    for (let sent = 0; sent < count; sent++) {
      replies.add(await client.send(set).line());
    }
    return { client, replies };
  };
  const first = await begin(70);
  const second = await begin(70);
  expect(first.replies).toEqual(new Set(["+QUEUED"]));
  expect(second.replies).toContain("-ERR no memory for a large transaction now");
  expect(await second.client.send("EXEC\r\n").line()).toMatch(/^-EXECABORT/);
  expect(await first.client.send("EXEC\r\n").line()).toBe("*70");
  await expect.poll(() => buffered.freeBytes).toBe(mebibyte);
});

test("commands without arguments do not make a transaction grow for ever", async () => {
  const client = (await open(new BufferedTotal())).connect();
  const count = 340_000;
  client.send(`MULTI\r\n${request("PING").repeat(count)}EXEC\r\nQUIT\r\n`);
  const replies = await client.reads(`${"+QUEUED\r\n".repeat(count + 100)}<closed>`);
  expect(new Set(replies.split("\r\n"))).toContain("-ERR transaction is too large");
});
