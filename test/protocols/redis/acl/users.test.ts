// Quorate users in Redis: logins, and the permissions of roles.

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type EmbeddedNode, startNode } from "../../../../src/server/start-node.ts";
import { RawClient, talk } from "../support/front-end-world.ts";
import { Resp3Client } from "../support/resp3-client.ts";

let node: EmbeddedNode;
let token = "";

async function call(path: string, body: object): Promise<{ readonly token?: string }> {
  const headers = { authorization: token };
  const options = { method: "POST", headers, body: JSON.stringify(body) };
  const reply = await fetch(new URL(`/v3/auth/${path}`, node.clientUrl), options);
  expect(reply.status, path).toBe(200);
  return (await reply.json()) as { readonly token?: string };
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** Reading and writing all keys of etcd's kind that begin so. */
function permission(prefix: string, end: string): object {
  return { permType: "READWRITE", key: base64(prefix), range_end: base64(end) };
}

function connect(): RawClient {
  // On the shared port the first request is an array.
  return new RawClient(Number(new URL(node.clientUrl).port)).send("*1\r\n$4\r\nQUIX\r\n");
}

const greeting = "-ERR unknown command 'QUIX', with args beginning with: ;";

beforeAll(async () => {
  node = await startNode({ memory: true });
  for (const [name, password] of [
    ["root", "rootpass"],
    ["default", "defaultpass"],
    ["app", "apppass"],
  ]) {
    await call("user/add", { name, password });
  }
  await call("user/grant", { user: "root", role: "root" });
  await call("role/add", { name: "app" });
  const perm = permission("redis/0/app:", "redis/0/app;");
  await call("role/grant", { name: "app", perm });
  await call("role/grant", {
    name: "app",
    perm: permission("redis-channel/app", "redis-channel/apq"),
  });
  await call("user/grant", { user: "app", role: "app" });
  await call("enable", {});
  token = (await call("authenticate", { name: "root", password: "rootpass" })).token ?? "";
});

afterAll(async () => {
  await node.close();
});

test("anonymous clients may log in and nothing else", async () => {
  const denied = "-NOAUTH Authentication required.;";
  const wrong = "-WRONGPASS invalid username-password pair or user is disabled.;";
  const client = await talk(connect(), [
    ["GET app:a;MULTI;SUBSCRIBE app", `${greeting}${denied}${denied}${denied}`],
    ["AUTH wrong;AUTH nobody x;AUTH app wrong", wrong.repeat(3)],
    ["AUTH defaultpass;ACL WHOAMI", "+OK;$7;default;"],
    ["AUTH app apppass;ACL WHOAMI;RESET;PING", `+OK;$3;app;+RESET;${denied}`],
  ]);
  const failed = (await (await loggedIn("root")).send("ACL LOG")) as string[][];
  expect(failed.map((entry) => entry[9])).toEqual(["app", "nobody", "default"]);
  const large = "-ERR Protocol error: unauthenticated multibulk length\r\n<closed>";
  expect(await client.send("*11\r\n").reads(large)).toBe(large);
});

async function loggedIn(user: string): Promise<Resp3Client> {
  const client = await Resp3Client.connect(Number(new URL(node.clientUrl).port));
  onTestFinished(() => client.close());
  expect(await client.send(`AUTH ${user} ${user}pass`)).toBe("OK");
  await client.send("HELLO 3");
  return client;
}

test.each([
  ["GET app:dry", ""],
  ["MGET app:dry other", "access the 'other' key"],
  ["MSET app:dry other other 1", "access the 'other' key"],
  ["WATCH app:dry other", "access the 'other' key"],
  ["MEMORY USAGE other", "access the 'other' key"],
  ["OBJECT IDLETIME other", "access the 'other' key"],
  ["EVAL return 1 app:dry", ""],
  ["EVAL return 0", "run the 'eval' command"],
  ["SCRIPT LOAD return", ""],
  ["KEYS app:*", "run the 'keys' command"],
  ["MOVE app:dry 1", "run the 'move' command"],
  ["PUBLISH app other", ""],
  ["PUBLISH other app", "access the 'other' channel"],
  ["SUBSCRIBE app other", "access the 'other' channel"],
  ["PSUBSCRIBE app* a*", "access the 'a*' channel"],
  ["CLIENT ID", ""],
  ["CLIENT LIST", "run the 'client|list' command"],
  ["MONITOR", "run the 'monitor' command"],
  ["ACL DRYRUN app PING", "run the 'acl|dryrun' command"],
])("ACL DRYRUN foretells whether %s is denied", async (line, lack) => {
  const [app, root] = [await loggedIn("app"), await loggedIn("root")];
  expect(await root.send(`ACL DRYRUN root ${line}`)).toBe("OK");
  const foretold = lack === "" ? "OK" : `User app has no permissions to ${lack}`;
  expect(await root.send(`ACL DRYRUN app ${line}`)).toBe(foretold);
  expect(String(await app.send(line)).startsWith("NOPERM")).toBe(lack !== "");
  expect(await root.send("EXISTS app:dry")).toBe(0);
});

test("ACL DRYRUN is about the selected database, and names what does not exist", async () => {
  const root = await loggedIn("root");
  await root.send("SELECT 1");
  expect(await root.send("ACL DRYRUN app GET app:dry")).toContain("the 'app:dry' key");
  expect(await root.send("ACL DRYRUN nobody PING")).toBe("ERR User 'nobody' not found");
  expect(await root.send("ACL DRYRUN app NEVER")).toBe("ERR Command 'NEVER' not found");
  expect(await root.send("ACL DRYRUN app GET")).toMatch(/^ERR wrong number .* 'get' command/);
  expect(await root.send("ACL DRYRUN app CLIENT NEVER")).toMatch(/^ERR unknown subcommand/);
});

test("a key goes to another database only with permission for it there", async () => {
  const [app, root] = [await loggedIn("app"), await loggedIn("root")];
  await app.send("SET app:moved 1");
  for (const line of ["MOVE app:moved 1", "COPY app:moved app:b DB 0 REPLACE DB 1"]) {
    expect(await app.send(line), line).toMatch(/^NOPERM/);
  }
  expect(await app.send("MOVE app:moved 99")).toMatch(/^ERR DB index/);
  expect(await app.send("COPY app:moved app:copy DB 1 DB 0")).toBe(1);
  expect(await root.send("MOVE app:moved 2")).toBe(1);
});

test("MEMORY USAGE needs permission for its key", async () => {
  const app = await loggedIn("app");
  expect(await app.send("MEMORY USAGE app:none")).toBe(null);
  expect(await app.send("MEMORY USAGE other")).toMatch(/^NOPERM/);
});

test("ACL LOG shows what was denied, and no password", async () => {
  const [app, root] = [await loggedIn("app"), await loggedIn("root")];
  await root.send("ACL LOG RESET");
  for (const line of [
    "HELLO 3 SETNAME auth AUTH nobody hunter2",
    "GET secret",
    "MSET app:a 1 other 2",
    "GET secret",
    "SUBSCRIBE app1 news",
    "PUBLISH sports 1",
    "FLUSHALL",
    "MONITOR",
    "EVAL redis.call('get','secret') 1 app:a",
    "MULTI",
    "SET other 1",
    "EXEC",
    "GET app:a wrong",
  ]) {
    await app.send(line);
  }
  const entries = (await root.send("ACL LOG 20")) as string[][];
  const told = entries.map((entry) => [1, 3, 5, 7, 9].map((at) => entry[at]).join(" "));
  expect(told.toReversed()).toEqual([
    "1 auth toplevel AUTH nobody",
    "1 key toplevel other app",
    "2 key toplevel secret app",
    "1 channel toplevel news app",
    "1 channel toplevel sports app",
    "1 command toplevel flushall app",
    "1 command toplevel monitor app",
    "1 command lua eval app",
    "1 command multi exec app",
  ]);
  expect(JSON.stringify(entries)).not.toContain("hunter2");
  await Promise.all(Array.from({ length: 200 }, (_, at) => app.send(`GET ${at}`)));
  expect(await root.send("ACL LOG")).toHaveLength(10);
  expect(await root.send("ACL LOG 1000")).toHaveLength(128);
  expect(await app.send("ACL LOG")).toMatch(/^NOPERM/);
});

test("ACL LIST shows what the roles of each user grant", async () => {
  const grants = [
    { ...permission("redis/0/a*b c", ""), permType: "READ" },
    { ...permission("redis/0/log:", "redis/0/log;"), permType: "WRITE" },
    // No pattern tells these.
    permission("redis/0/a", "redis/0/c"),
    permission("redis/1/x", "redis/1/y"),
    permission("config/", "config0"),
  ];
  for (const [name, granted] of [
    ["narrow", grants],
    ["wide", [permission("redis", "redit")]],
  ] as const) {
    await call("role/add", { name });
    for (const perm of granted) {
      await call("role/grant", { name, perm });
    }
    await call("user/add", { name, password: name });
    await call("user/grant", { user: name, role: name });
  }
  expect(await (await loggedIn("root")).send("ACL LIST")).toEqual([
    "user app on ~app:* resetchannels &app* +@all -@admin",
    "user default on resetchannels +@all -@admin",
    "user narrow on %R~a\\*b?c %W~log:* resetchannels +@all -@admin",
    "user root on ~* &* +@all",
    "user wide on ~* &* +@all -@admin",
  ]);
});

test("a script has the permissions of its caller", async () => {
  const [app, root] = [await loggedIn("app"), await loggedIn("root")];
  await root.send("SET secret 1");
  const run = (script: string, name = "EVAL") => app.send([name, script, "1", "app:n"]);
  expect(await run("redis.call('set', 'app:unnamed', 5) return redis.call('incr', KEYS[1])")).toBe(
    1,
  );
  expect(await run("return redis.call('get', 'app:unnamed')", "EVAL_RO")).toBe("5");
  expect(await run("return redis.call('publish', 'app1', 'x')")).toBe(0);
  const noKey = /^ERR ACL failure in script: No permissions to access a key/;
  for (const name of ["EVAL", "EVAL_RO"]) {
    for (const words of ["'get', 'secret'", "'keys', '*'", "'sort_ro', KEYS[1], 'by', '*'"]) {
      expect(await run(`return redis.call(${words})`, name), words).toMatch(noKey);
    }
    expect(await run("redis.call('select', 1) redis.call('get', KEYS[1])", name)).toMatch(noKey);
  }
  for (const words of [
    "'del', 'secret'",
    "'flushall'",
    "'move', KEYS[1], 1",
    "'rename', KEYS[1], 'b'",
  ]) {
    expect(await run(`return redis.call(${words})`), words).toMatch(noKey);
  }
  expect(await run("return redis.call('publish', 'other', 'x')")).toMatch(/access a channel/);
  const asks = "{redis.acl_check_cmd('set', 'secret', 1), redis.acl_check_cmd('get', KEYS[1])}";
  expect(await run(`return ${asks}`)).toEqual([null, 1]);
  expect(await app.send(["EVAL", "return 1", "1", "secret"])).toMatch(/^NOPERM/);
  expect(await app.send(["EVAL", "return 1", "0"])).toMatch(/^NOPERM/);
  expect(await root.send("GET secret")).toBe("1");
});

test("users load scripts and call functions, but remove or replace none", async () => {
  const [app, root] = [await loggedIn("app"), await loggedIn("root")];
  const sha1 = String(await app.send(["SCRIPT", "LOAD", "return 7"]));
  expect(await app.send(`SCRIPT EXISTS ${sha1}`)).toEqual([1]);
  expect(await app.send(`EVALSHA ${sha1} 1 app:a`)).toBe(7);
  const body = "function(_, args) return redis.call('exists', args[1]) end";
  const load = ["FUNCTION", "LOAD", `#!lua name=l\nredis.register_function('f', ${body})`];
  expect(await app.send(load)).toMatch(/^NOPERM/);
  expect(await app.send("SCRIPT FLUSH")).toMatch(/^NOPERM/);
  await root.send(load);
  expect(await app.send("FCALL f 1 app:a app:none")).toBe(0);
  expect(await app.send("FCALL f 1 app:a secret")).toMatch(/ACL failure/);
});

test("roles say which keys and channels a user has, and root alone sees other clients", async () => {
  const user = await talk(connect(), [
    ["AUTH app apppass;SET app:a 1;GET app:a", `${greeting}+OK;+OK;$1;1;`],
    ["SUBSCRIBE app1", "*3;$9;subscribe;$4;app1;:1;"],
  ]);
  const refusals = ["SET other 1", "SELECT 1;GET app:a", "PSUBSCRIBE ap*", "PUBLISH other 1"];
  const other = await talk(connect(), [["AUTH app apppass", `${greeting}+OK;`]]);
  for (const command of [...refusals, "CONFIG SET hz 5", "CLIENT LIST", "MONITOR", "KEYS *"]) {
    const answer = command.startsWith("SELECT") ? "+OK\r\n-NOPERM " : "-NOPERM ";
    expect(await other.send(`${command.replace(";", "\r\n")}\r\n`).reads(answer), command).toBe(
      answer,
    );
    await other.line();
  }
  const discarded = "-EXECABORT Transaction discarded because of: NOPERM ";
  const transaction = "SELECT 0\r\nMULTI\r\nSET app:b 1\r\nSET other 1\r\nEXEC\r\n";
  const replies = `+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n${discarded}`;
  expect(await other.send(transaction).reads(replies)).toBe(replies);
  const publishing =
    "MULTI\r\nSET app:refused 1\r\nPUBLISH other 1\r\nEXEC\r\nEXISTS app:refused\r\n";
  await other.line();
  expect(await other.send(publishing).reads(replies.slice(5))).toBe(replies.slice(5));
  await other.line();
  expect(await other.line()).toBe(":0");
  // Among others in a pipeline it is refused alone.
  const refused = "MULTI\r\nINCR app:m\r\nINCR other\r\nEXEC\r\n";
  other.send(`INCR app:m\r\n${refused}PUBLISH other 1\r\n${refused.replace("other", "app:m")}`);
  const lines = [];
  while (lines.length < 12) {
    lines.push((await other.line()).split(" ")[0]);
  }
  expect(lines.join(" ")).toBe(
    ":1 +OK +QUEUED +QUEUED -EXECABORT -NOPERM +OK +QUEUED +QUEUED *2 :2 :3",
  );
  // Who loses the right to a channel is disconnected at once.
  await call("role/revoke", {
    role: "app",
    key: base64("redis-channel/app"),
    range_end: base64("redis-channel/apq"),
  });
  await talk(connect(), [["AUTH root rootpass;PUBLISH app1 secret", `${greeting}+OK;:0;`]]);
  expect(await user.reads("<closed>")).toBe("<closed>");
});

test("a broadcast of changes names to each user the keys that it may read", async () => {
  const heard: string[] = [];
  const clients: Resp3Client[] = [];
  for (const name of ["root", "app", "default"]) {
    const port = Number(new URL(node.clientUrl).port);
    const client = await Resp3Client.connect(port, (push) =>
      heard.push(`${name} ${String(push[1])}`),
    );
    onTestFinished(() => client.close());
    await client.send(`HELLO 3 AUTH ${name} ${name}pass`);
    expect(await client.send("CLIENT TRACKING ON BCAST")).toBe("OK");
    clients.push(client);
  }
  await (await loggedIn("root")).send("MSET app:told 1 secret 1");
  await Promise.all(clients.map((client) => client.send("GET app:told")));
  expect(heard.toSorted()).toEqual(["app app:told", "root app:told,secret"]);
});

test("a byte order mark is part of a name or password", async () => {
  token = (await call("authenticate", { name: "root", password: "rootpass" })).token ?? "";
  await call("user/add", { name: "\ufeffapp", password: "\ufeffpass" });
  const [name, password] = ["app", "pass"].map((word) => `"\\xef\\xbb\\xbf${word}"`);
  await talk(connect(), [
    [`AUTH ${name} ${password}`, `${greeting}+OK;`],
    [`AUTH ${name} apppass`, "-WRONGPASS invalid username-password pair or user is disabled.;"],
  ]);
});
