// How users of ACL SETUSER are made, shown and kept, and who may log in as one.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { AuthStore } from "../../../../src/state/auth/index.ts";
import { emptyBytes, newestFeatureLevel, nobody, SeededRng } from "../../../../src/base/index.ts";
import { usersOf } from "../../../../src/dashboard/data/access.ts";
import type { NodeHandle } from "../../../../src/node/handle.ts";
import { restoreSnapshot } from "../../../../src/node/index.ts";
import { Callers, type JwtTokens } from "../../../../src/admission/index.ts";
import { startNode } from "../../../../src/server/start-node.ts";
import { startTestNode } from "../../../../src/testing/index.ts";
import { AclChange, AclRules } from "../../../../src/wire/index.ts";
import { connectTo } from "../../../admission/secured-cluster.ts";
import { apply } from "../support/apply-entry.ts";
import { CommandWorld, plain } from "../support/command-world.ts";
import { commandOf } from "../support/redis-cluster.ts";

const setAnn = "ACL SETUSER ann on >annpass %R~a* %W~a* &c +GET -@all +@read (~b +set) +eval";
const listed = [
  "user ann on sanitize-payload " +
    "#b77a253922fa5b5363595b24b9c3028f864e05d984cac6e23901e13e21a62866 " +
    "~a* resetchannels &c -@all +@read +eval (~b resetchannels -@all +set)",
  "user default on nopass ~* &* +@all",
];

it("binds who logs in while authentication is off, but not the default user", async () => {
  await using member = await startTestNode();
  const client = await connectTo(member);
  expect(await client.send("ACL SETUSER default off")).toMatch(/while authentication is off/);
  await client.send(setAnn);
  expect(await client.send("AUTH ann annpass")).toBe("OK");
  expect(await client.send("GET b")).toMatch(/^NOPERM/);
  expect(await client.send("SET b 1")).toBe("OK");
  expect(await client.send("EVAL return(redis.call('SET','a',1)) 0")).toMatch(/ACL failure/);
  await client.send("AUTH default any");
  expect(await client.send("MGET a b")).toEqual([null, "1"]);
});

it("changes nothing if one rule is wrong", async () => {
  await using member = await startTestNode();
  const client = await connectTo(member);
  await client.send(setAnn);
  for (const [words, error] of [
    ["ann off +nothing", "'+nothing': Unknown command"],
    ["ann off <other", "'<other': The password you are trying to remove"],
    ["ann +set (~* ~a)", "'(~* ~a)': Adding a pattern after the * pattern"],
    ["ann off (+get", "Unmatched parenthesis"],
    [`ann ~${"k".repeat(16_300)}`, "may take 16 KiB"],
    [`bob${" +get".repeat(5_000)}`, "may take 16 KiB"],
    ["bob &* &a", "Try 'resetchannels'"],
    ["b\tb on", "can't contain spaces"],
    [" on", "must be 1 to 256 bytes"],
    ["root on", "use quoratectl user"],
  ]) {
    expect(await client.send(`ACL SETUSER ${words}`)).toContain(error);
  }
  expect(await client.send("ACL LIST")).toEqual(listed);
});

it("refuses even the right password after five different wrong ones", async () => {
  await using member = await startTestNode();
  const client = await connectTo(member);
  await client.send(setAnn);
  const tryAll = (passwords: string) =>
    Promise.all(passwords.split(" ").map((each) => client.send(`AUTH ann ${each}`)));
  expect((await tryAll("1 1 1 1 1 1 annpass")).at(-1)).toBe("OK");
  expect(await tryAll("2 3 4 5 annpass")).not.toContain("OK");
});

it("keeps users through a restart and a backup", async () => {
  const directory = await mkdtemp(join(tmpdir(), "quorate-acl-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [first, second, path] = ["first", "second", "backup"].map((name) =>
    join(directory, name),
  ) as [string, string, string];
  {
    await using node = await startNode({ dataDir: first });
    await (await connectTo(node)).send(setAnn);
    const url = new URL("/v3/maintenance/snapshot", node.clientUrl);
    const text = await (await fetch(url, { method: "POST", body: "{}" })).text();
    const blobs = [...text.matchAll(/"blob":"([^"]*)"/g)];
    await writeFile(path, Buffer.concat(blobs.map(([, blob = ""]) => Buffer.from(blob, "base64"))));
  }
  await restoreSnapshot(path, {
    dataDirectory: second,
    name: "default",
    members: [{ name: "default", peerUrls: ["http://localhost:2380"] }],
    token: "t",
    rng: new SeededRng(1),
    skipHashCheck: false,
    bumpRevision: 0,
    markCompacted: false,
  });
  for (const dataDir of [first, second]) {
    await using node = await startNode({ dataDir });
    const metrics = await (await fetch(new URL("/metrics", node.clientUrl))).text();
    expect(Number(/^quorate_feature_level (\d+)/m.exec(metrics)?.[1])).toBe(newestFeatureLevel);
    expect(await (await connectTo(node)).send("ACL LIST")).toEqual(listed);
    expect(await (await connectTo(node, "ann")).send("SET a 1")).toMatch(/^NOPERM/);
  }
});

it("takes no certificate or signed token for such a user: they would get past its rules", () => {
  const auth = new AuthStore();
  auth.addUser("root", emptyBytes, true);
  auth.grantRole("root", "root");
  auth.enable();
  auth.changeAclUser(AclChange.create({ name: "ann", modifiers: ["on", "nopass"] }));
  // Tokens may be signed elsewhere, for any name.
  const jwt = { callerOf: (user: string) => ({ user, authRevision: auth.revision }) } as JwtTokens;
  const callers = new Callers({ auth } as unknown as NodeHandle, jwt, true);
  expect(callers.of({ address: "", token: "root" }).user).toBe("root");
  expect(() => callers.of({ address: "", token: "ann" })).toThrow(/invalid auth token/);
  expect(callers.of({ address: "", certificateName: "root" }).user).toBe("root");
  expect(callers.of({ address: "", certificateName: "ann" })).toBe(nobody);
});

it("shows the dashboard that such a user has permissions without roles", () => {
  const auth = new AuthStore();
  auth.changeAclUser(AclChange.create({ name: "ann" }));
  const { users } = usersOf({ auth } as unknown as NodeHandle, nobody);
  expect(users).toEqual([{ name: "ann", roles: [], hasAcl: true }]);
});

it("counts the patterns that a script's keys are matched with as its work", () => {
  const commands = [commandOf("EVAL for\ti=1,100\tdo\tredis.call('GET',('k'):rep(1e4))end 0")];
  const runWith = (count: number) => {
    const keys = [...Array.from({ length: count }, (_, at) => `~${at}*`), "~k*"];
    const selectors = [{ keys, channels: [], commands: ["+@all"] }];
    const aclRules = AclRules.encode({ user: "ann", selectors });
    return plain(apply(new CommandWorld(), { commands, aclRules }).replies);
  };
  expect(runWith(1)).toEqual([null]);
  expect(runWith(2_000)).toEqual([expect.stringMatching(/^ERR/)]);
});
