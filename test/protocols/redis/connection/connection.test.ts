// A connection from the socket to the data and back: what is sent is compared byte by byte.

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { BufferedTotal } from "../../../../src/net/listener/index.ts";
import { ErrorReply } from "../../../../src/protocols/redis/resp/reply.ts";
import { type Dialog, FrontEndWorld, type RawClient, talk } from "../support/front-end-world.ts";

let world: FrontEndWorld;

beforeAll(async () => {
  world = await FrontEndWorld.open();
});

afterAll(async () => {
  await world[Symbol.asyncDispose]();
});

function dialog(lines: Dialog, client: RawClient = world.connect()): Promise<RawClient> {
  return talk(client, lines);
}

test("requests are answered in their order, and a pipeline is executed in one go", async () => {
  const client = world.connect();
  const set = "*3;$3;SET;$1;a;$2;10;";
  const pipeline = `${set.repeat(50)}*2;$3;get;$1;a;*2;$4;INCR;$1;a;`.replaceAll(";", "\r\n");
  world.data.batches.length = 0;
  const expected = `${"+OK\r\n".repeat(50)}$2\r\n10\r\n:11\r\n`;
  expect(await client.send(pipeline).reads(expected)).toBe(expected);
  expect(world.data.batches).toEqual([52]);
  // Answers that come at once do not overtake others, and a request may come in pieces.
  await dialog(
    [
      [
        "SET b 1;PING;GET b;FOO x;ECHO done",
        "+OK;+PONG;$1;1;-ERR unknown command 'FOO', with args beginning with: 'x' ;$4;done;",
      ],
    ],
    client,
  );
  const large = "x".repeat(300_000);
  const parts = [`*3\r\n$3\r\nSET\r\n$1\r\nl\r\n$${large.length}\r\n`, large, "\r\n*2\r\n$3\r\nG"];
  for (const part of [...parts, "ET\r\n$1\r\nl\r\n"]) {
    client.send(part);
    await new Promise(setImmediate);
  }
  const both = `+OK\r\n$${large.length}\r\n${large}\r\n`;
  expect((await client.reads(both)) === both).toBe(true);
});

test("errors of the protocol are Redis' own, and end the connection", async () => {
  const cases = [
    ["*2;$3;GET;$x;", "invalid bulk length"],
    ["*2;+3;GET;", "expected '$', got '+'"],
    ["*x;", "invalid multibulk length"],
    ["*3000000000;", "invalid multibulk length"],
    ["*1;$600000000;", "invalid bulk length"],
    ['PING "a;', "unbalanced quotes in request"],
    ["x".repeat(70_000), "too big inline request"],
    [`*1;$${"1".repeat(70_000)}`, "too big bulk count string"],
  ] as const;
  for (const [sent, reason] of cases) {
    const expected = `-ERR Protocol error: ${reason}\r\n<closed>`;
    const client = world.connect().send(sent.replaceAll(";", "\r\n"));
    expect(await client.reads(expected), reason).toBe(expected);
  }
  const late = "+OK\r\n:0\r\n-ERR Protocol error: invalid multibulk length\r\n<closed>";
  const client = world.connect().send("SET before 1\r\nPUBLISH news 1\r\n*x\r\nSET before 2\r\n");
  expect(await client.reads(late), "what came before is executed").toBe(late);
  // Browsers that were led here get no answer.
  const page = world.connect().send("POST / HTTP/1.1\r\nHost: x\r\n\r\nSET a evil\r\n");
  expect(await page.reads("<closed>")).toBe("<closed>");
});

test("what a client does not read, or cannot finish, takes bounded memory", async () => {
  const { batches } = world.data;
  const value = "v".repeat(100_000);
  const client = world.connect();
  client.send(`*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n$100000\r\n${value}\r\n`);
  expect(await client.reads("+OK\r\n")).toBe("+OK\r\n");
  client.socket.pause();
  batches.length = 0;
  client.send("GET large\r\n".repeat(300));
  while (batches.length === 0) {
    await new Promise(setImmediate);
  }
  for (let turn = 0; turn < 100; turn++) {
    await new Promise(setImmediate);
  }
  // The rest waits until these answers are read.
  expect(batches).toEqual([256]);
  client.socket.resume();
  const all = `$100000\r\n${value}\r\n`.repeat(300);
  expect((await client.reads(all)) === all).toBe(true);
  expect(batches).toEqual([256, 44]);
  const many = `*350001\r\n$4\r\nMGET\r\n${"$1\r\nx\r\n".repeat(350_000)}PING\r\n`;
  const refusal = "-ERR request is too large\r\n+PONG\r\n";
  expect(await client.send(many).reads(refusal)).toBe(refusal);
});

test("connections have a name, a database, a version of the protocol and a mode of reply", async () => {
  const client = await dialog([
    ["CLIENT SETNAME me;CLIENT GETNAME", "+OK;$2;me;"],
    ["SELECT 1;SET a 1;SELECT 0;EXISTS x", "+OK;+OK;+OK;:0;"],
    [
      "SELECT 16;SELECT x",
      "-ERR DB index is out of range;-ERR value is not an integer or out of range;",
    ],
    ["CLIENT REPLY SKIP;UNSUBSCRIBE a;PING", "*3;$11;unsubscribe;$1;a;:0;+PONG;"],
    ["CLIENT REPLY SKIP;PING;ECHO a;CLIENT REPLY OFF;PING;CLIENT REPLY ON", "$1;a;+OK;"],
    [
      "AUTH default any;AUTH me any",
      "+OK;-WRONGPASS invalid username-password pair or user is disabled.;",
    ],
    ["HELLO 4", "-NOPROTO unsupported protocol version;"],
    ["GET nothing;CONFIG GET hz", "$-1;*2;$2;hz;$2;10;"],
  ]);
  const hello = "CLIENT REPLY OFF;HELLO 3 SETNAME you;CLIENT REPLY ON;CLIENT GETNAME";
  await dialog(
    [
      [hello, "+OK;$3;you;"],
      ["GET nothing;CONFIG GET hz", "_;%1;$2;hz;$2;10;"],
      ["RESET;GET nothing;CLIENT GETNAME;QUIT;PING", "+RESET;$-1;$-1;+OK;<closed>"],
    ],
    client,
  );
});

test("transactions are executed atomically, unless something has changed", async () => {
  const client = await dialog([
    [
      "SET t 1;WATCH t;MULTI;INCR t;GET t;SELECT 2;GET t;PING",
      `+OK;+OK;+OK;${"+QUEUED;".repeat(5)}`,
    ],
    ["EXEC;GET t;SELECT 0", "*5;:2;$1;2;+OK;$-1;+PONG;$-1;+OK;"],
    ["WATCH t;SET t 7;MULTI;SET t 8;EXEC;GET t", "+OK;+OK;+OK;+QUEUED;*-1;$1;7;"],
    [
      "MULTI;SET t;EXEC",
      "+OK;-ERR wrong number of arguments for 'set' command;-EXECABORT Transaction discarded because of previous errors.;",
    ],
    ...[
      ["XGROUP SETID t g", "-ERR wrong number of arguments for 'xgroup|setid' command"],
      ["OBJECT x t", "-ERR unknown subcommand 'x'. Try OBJECT HELP."],
      ["CLIENT SETNAME", "-ERR wrong number of arguments for 'client|setname' command"],
    ].map(([line, refusal]): [string, string] => [
      `MULTI;SET t 9;${line};EXEC;GET t`,
      `+OK;+QUEUED;${refusal};-EXECABORT Transaction discarded because of previous errors.;$1;7;`,
    ]),
    [
      "MULTI;MULTI;WATCH t;DISCARD;DISCARD",
      "+OK;-ERR MULTI calls can not be nested;-ERR WATCH inside MULTI is not allowed;+OK;-ERR DISCARD without MULTI;",
    ],
  ]);
  client.socket.destroy();
});

test("a transaction may subscribe to more channels than a function takes arguments", async () => {
  const count = 200_000;
  const client = world.connect();
  client.send(`MULTI\r\n*${count + 1}\r\n$9\r\nSUBSCRIBE\r\n${"$1\r\na\r\n".repeat(count)}`);
  const subscribed = "*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n".repeat(count);
  const expected = `+OK\r\n+QUEUED\r\n*${count}\r\n${subscribed}`;
  expect((await client.send("EXEC\r\n").reads(expected)) === expected).toBe(true);
  // A later test counts the subscribers, perhaps before this connection is seen to be closed.
  await dialog([["UNSUBSCRIBE a", "*3;$11;unsubscribe;$1;a;:0;"]], client);
  client.socket.destroy();
});

test("a transaction that fails leaves the connection in its database", async () => {
  const { data } = world;
  const transact = data.transactions.exec.bind(data.transactions);
  data.transactions.exec = () => Promise.reject(new ErrorReply("ERR refused"));
  onTestFinished(() => {
    data.transactions.exec = transact;
  });
  await dialog([
    ["SET here 1;MULTI;SELECT 3;SET a 1;EXEC", "+OK;+OK;+QUEUED;+QUEUED;-ERR refused;"],
    ["GET here", "$1;1;"],
  ]);
});

test("messages reach subscribers of channels, patterns and changed keys", async () => {
  const first = await dialog([
    ["SUBSCRIBE a b", "*3;$9;subscribe;$1;a;:1;*3;$9;subscribe;$1;b;:2;"],
    ["PSUBSCRIBE ?", "*3;$10;psubscribe;$1;?;:3;"],
    ["PING", "*2;$4;pong;$0;;"],
    [
      "GET x",
      "-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are " +
        "allowed in this context;",
    ],
    [
      "CLIENT ID;CLIENT x",
      "-ERR Can't execute 'client|id': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET " +
        "are allowed in this context;-ERR unknown subcommand 'x'. Try CLIENT HELP.;",
    ],
  ]);
  const second = await dialog([
    ["CLIENT REPLY OFF;HELLO 3;CLIENT REPLY ON", "+OK;"],
    ["SSUBSCRIBE a;PSUBSCRIBE __key*", ">3;$10;ssubscribe;$1;a;:1;>3;$10;psubscribe;$6;__key*;:1;"],
    ["SPUBLISH a 1", ":1;>3;$8;smessage;$1;a;$1;1;"],
    ["PUBLISH a 2;PUBSUB NUMSUB a;PUBSUB NUMPAT", ":2;*2;$1;a;:1;:2;"],
    // Until notify-keyspace-events is set, whoever asks by name hears all events.
    ["SET k 1", "+OK;>4;$8;pmessage;$6;__key*;$16;__keyspace@0__:k;$3;set;"],
  ]);
  const event = ">4;$8;pmessage;$6;__key*;$18;__keyevent@0__:set;$1;k;".replaceAll(";", "\r\n");
  expect(await second.reads(event)).toBe(event);
  await dialog([["CONFIG SET notify-keyspace-events Kl;SET k 2", "+OK;+OK;"]], second);
  const messages = "*3;$7;message;$1;a;$1;2;*4;$8;pmessage;$1;?;$1;a;$1;2;".replaceAll(";", "\r\n");
  expect(await first.reads(messages)).toBe(messages);
  await dialog(
    [
      [
        "UNSUBSCRIBE a b;PUNSUBSCRIBE;PING",
        "*3;$11;unsubscribe;$1;a;:2;*3;$11;unsubscribe;$1;b;:1;*3;$12;punsubscribe;$1;?;:0;+PONG;",
      ],
    ],
    first,
  );
});

test("a client that has said QUIT is gone, also while it keeps its side open", async () => {
  const client = world.connect();
  client.socket.allowHalfOpen = true;
  await talk(client, [["SUBSCRIBE quitting;QUIT", "*3;$9;subscribe;$8;quitting;:1;+OK;"]]);
  await talk(world.connect(), [["PUBSUB NUMSUB quitting", "*2;$8;quitting;:0;"]]);
  client.socket.destroy();
});

test("what was sent is done and answered when the client has closed its side", async () => {
  const client = world.connect();
  const count = 1_000;
  client.send(`${"INCR closing\r\n".repeat(count)}PING\r\n`);
  client.socket.end();
  const answers = Array.from({ length: count }, (_, at) => `:${at + 1}\r\n`).join("");
  const expected = `${answers}+PONG\r\n<closed>`;
  expect(await client.reads(expected)).toBe(expected);
  // Nobody is there to wait.
  const waiting = world.connect().send("BLPOP closing-list 0\r\n");
  waiting.socket.end();
  expect(await waiting.reads("<closed>")).toBe("<closed>");
  await dialog([["RPUSH closing-list 1;LLEN closing-list", ":1;:1;"]]);
});

test("a pause of writes stops transactions that write, messages and PFCOUNT", async () => {
  const [publishing, writing, reading] = [world.connect(), world.connect(), world.connect()];
  const counting = world.connect();
  await talk(writing, [["MULTI;SET pause 1", "+OK;+QUEUED;"]]);
  await talk(reading, [["MULTI;GET pause", "+OK;+QUEUED;"]]);
  const other = await dialog([["CLIENT PAUSE 100000 WRITE", "+OK;"]]);
  writing.send("EXEC\r\n");
  publishing.send("PUBLISH pause text\r\n");
  counting.send("PFCOUNT pause-count\r\n");
  for (let line = ""; line !== "blocked_clients:3"; line = await other.line()) {
    if (line === "") {
      other.send("INFO clients\r\n");
    }
  }
  await talk(reading, [["EXEC", "*1;$-1;"]]);
  await dialog([["CLIENT UNPAUSE", "+OK;"]]);
  expect([await writing.line(), await writing.line()]).toEqual(["*1", "+OK"]);
  expect([await publishing.line(), await counting.line()]).toEqual([":0", ":0"]);
});

test("a client that leaves during a pause takes nothing afterwards", async () => {
  const other = await dialog([["RPUSH paused 1;CLIENT PAUSE 100000 WRITE", ":1;+OK;"]]);
  const leaving = world.connect().send("CLIENT ID\r\n");
  const id = (await leaving.line()).slice(1);
  const untilListed = async (wanted: RegExp): Promise<void> => {
    for (let text = "unknown"; !wanted.test(text); text = await other.line()) {
      other.send(`CLIENT LIST ID ${id}\r\n`);
      await other.line();
    }
  };
  leaving.send("LPOP paused\r\n");
  await untilListed(/cmd=lpop/);
  leaving.socket.destroy();
  await untilListed(/^$/);
  const lines = [
    ["CLIENT UNPAUSE", "+OK;"],
    ["SET paused-before 1;LLEN paused", "+OK;:1;"],
  ] as const;
  await dialog(lines, other);
});

test("what a client sent before it went is done, though nobody reads the answers", async () => {
  const client = await dialog([["PING", "+PONG;"]]);
  client.send(`${"INCR going\r\n".repeat(3_000)}SET gone 1\r\n`);
  client.socket.destroy();
  const other = world.connect();
  await expect.poll(() => other.send("EXISTS gone\r\n").line()).toBe(":1");
  await dialog([["GET going", "$4;3000;"]]);
});

test("what a client that is gone had sent counts as held no more", async () => {
  const buffered = new BufferedTotal(100_000);
  await using own = await FrontEndWorld.open(buffered);
  const client = own.connect();
  const id = (await client.send("CLIENT ID\r\n").line()).slice(1);
  client.send(`BLPOP nothing 0\r\n*2\r\n$3\r\nGET\r\n$300000\r\n${"x".repeat(200_000)}`);
  await expect.poll(() => buffered.isFull).toBe(true);
  client.socket.resetAndDestroy();
  const other = own.connect();
  await expect.poll(() => other.send(`CLIENT LIST ID ${id}\r\n`).line()).toBe("$0");
  expect(buffered.isFull).toBe(false);
});

test("others are served between slow reads, and what a client leaves of them is dropped", async () => {
  const { data } = world;
  const count = 5_000;
  const client = world.connect();
  const other = await dialog([["PING", "+PONG;"]]);
  const id = (await client.send("CLIENT ID\r\n").line()).slice(1);
  data.hasSlowReads = true;
  onTestFinished(() => {
    data.hasSlowReads = false;
  });
  data.batches.length = 0;
  client.send("STRLEN nothing\r\n".repeat(count));
  expect(await client.line()).toBe(":0");
  expect(await other.send("PING\r\n").line()).toBe("+PONG");
  client.socket.resetAndDestroy();
  await expect.poll(() => other.send(`CLIENT LIST ID ${id}\r\n`).line()).toBe("$0");
  expect(data.batches.length).toBeLessThan(count);
});

test("what scripts call is counted, also where others ran between them", async () => {
  const { data } = world;
  const client = await dialog([["CONFIG RESETSTAT", "+OK;"]]);
  data.hasSlowReads = true;
  onTestFinished(() => {
    data.hasSlowReads = false;
  });
  const script = "EVAL_RO \"return redis.call('HLEN', KEYS[1])\" 1 nothing\r\n";
  expect(await client.send(script.repeat(3)).reads(":0\r\n".repeat(3))).toBe(":0\r\n".repeat(3));
  client.send("INFO commandstats\r\n");
  let line = await client.line();
  while (!line.startsWith("cmdstat_hlen:")) {
    line = await client.line();
  }
  expect(line).toContain("calls=3,");
});

test("others are served between commands that take many elements each", async () => {
  const { data } = world;
  const client = world.connect();
  const sizesOf = async (line: string, count: number): Promise<readonly number[]> => {
    data.batches.length = 0;
    const expected = "*-1\r\n".repeat(count);
    expect(await client.send(`${line}\r\n`.repeat(count)).reads(expected)).toBe(expected);
    return [...data.batches];
  };
  expect(await sizesOf("LPOP none 1", 200)).toEqual([200]);
  expect(Math.max(...(await sizesOf("LPOP none 1000", 200)))).toBeLessThan(10);
});

test("HELLO takes no longer for each option that came before", async () => {
  const count = 150_000;
  const request = `*${2 + 2 * count};$5;HELLO;$1;2;${"$7;SETNAME;$1;a;".repeat(count)}`;
  const client = world.connect().send(request.replaceAll(";", "\r\n"));
  expect(await client.line()).toBe("*14");
});

test("an EXEC that is refused ends its transaction", async () => {
  const reason = "wrong number of arguments for 'exec' command";
  await talk(world.connect(), [
    ["MULTI;SET refused 1", "+OK;+QUEUED;"],
    ["EXEC now", `-EXECABORT Transaction discarded because of: ${reason};`],
    ["GET refused", "$-1;"],
  ]);
});

test("patterns that would fill the memory are refused", async () => {
  const long = "a".repeat(4_097);
  const refused = "-ERR pattern is longer than 4096 bytes;";
  await talk(world.connect(), [
    [`PSUBSCRIBE a* ${long};PING`, `${refused}+PONG;`],
    [`PUBSUB CHANNELS ${long};PUBSUB SHARDCHANNELS ${long}`, refused.repeat(2)],
    [`CONFIG GET ${long};COMMAND LIST FILTERBY PATTERN ${long}`, refused.repeat(2)],
    [`CONFIG GET${" *a".repeat(1_001)}`, "-ERR more than 1000 patterns;"],
    [`CONFIG GET ${long.slice(1)}`, "*0;"],
  ]);
});

test("names of commands are matched in any case", async () => {
  await dialog([["COMMAND LIST FILTERBY PATTERN GETB*", "*1;$6;getbit;"]]);
});

test("a pause that is longer than a timer can be does not end at once", async () => {
  const [pausing, writing] = [world.connect(), world.connect()];
  await talk(pausing, [["CLIENT PAUSE 9999999999 WRITE", "+OK;"]]);
  writing.send("SET long-pause 1\r\n");
  await talk(pausing, [["DEBUG SLEEP 0.02;GET long-pause;CLIENT UNPAUSE", "+OK;$-1;+OK;"]]);
  expect(await writing.line()).toBe("+OK");
});
