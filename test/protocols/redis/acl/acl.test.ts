// Users of ACL SETUSER in a cluster with authentication on. Which rule permits which command is
// compared with Redis in compare/compare-acl.system.test.ts.

import { afterAll, beforeAll, expect, it } from "vitest";
import { connectTo, portOf, SecuredCluster } from "../../../admission/secured-cluster.ts";
import { RawClient, talk } from "../support/front-end-world.ts";
import { Resp3Client, type Value } from "../support/resp3-client.ts";

let secured: SecuredCluster;
let root: Resp3Client;
let userCount = 0;

beforeAll(async () => {
  secured = await SecuredCluster.start();
  root = await Resp3Client.connect(portOf(secured.leader));
  await root.send("HELLO 3 AUTH root rootpass");
});

afterAll(() => secured.cluster.close());

async function setUser(name: string, rules: string): Promise<void> {
  expect(await root.send(`ACL SETUSER ${name} ${rules}`)).toBe("OK");
}

/** Returns when the follower has applied all changes. */
async function catchUp(): Promise<void> {
  await connectTo(secured.follower, "root");
}

/** A new user, logged in at the follower. */
async function userWith(rules: string): Promise<[client: Resp3Client, name: string]> {
  const name = `user${++userCount}`;
  await setUser(name, `on >${name}pass ${rules}`);
  return [await connectTo(secured.follower, name), name];
}

function sendAll(client: Resp3Client, lines: string): Promise<Value[]> {
  return Promise.all(lines.split(";").map((line) => client.send(line)));
}

const noKey = "NOPERM No permissions to access a key";
const noChannel = "NOPERM No permissions to access a channel";
const noCommand = (name: string): unknown => expect.stringContaining(`run the '${name}' command`);

it("refuses by command, key and channel, and executes the rest of a pipeline", async () => {
  const [client, name] = await userWith("~a:*:x %W~log &news.* +@all -@dangerous +sort");
  const dialog = [
    ["SET a:1:x 1", "OK"],
    ["SET a:1:y 1", noKey],
    ["FLUSHALL", `NOPERM User ${name} has no permissions to run the 'flushall' command`],
    ["INCR a:1:x", 2],
    ["RPUSH log 1", 1],
    ["LPOP log", noKey],
    ["WATCH other", noKey],
    ["SORT a:2:x GET other*", noKey],
    ["PUBLISH news.1 x", 0],
    ["PUBLISH other x", noChannel],
    ["PSUBSCRIBE *", noChannel],
    [`ACL SETUSER ${name} +@all`, noCommand("acl|setuser")],
    ["SCRIPT DEBUG YES", expect.stringContaining("no debugger")],
    ["ACL WHOAMI", name],
  ] as const;
  const replies = await Promise.all(dialog.map(([line]) => client.send(line)));
  expect(replies).toEqual(dialog.map(([, reply]) => reply));
});

it.each(["EVAL", "EVAL_RO"])("checks what %s calls, and logs it", async (evaluate) => {
  const [client] = await userWith("~s:* +@scripting +get +memory|usage +acl|log");
  const run = (call: string) => client.send([evaluate, `return redis.${call}`, "0"]);
  await root.send("MSET s:1 mine other secret");
  expect(await run("call('GET','s:1')")).toBe("mine");
  expect(await run("call('MEMORY','USAGE','s:1')")).toBeGreaterThan(0);
  expect(await run("call('MEMORY','USAGE','other')")).toMatch(/access a key/);
  expect(await run("call('TYPE','s:1')")).toEqual(noCommand("type"));
  expect(await run("call('SELECT','1')")).toEqual(noCommand("select"));
  expect(await run("acl_check_cmd('CONFIG','GET','x') and 1 or 0")).toBe(0);
  expect(await run("pcall('GET','other').err")).toMatch(/^ERR ACL failure in script: No perm/);
  const [logged] = (await client.send("ACL LOG 1")) as Value[][];
  expect(logged?.slice(2, 8).join(" ")).toBe("reason key context lua object other");
});

it("stops a script at the same call on every member", async () => {
  const [client] = await userWith("~t:* +eval +set");
  const script = "redis.call('SET','t:1',1) redis.call('DEL','t:1')";
  expect(await client.send(["EVAL", script, "0"])).toEqual(noCommand("del"));
  for (const member of secured.cluster.members) {
    expect(await (await connectTo(member, "root")).send("GET t:1")).toBe("1");
  }
});

it("discards a transaction that is denied, also by a change before EXEC", async () => {
  const [client, name] = await userWith("~m* +@all");
  const aborted = expect.stringMatching(/^EXECABORT/);
  const replies = await sendAll(client, "MULTI;SET m 1;SET other 1;EXEC");
  expect(replies).toEqual(["OK", "QUEUED", noKey, aborted]);
  await sendAll(client, "MULTI;SET m 1;INCR m");
  await setUser(name, "-incr");
  await catchUp();
  expect(await sendAll(client, "EXEC;GET m")).toEqual([aborted, null]);
});

it.each([
  ["SET late 1", "-set"],
  ["GET late", "resetkeys"],
  ["MULTI;SET late 1;EXEC", "-set"],
  ["MULTI;SELECT 0;SET late 1;EXEC", "-set"],
  ["MULTI;PING;PUBLISH late 1;EXEC", "resetchannels"],
  ["EVAL return(redis.call('SET','late',1)) 0", "-set"],
  ["ACL SETUSER late on", "-acl"],
  ["ACL LIST", "-acl|list"],
  ["ACL USERS", "-acl|users"],
  ["ACL GETUSER root", "-acl|getuser"],
  ["ACL DRYRUN root PING", "-acl|dryrun"],
  ["MEMORY USAGE late", "resetkeys"],
  ["CONFIG SET maxmemory 1", "-config"],
])("refuses %s after %s at a member that has not applied it", async (lines, rule) => {
  const [client, name] = await userWith("~* &* +@all");
  const replies = await secured.unheard(
    () => setUser(name, rule),
    () => sendAll(client, lines),
  );
  expect(replies.at(-1)).toMatch(/no permissions/i);
  expect(await sendAll(root, "GET late;ACL GETUSER late")).toEqual([null, null]);
});

it("follows a change within a transaction, and ends a MONITOR", async () => {
  const [client, name] = await userWith("+@all");
  const monitor = await connectTo(secured.follower, name);
  await monitor.send("MONITOR");
  const replies = await sendAll(client, `MULTI;ACL SETUSER ${name} -info -monitor;INFO;EXEC`);
  expect(replies.at(-1)).toEqual(["OK", noCommand("info")]);
  await client.send("PING");
  await monitor.closed;
});

it("checks paused commands again, one by one", async () => {
  const [client, name] = await userWith("~* +@all");
  const admin = await connectTo(secured.follower, "root");
  await admin.send("CLIENT PAUSE 20000 WRITE");
  let replies: Promise<Value[]> | undefined;
  client.cork(() => {
    replies = sendAll(client, "SET paused 5;INCR paused");
  });
  await expect.poll(() => admin.send("CLIENT LIST")).toContain(`cmd=incr user=${name}`);
  await sendAll(admin, `ACL SETUSER ${name} -set;CLIENT UNPAUSE`);
  expect(await replies).toEqual([noCommand("set"), 1]);
});

it("gives an element to the next client when the first has lost its permission", async () => {
  const [first, name] = await userWith("~jobs +blpop");
  const [second] = await userWith("~jobs +blpop");
  const observer = await connectTo(secured.follower, "root");
  const denied = first.send("BLPOP jobs 0");
  await expect.poll(() => observer.send("INFO clients")).toContain("blocked_clients:1");
  const served = second.send("BLPOP jobs 0");
  await setUser(name, "resetkeys");
  await root.send("RPUSH jobs 1");
  expect([await denied, await served]).toEqual([noKey, ["jobs", "1"]]);
});

it("needs no rules for what a permitted command does by other commands", async () => {
  const [client] = await userWith("~events +xread +info");
  expect(await client.send("XREAD BLOCK 1 STREAMS events $")).toBeNull();
  expect(await client.send("INFO")).toContain("acl_access_denied_key:");
});

it("invalidates readable keys only, and ends revoked subscriptions", async () => {
  const [, name] = await userWith("%R~c:* %W~w:* &news +@all");
  const pushes: Value[] = [];
  const client = await Resp3Client.connect(portOf(secured.follower), (push) => pushes.push(push));
  await sendAll(client, `HELLO 3 AUTH ${name} ${name}pass;CLIENT TRACKING ON BCAST`);
  void client.send("SUBSCRIBE news");
  await expect.poll(() => pushes.length).toBe(1);
  await root.send("MSET w:1 1 other 1 c:1 1");
  await expect.poll(() => pushes.length).toBe(2);
  await setUser(name, "resetchannels");
  await root.send("PUBLISH news secret");
  await client.closed;
  expect(pushes.slice(1)).toEqual([["invalidate", ["c:1"]]]);
});

it("keeps connections while passwords are replaced, until the user is deleted", async () => {
  const [client, name] = await userWith("~* +@all");
  const atLeader = await connectTo(secured.leader, name);
  const written = await secured.unheard(
    () => setUser(name, `>new <${name}pass`),
    () => client.send("SET rotated 1"),
  );
  expect(written).toBe("OK");
  expect(await client.send(`AUTH ${name} ${name}pass`)).toMatch(/^WRONGPASS/);
  expect(await client.send(`AUTH ${name} new`)).toBe("OK");
  await setUser(name, "off");
  expect(await client.send(`AUTH ${name} new`)).toMatch(/^WRONGPASS/);
  expect(await client.send("GET rotated")).toBe("1");
  expect(await root.send(`ACL DELUSER ${name} ${name} nobody`)).toBe(1);
  await atLeader.closed;
  await client.closed;
});

it("keeps all changes that are made at once at different members", async () => {
  const [admin] = await userWith("+acl");
  const patterns = Array.from({ length: 20 }, (_, at) => `~p${at}`);
  await Promise.all(
    patterns.map((pattern, at) => (at % 2 ? root : admin).send(`ACL SETUSER shared ${pattern}`)),
  );
  const fields = (await admin.send("ACL GETUSER shared")) as string[];
  expect(fields[fields.indexOf("keys") + 1]?.split(" ").sort()).toEqual(patterns.sort());
});

it("gives no way to etcd's keys or users", async () => {
  const [admin, name] = await userWith("~* &* +@all");
  await secured.change("user/add", { name: "plain", password: "plainpass" });
  const lines = `ACL SETUSER root >mine;ACL SETUSER plain >mine;ACL DELUSER ${name} plain`;
  for (const reply of await sendAll(admin, lines)) {
    expect(reply).toMatch(/use quoratectl user$/);
  }
  const password = `${name}pass`;
  expect((await secured.call("authenticate", { name, password })).status).toBe(400);
  expect((await secured.call("user/changepw", { name, password })).status).toBe(400);
  expect((await secured.call("user/grant", { user: name, role: "root" })).status).toBe(400);
  const login = `${name} ${password}`;
  await talk(new RawClient(portOf(secured.leader)), [
    [`set x 0 0 ${login.length};${login}`, "CLIENT_ERROR authentication failure;"],
  ]);
  const plain = await connectTo(secured.leader, "plain");
  expect(await plain.send("ACL SETUSER mine on")).toEqual(noCommand("acl|setuser"));
  expect(await admin.send("CONFIG SET maxmemory 0")).toBe("OK");
});

it("takes anonymous clients for the default user while that needs no password", async () => {
  await setUser("default", "on nopass ~open:* +@read");
  const early = await connectTo(secured.leader);
  expect(await sendAll(early, "EXISTS open:1;GET other")).toEqual([0, noKey]);
  await catchUp();
  let stranger = early;
  const late = await secured.unheard(
    async () => {
      await setUser("default", ">secret");
      stranger = await connectTo(secured.follower);
    },
    () => stranger.send("EXISTS open:1"),
  );
  expect(late).toMatch(/^NOPERM/);
  expect(await stranger.send("EXISTS open:1")).toMatch(/^NOAUTH/);
  const replies = await sendAll(early, "RESET;EXISTS open:1;AUTH secret;EXISTS open:1");
  expect(replies).toEqual(["RESET", "NOAUTH Authentication required.", "OK", 0]);
  await secured.change("user/delete", { name: "default" });
});

it("does not lend the default user to a command from before authentication", async () => {
  const own = await SecuredCluster.start();
  await using _cluster = own.cluster;
  const admin = await connectTo(own.leader, "root");
  await admin.send("ACL SETUSER default on nopass +ping");
  await own.change("disable", {});
  const popped = (await connectTo(own.leader)).send("BLPOP secrets 0");
  await expect.poll(() => admin.send("INFO clients")).toContain("blocked_clients:1");
  await own.change("enable", {});
  await sendAll(admin, "CLIENT LIST;RPUSH secrets 1");
  expect(String(await popped)).toMatch(/^NOAUTH/);
});
