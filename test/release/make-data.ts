// Makes the data directory of a released version that data.test.ts opens with every later one:
//
//   node test/release/make-data.ts [COMMIT]
//
// Run it when a release stores something in a new form, and commit the archive beside the older
// ones. The version of COMMIT is built from git and writes what contents.ts says.

import { commands } from "../../src/apply/index.ts";
import { decodeCommand } from "../support/decode-command.ts";
import { execFileSync } from "node:child_process";
import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { checkData } from "../../src/node/index.ts";
import { inspectDirectory } from "../../src/storage/index.ts";
import { MemberProcess } from "../support/processes.ts";
import { buildRelease, firstRelease } from "../support/released.ts";
import { asUser, raiseAlarm, rootUser, writeKeys, writeRoot, writeUsers } from "./contents.ts";

const commit = process.argv[2] ?? firstRelease;
const archive = fileURLToPath(new URL(`data/${commit.slice(0, 7)}.tar.gz`, import.meta.url));
const directory = await mkdtemp(join(tmpdir(), "quorate-release-"));
const data = join(directory, "data");
const early = join(directory, "early");
const command = join(await buildRelease(commit), "bin/quorate");
const peerPort = 42_380;
const memberAt = (clientPort: number): MemberProcess =>
  new MemberProcess({
    name: "first",
    clientPort,
    peerPort,
    dataDirectory: data,
    flags: [`--initial-cluster=first=http://127.0.0.1:${peerPort}`, "--bcrypt-cost=4"],
  });
let member = memberAt(42_379);

/** Expired and checkpointed leases: commands that no client sends. */
async function letLeasesAge(): Promise<void> {
  await asUser(member.endpoint, rootUser, async (client) => {
    await client.leaseGrant({ id: 0x71n, ttl: 2 });
    await client.leaseGrant({ id: 0x72n, ttl: 20 });
    while ((await client.leases()).leases.some(({ id }) => id === 0x71n)) {
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    await client.leaseRevoke(0x72n);
  });
}

/** Fails when a kind of command is missing in the log: later versions are to read them all. */
async function requireAllCommands(): Promise<void> {
  const { log, close } = await inspectDirectory(data, ({ what }) => console.log(what));
  await close();
  const entries = (log?.entries ?? []).filter(({ kind }) => kind === "command");
  const found = new Set(entries.map((entry) => decodeCommand(entry.data).kind));
  // The first release does not know it, and etcd's protocol needs nothing that raises it.
  const expected = Object.keys(commands).filter((kind) => kind !== "featureLevel");
  const missing = expected.filter((kind) => !found.has(kind as never));
  if (missing.length > 0) {
    throw new Error(`no command of these kinds is in the log: ${missing.join(", ")}`);
  }
}

try {
  await member.start({ command });
  await asUser(member.endpoint, undefined, async (client) => {
    await writeRoot(client);
    await client.authEnable();
  });
  await asUser(member.endpoint, rootUser, async (client) => {
    await writeKeys(client, "state");
    await writeUsers(client, "state");
  });
  await member.stop();
  await cp(data, early, { recursive: true });

  // At another address, which it tells the cluster by a command.
  member = memberAt(42_381);
  await member.start({ command });
  await letLeasesAge();
  await asUser(member.endpoint, rootUser, async (client) => {
    await writeKeys(client, "log");
    await writeUsers(client, "log");
    await client.authDisable();
    await client.authEnable();
  });
  await asUser(member.endpoint, rootUser, async (client) => {
    const { header } = await client.status(member.endpoint);
    await raiseAlarm(client, header?.memberId ?? 0n);
  });
  await member.stop("SIGKILL");
  // What a power cut leaves of a checkpoint that was not synced yet: the one before.
  await rm(join(data, "state-1"), { recursive: true });
  await cp(join(early, "state-1"), join(data, "state-1"), { recursive: true });

  await requireAllCommands();
  const onFinding = ({ what }: { readonly what: string }): void => console.log(what);
  const checked = await checkData(data, { onFinding, onProgress: () => undefined, operations: [] });
  console.log(checked.state);
  const owner = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name", "--mtime=@0"];
  // Not who held it: that names a machine.
  const what = ["--exclude=./holder", "-C", data, "."];
  execFileSync("tar", ["-I", "gzip -9", "-cf", archive, ...owner, ...what]);
  console.log(archive);
} finally {
  await member.stop("SIGKILL");
  await rm(directory, { recursive: true, force: true });
}
