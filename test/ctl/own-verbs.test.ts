// Verbs that etcdctl does not have, where no terminal is needed: tree, diff, revert, contexts, and
// an example in the help of every verb.

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { Client } from "../../src/client/transport/index.ts";
import { verbs } from "../../src/ctl/command-line/verbs.ts";
import { runControl } from "../../src/ctl/main.ts";
import { Quorate } from "../../src/client/sdk/index.ts";
import { LeaseGrantResponse } from "../../src/wire/index.ts";
import { control, type Outcome, printed } from "../support/control.ts";
import { MemoryIo } from "../support/memory-io.ts";
import { ClusterProcesses } from "../support/processes.ts";
import { encodingsOf } from "../support/text-encodings.ts";

// Each runs several processes, one after the other.
vi.setConfig({ testTimeout: 90_000 });

let directory: string;
let cluster: ClusterProcesses;
let at: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "quorate-own-"));
  cluster = await ClusterProcesses.start(1);
  at = `--endpoints=${cluster.endpoints[0] ?? ""}`;
}, 60_000);

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true, force: true });
});

async function put(key: string, value: string): Promise<number> {
  const json = await printed([at, "put", key, value, "-w=json"]);
  return (JSON.parse(json) as { header: { revision: number } }).header.revision;
}

test("an export that is interrupted leaves no file", async () => {
  const path = join(directory, "interrupted.jsonl");
  const io = new MemoryIo();
  io.interrupt();
  expect(await runControl([at, "export", `--output=${path}`], {}, io)).toBe(5);
  expect([path, `${path}.part`].filter((each) => existsSync(each))).toEqual([]);
});

test("tree draws keys by level, counts below a depth, and is JSON when asked", async () => {
  for (const key of ["t/a", "t/b", "t/b/c", "t/b/d/e", "t/z"]) {
    await put(key, "v");
  }
  expect(await printed([at, "tree", "t/"])).toBe(
    [
      "t/ (5)",
      "├── a",
      "├── b",
      "├── b/ (2)",
      "│   ├── c",
      "│   └── d/ (1)",
      "│       └── e",
      "└── z",
      "",
    ].join("\n"),
  );
  expect(await printed([at, "tree", "--depth=1", "t/"])).toContain("├── b/ (2)\n└── z");
  expect(JSON.parse(await printed([at, "tree", "t/b/", "-w=json"]))).toEqual({
    name: "t/b/",
    key: false,
    keys: 2,
    children: [
      { name: "c", key: true, keys: 1 },
      { name: "d/", key: false, keys: 1, children: [{ name: "e", key: true, keys: 1 }] },
    ],
  });
  expect(await printed([at, "tree", "nothing/"])).toBe("nothing/ (0)\n");
});

test("diff shows a key's last change, and what changed below a prefix", async () => {
  const first = await put("d/a", "one\ntwo\nthree");
  await put("d/a", "one\n2\nthree");
  await put("d/b", "new");
  expect(await printed([at, "diff", "d/a"])).toContain(
    "@@ -1,3 +1,3 @@\n one\n-two\n+2\n three\n\\ No newline at end of file\n",
  );
  const prefix = [at, "diff", "--prefix", `--from=${first}`, "d/"];
  expect(await printed([...prefix, "--keys-only"])).toBe("~ d/a\n+ d/b\n");
  expect(await printed([...prefix, `--to=${first}`])).toBe("");
  expect(await printed(prefix)).toContain(`--- d/b at revision ${first} (no such key)`);
  const none = await control([at, "diff", "d/none"]);
  expect(none).toMatchObject({ exit: 128, err: expect.stringContaining("there is no key") });
  const future = await control([at, "diff", "--from=1000000", "d/a"]);
  expect(future).toMatchObject({ exit: 1, err: expect.stringContaining("future revision") });
});

test("revert brings a prefix back, but not over what somebody writes meanwhile", async () => {
  const lease = /lease (\w+)/.exec(await printed([at, "lease", "grant", "600"]))?.[1] ?? "";
  await printed([at, "put", "v/leased", "x", `--lease=${lease}`]);
  const revision = await put("v/a", "old");
  await put("v/a", "new");
  await put("v/b", "new");
  await printed([at, "del", "v/leased"]);
  const args = [at, "revert", "--prefix", `--rev=${revision}`, "v/"];
  const asked = await control(args);
  expect(asked).toMatchObject({ exit: 128, err: expect.stringContaining("--yes") });
  const dry = await printed([...args, "--dry-run"]);
  expect(dry).toBe("~ v/a\n- v/b\n+ v/leased\nnothing was written\n");
  expect(await printed([...args, "--yes"])).toContain("3 keys are again what they were");
  expect(await printed([at, "get", "--prefix", "v/"])).toBe("v/a\nold\nv/leased\nx\n");
  const keys = await printed([at, "lease", "timetolive", "--keys", lease]);
  expect(keys).toContain("[v/leased]");
  expect(await printed([...args, "--yes"])).toContain("nothing has changed");
});

test("revert brings back large values, and says which keys have lost their lease", async () => {
  await using store = new Quorate({ endpoints: cluster.endpoints });
  const lease = await store.lease({ ttlSeconds: 600 });
  await store.put("large/a", "a".repeat(900_000));
  const { revision } = await store.put("large/b", "b".repeat(900_000), { lease });
  await lease.revoke();
  await store.delete("large/a");
  const reverted = await control([
    at,
    "revert",
    "--prefix",
    "--yes",
    `--rev=${revision}`,
    "large/",
  ]);
  const warned = { exit: 0, err: expect.stringContaining("Warning: 1 keys will not expire") };
  expect(reverted).toMatchObject(warned);
  expect(await store.count({ prefix: "large/" })).toBe(2);
});

test.each([[[]], [["--skip-existing"]]])("import %j goes on when a lease ends", async (flags) => {
  await using store = new Quorate({ endpoints: cluster.endpoints });
  const lease = await store.lease({ ttlSeconds: 60 });
  await store.put("ending/a", "1", { lease });
  await store.put("ending/b", "2");
  const exported = await printed([at, "export", "ending/"]);
  await store.delete({ prefix: "ending/" });
  // It ends right after the import has found it.
  const grant = vi.spyOn(Client.prototype, "leaseGrant").mockImplementationOnce(async () => {
    await lease.revoke();
    return LeaseGrantResponse.create({});
  });
  onTestFinished(() => grant.mockRestore());
  expect(await printed([at, "import", ...flags, "-"], { input: exported })).toBe(
    "1 keys imported, 1 left out: they have expired\n",
  );
  expect(await printed([at, "get", "--prefix", "ending/"])).toBe("ending/b\n2\n");
});

test("import takes the last line of a key, and tells what it does and has done", async () => {
  const lines = (...pairs: object[]): string =>
    pairs.map((each) => JSON.stringify(each)).join("\n");
  const run = (input: string, ...flags: string[]): Promise<Outcome> =>
    control([at, "import", ...flags, "-"], { input });
  const values = [...Array<string>(7).fill("x".repeat(900_000)), "last"];
  await run(lines(...values.map((value) => ({ key: "twice", value }))));
  expect(await printed([at, "get", "--print-value-only", "twice"])).toBe("last\n");
  const trial = await run(
    lines({ key: "twice" }, { key: "never" }),
    "--dry-run",
    "--skip-existing",
  );
  expect(trial.out).toBe("1 keys would be imported, 1 skipped: they exist already\n");
  expect(await printed([at, "get", "never"])).toBe("");
  const misspelt = await run(lines({ key: "twice" }, { key: "twice" }, { key: "twice", val: "a" }));
  expect(misspelt.err).toMatch(/^Error: standard input, line 3: it has "val" and no "value"/s);
});

test("get --stream refuses another order than that of the keys", async () => {
  expect(await control([at, "get", "--stream", "--sort-by=MODIFY", "a"])).toMatchObject({
    exit: 128,
  });
});

test("edit makes no key of nothing, and takes any name and any text", async () => {
  expect(await printed([at, "edit", "--editor=true", "e/none"])).toBe("nothing was changed\n");
  for (const key of ["e/..", `e/${"x".repeat(300)}`]) {
    await put(key, "<<<<<<< mine\nold");
    await printed([at, "edit", "--editor=sed -i s/old/new/", key]);
    expect(await printed([at, "get", "--print-value-only", key])).toBe("<<<<<<< mine\nnew\n");
  }
});

describe("files of text", () => {
  const line = JSON.stringify({ key: "text/ü", value: "Grüße\u2028from 日本" });
  const at2028 = (): Promise<string> => printed([at, "get", "--print-value-only", "text/ü"]);

  test("are imported in each encoding of Unicode, with everything that is in them", async () => {
    for (const [name, bytes] of encodingsOf(`${line}\r\n`)) {
      const path = join(directory, "encoded.jsonl");
      writeFileSync(path, bytes);
      const io = new MemoryIo();
      await printed([at, "del", "text/ü"]);
      expect([name, await runControl([at, "import", path], {}, io), io.err]).toEqual([name, 0, ""]);
      expect(await at2028()).toBe("Grüße\u2028from 日本\n");
    }
    await printed([at, "export", "text/", `--output=${join(directory, "again.jsonl")}`]);
    await printed([at, "import", join(directory, "again.jsonl")]);
    expect(await at2028()).toBe("Grüße\u2028from 日本\n");
  });

  test("are read from a pipe, too", async () => {
    const pipe = join(directory, "pipe");
    execFileSync("mkfifo", [pipe]);
    const written = writeFile(pipe, `${line}\n`);
    expect(await printed([at, "import", pipe])).toBe("1 keys imported\n");
    await written;
    // This one is read twice.
    const refused = await control([at, "import", "--redis", pipe]);
    expect(refused).toMatchObject({ exit: 3, err: expect.stringContaining("read twice") });
  });

  test("are refused when they are not Unicode, and nothing is written", async () => {
    const path = join(directory, "latin.jsonl");
    const good = JSON.stringify({ key: "latin/a", value: "a" });
    writeFileSync(path, Buffer.from(`${good}\n${line.replace(/.from 日本/, "")}`, "latin1"));
    const refused = await control([at, "import", path]);
    expect(refused).toMatchObject({ exit: 3, out: "" });
    expect(refused.err).toContain(`${path}, line 2: it is neither UTF-8 nor`);
    expect(await printed([at, "get", "--prefix", "latin/"])).toBe("");
  });

  test("are scripts of txn too", async () => {
    const script = 'mod("script/ä") = "0"\n\nput "script/ä" "ö"\n\n\n';
    const marked = Buffer.from(`\ufeff${script}`, "utf16le");
    expect(await control([at, "txn"], { input: marked })).toMatchObject({ exit: 0, err: "" });
    expect(await printed([at, "get", "script/ä"])).toBe("script/ä\nö\n");
    const latin = await control([at, "txn"], { input: Buffer.from(script, "latin1") });
    expect(latin).toMatchObject({ exit: 3, out: "" });
    expect(latin.err).toContain("standard input, line 1: it is neither UTF-8 nor");
    expect(latin.err).toContain(String.raw`"\xe4", in double quotes`);
    const binary = 'value("\\xe4") = "\\xff"\n\n\nput "\\xe4" "\\xff"\n\n';
    expect(await control([at, "txn"], { input: binary })).toMatchObject({ exit: 0, err: "" });
    expect(await printed([at, "get", "--hex", "--from-key", "z"])).toBe("\\xe4\n\\xff\n");
  });
});

describe("contexts", () => {
  const file = (): string => join(directory, "quorate", "contexts.json");
  const run = (...args: string[]): Promise<Outcome> =>
    control(args, { env: { XDG_CONFIG_HOME: directory } });
  const good = async (...args: string[]): Promise<string> => {
    const outcome = await run(...args);
    expect(outcome).toMatchObject({ exit: 0 });
    return outcome.out;
  };

  test("are added, listed, used, shown and deleted; flags stand before them", async () => {
    const endpoint = at.replace("--endpoints=", "");
    await put("context", "here");
    expect(await good("context", "add", "away", "--endpoints=127.0.0.1:1")).toContain("in use");
    await good("context", "add", "home", at, "--command-timeout=9s");
    expect(await good("context", "list")).toBe(`* away  127.0.0.1:1\n  home  ${endpoint}\n`);
    expect((await run("--dial-timeout=300ms", "get", "context")).exit).toBe(1);
    expect(await good("--context=home", "get", "context", "--print-value-only")).toBe("here\n");
    const env = { XDG_CONFIG_HOME: directory, ETCDCTL_ENDPOINTS: endpoint };
    const overruled = await control(["--context=away", "get", "context"], { env });
    expect(overruled.err).toContain("ETCDCTL_ENDPOINTS is used, and not the endpoints of");
    expect(await good("--context=home", "context", "show")).toMatch(/^home:/);
    await good("context", "use", "home");
    expect(await good("get", "context", "--print-value-only")).toBe("here\n");
    expect(await good("context", "show")).toBe(
      `home:\n  --endpoints=${endpoint}\n  --command-timeout=9s\n`,
    );
    // Who names a cluster gets nothing of the context.
    await good("context", "add", "home", "--endpoints=127.0.0.1:1", "--user=ann", "--replace");
    expect(await good(at, "get", "context", "--print-value-only")).toBe("here\n");
    expect(await run("context", "use", "hom")).toMatchObject({
      exit: 1,
      err: expect.stringContaining("did you mean home?"),
    });
    const again = await run("context", "add", "home", at);
    expect(again).toMatchObject({ exit: 1, err: expect.stringContaining("--replace") });
    await good("context", "delete", "home");
    expect(await good("context", "list", "-w=json")).toBe('{"current":null,"names":["away"]}\n');
    await good("context", "delete", "away");
  }, 60_000);

  test("keep no password unless asked to, and are for their owner only", async () => {
    const kept = await run("context", "add", "secret", at, "--user=ann:apple");
    expect(kept.err).toContain("the password is not stored");
    expect(readFileSync(file(), "utf8")).not.toContain("apple");
    expect(statSync(file()).mode & 0o777).toBe(0o600);
    await good("context", "add", "open", at, "--user=ann:apple", "--store-password");
    expect(readFileSync(file(), "utf8")).toContain("ann:apple");
    expect(await good("context", "show", "open")).toContain("--user=ann:***");
    writeFileSync(file(), "{");
    const broken = await run("get", "a");
    expect(broken).toMatchObject({ exit: 1, err: expect.stringContaining("cannot be used") });
    rmSync(file());
  });
});

test("every verb has an example, and its help shows it", async () => {
  expect(verbs.length).toBeGreaterThan(40);
  for (const { name, examples } of verbs) {
    expect({ name, count: examples.length }).not.toEqual({ name, count: 0 });
    const words = name.split(" ");
    const isOf = (example: string): boolean => words.every((word) => example.includes(word));
    expect({ name, ok: examples.some(isOf) }).toEqual({ name, ok: true });
  }
  expect(await printed(["help", "make-mirror"])).toContain("quoratectl make-mirror other:2379");
});
