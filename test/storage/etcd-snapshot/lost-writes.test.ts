// After a restore and after --force-new-cluster, no number that clients hold of the lost writes
// means something else: fencing tokens, revisions, cas tokens and signed tokens.

import { once } from "node:events";
import { cp, mkdtemp, rm, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { control, printed, RunningControl } from "../../support/control.ts";
import { ClusterProcesses, MemberProcess } from "../../support/processes.ts";

vi.setConfig({ testTimeout: 180_000 });

let directory: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-lost-writes-"));
});

afterAll(() => rm(directory, { recursive: true, force: true }));

const at = (member: MemberProcess): string => `--endpoints=${member.endpoint}`;

/** The revision of the write, which is also what a lock's fencing token is. */
async function put(member: MemberProcess, key: string, value: string): Promise<number> {
  const reply = await printed([at(member), "put", key, value, "-w=json"]);
  return (JSON.parse(reply) as { header: { revision: number } }).header.revision;
}

async function memcached(member: MemberProcess, lines: string): Promise<string> {
  const socket = connect(member.options.clientPort, "127.0.0.1");
  socket.write(lines);
  const [reply] = (await once(socket, "data")) as [Buffer];
  socket.destroy();
  return reply.toString().trim();
}

/** Stores an item, and returns its cas token. */
async function store(member: MemberProcess, value: string): Promise<string> {
  const cas = (await memcached(member, `ms item 1 c\r\n${value}\r\n`)).slice("HD c".length);
  expect(await memcached(member, "mg item c\r\n")).toBe(`HD c${cas}`);
  return cas;
}

/** Stops the members, and starts them on a backup. */
async function restore(cluster: ClusterProcesses, file: string, ...flags: string[]): Promise<void> {
  const urlOf = ({ options }: MemberProcess): string => `http://127.0.0.1:${options.peerPort}`;
  const all = cluster.members.map((member) => `${member.options.name}=${urlOf(member)}`);
  await Promise.all(cluster.members.map((member) => member.stop("SIGKILL")));
  for (const member of cluster.members) {
    const { name, dataDirectory } = member.options;
    await rm(dataDirectory, { recursive: true });
    await printed([
      ...["snapshot", "restore", file, `--name=${name}`, `--data-dir=${dataDirectory}`, ...flags],
      ...[`--initial-cluster=${all.join()}`, `--initial-advertise-peer-urls=${urlOf(member)}`],
    ]);
  }
  await Promise.all(cluster.members.map((member) => member.start()));
}

/** Writes what will be lost. The result checks a cluster that has lost it. */
async function writeLost(member: MemberProcess): Promise<(later: MemberProcess) => Promise<void>> {
  const watch = new RunningControl([
    at(member),
    "watch",
    "key",
    `--rev=${await put(member, "key", "lost")}`,
  ]);
  onTestFinished(() => watch[Symbol.dispose]());
  const lastRevision = await put(member, "key", "lost last");
  const lostCas = [await store(member, "b"), await store(member, "c")];
  await expect.poll(() => watch.out, { timeout: 60_000 }).toContain("lost last");
  return async (later) => {
    const input = `mod("key") = "${lastRevision}"\n\nput key stale\n\n\n`;
    // Enough to pass the lost numbers, if they were used again.
    for (const value of "defg") {
      expect(await put(later, "key", value)).toBeGreaterThan(lastRevision);
      expect(await printed([at(later), "txn"], { input })).toContain("FAILURE");
      expect(lostCas).not.toContain(await store(later, value));
    }
    const watched = await watch.end();
    expect(watched.err).toContain("compacted");
    expect(watched.out).toMatch(/lost last\n$/);
  };
}

test("a restore gives out no number again, also not the second one of the same backup", async () => {
  await using cluster = await ClusterProcesses.start(3);
  const [first] = cluster.members as [MemberProcess];
  const file = join(directory, "twice.db");
  await put(first, "key", "kept");
  const replacedCas = await store(first, "0");
  await store(first, "a");
  await printed([at(first), "snapshot", "save", file]);
  for (let round = 0; round < 2; round++) {
    const check = await writeLost(first);
    await restore(cluster, file);
    expect(await printed([at(first), "get", "key", "-w=json"])).toContain('"mod_revision":2,');
    expect(await memcached(first, `ms item 1 C${replacedCas}\r\nx\r\n`)).toBe("EX");
    await check(first);
  }
  // A bump is done once: not again by later leaders, nor when the log is replayed.
  const last = await put(first, "key", "last");
  const cas = await store(first, "z");
  await Promise.all(cluster.members.map((member) => member.stop("SIGKILL")));
  await Promise.all(cluster.members.map((member) => member.start()));
  for (const [index, member] of cluster.members.entries()) {
    expect(await put(member, "key", "again")).toBe(last + index + 1);
    expect(await memcached(member, "mg item c\r\n")).toBe(`HD c${cas}`);
  }
  expect(await memcached(first, `ms item 1 C${cas}\r\nx\r\n`)).toBe("HD");
});

test("--force-new-cluster gives out no number again, and keeps what its log has", async () => {
  await using cluster = await ClusterProcesses.start(2);
  const [survivor] = cluster.members as [MemberProcess];
  const { dataDirectory } = survivor.options;
  const kept = await put(survivor, "key", "kept");
  // Replayed from the log, where it must find the revision that it found at first.
  const input = `mod("other") = "${await put(survivor, "other", "a")}"\n\nput other b\n\n\n`;
  await printed([at(survivor), "txn"], { input });
  await store(survivor, "a");
  await survivor.stop("SIGKILL");
  // The copy stands for a survivor that has lagged.
  await cp(dataDirectory, join(directory, "lagging"), { recursive: true });
  await survivor.start();
  const check = await writeLost(survivor);
  await Promise.all(cluster.members.map((member) => member.stop("SIGKILL")));
  await rm(dataDirectory, { recursive: true });
  await cp(join(directory, "lagging"), dataDirectory, { recursive: true });
  const forced = new MemberProcess({ ...survivor.options, flags: ["--force-new-cluster"] });
  onTestFinished(() => forced.stop("SIGKILL"));
  await forced.start();
  expect(await printed([at(forced), "get", "key", "-w=json"])).toContain(`"mod_revision":${kept},`);
  expect(await printed([at(forced), "get", "other"])).toBe("other\nb\n");
  await check(forced);
});

test("flags keep the revisions, or bump them by a given amount", async () => {
  await using cluster = await ClusterProcesses.start(1);
  const [member] = cluster.members as [MemberProcess];
  const file = join(directory, "flags.db");
  await put(member, "key", "first");
  await put(member, "key", "second");
  await printed([at(member), "snapshot", "save", file]);
  const old = [at(member), "get", "key", "--rev=2"];
  for (const flag of ["--keep-revisions", "--bump-revision=0"]) {
    await restore(cluster, file, flag);
    expect(await put(member, "key", "third")).toBe(4);
    expect(await printed(old)).toBe("key\nfirst\n");
  }
  await restore(cluster, file, "--bump-revision=1000", "--mark-compacted");
  expect(await put(member, "key", "third")).toBe(1004);
  expect((await control(old)).err).toContain("compacted");
  const refused = async (...flags: string[]): Promise<string> =>
    (await control(["snapshot", "restore", file, `--data-dir=${file}.data`, ...flags])).err;
  const huge = [`--bump-revision=${2 ** 48}`, "--mark-compacted"];
  expect(await refused(...huge)).toContain("the highest that can be restored");
  expect(await refused(...huge, "--keep-revisions")).toContain("--keep-revisions excludes");
});

test("a token that was signed after the backup is not valid after its restore", async () => {
  const secret = join(directory, "secret");
  await writeFile(secret, "a secret of thirty-two letters..");
  const flags = [`--auth-token=jwt,sign-method=HS256,priv-key=${secret}`, "--bcrypt-cost=4"];
  await using cluster = await ClusterProcesses.start(1, flags);
  const [member] = cluster.members as [MemberProcess];
  const post = (path: string, body: unknown, authorization = ""): Promise<Response> =>
    fetch(`http://${member.endpoint}/v3/${path}`, {
      method: "POST",
      headers: { authorization, connection: "close" },
      body: JSON.stringify(body),
    });
  const file = join(directory, "tokens.db");
  await printed([at(member), "user", "add", "root:first"]);
  await printed([at(member), "auth", "enable"]);
  const root = [at(member), "--user=root:first"];
  await printed([...root, "snapshot", "save", file]);
  await printed([...root, "role", "add", "lost"]);
  const login = await post("auth/authenticate", { name: "root", password: "first" });
  const { token } = (await login.json()) as { token: string };
  expect((await post("kv/range", { key: "YQ==" }, token)).ok).toBe(true);
  await restore(cluster, file);
  expect(await (await post("kv/range", { key: "YQ==" }, token)).text()).toContain("is old");
  await printed([...root, "put", "key", "value"]);
});
