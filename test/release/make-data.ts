// Makes the data directory of a released version that data.test.ts opens with every later one:
//
//   node test/release/make-data.ts [COMMIT]
//
// Run it when a release stores something in a new form, and commit the archive beside the older
// ones. The version of COMMIT is built from git and writes what contents.ts and
// data-store-contents.ts say. From 0.2.0 on, a backup and the release's own answers lie beside it.

import { commands } from "../../src/state/apply/index.ts";
import { decodeCommand } from "../support/decode-command.ts";
import { execFileSync } from "node:child_process";
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { checkData } from "../../src/server/snapshot-files.ts";
import { inspectDirectory } from "../../src/storage/index.ts";
import { MemberProcess } from "../support/processes.ts";
import { buildRelease, firstRelease, lastRelease } from "../support/released.ts";
import { asUser, raiseAlarm, rootUser, writeKeys, writeRoot, writeUsers } from "./contents.ts";
import { readDataStore, writeDataStore } from "./data-store-contents.ts";

const commit = process.argv[2] ?? lastRelease;
const hasDataStore = !firstRelease.startsWith(commit);
const stem = fileURLToPath(new URL(`data/${commit.slice(0, 7)}`, import.meta.url));
const archive = `${stem}.tar.gz`;
const directory = await mkdtemp(join(tmpdir(), "quorate-release-"));
const data = join(directory, "data");
const early = join(directory, "early");
const release = await buildRelease(commit);
const command = join(release, "bin/quorate");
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
  const ofDataStore = ["dataMaintenance", "dataSettings", "aclChange", "aclDeletion"];
  // The level has risen before the checkpoint.
  const absent = ["featureLevel", ...(hasDataStore ? [] : ofDataStore)];
  const expected = Object.keys(commands).filter((kind) => !absent.includes(kind));
  const missing = expected.filter((kind) => !found.has(kind as never));
  if (missing.length > 0) {
    throw new Error(`no command of these kinds is in the log: ${missing.join(", ")}`);
  }
}

async function saveBackupAndAnswers(): Promise<void> {
  const backup = join(directory, "backup.db");
  execFileSync(process.execPath, [
    join(release, "dist/cli/quoratectl.js"),
    `--endpoints=${member.endpoint}`,
    `--user=${rootUser.username}:${rootUser.password}`,
    ...["snapshot", "save", backup],
  ]);
  await writeFile(`${stem}.db.gz`, gzipSync(await readFile(backup), { level: 9 }));
  await writeFile(`${stem}.txt`, await readDataStore(member.options.clientPort));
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
  if (hasDataStore) {
    await writeDataStore(member.options.clientPort, "state");
  }
  await member.stop();
  await cp(data, early, { recursive: true });

  // At another address, which it tells the cluster by a command.
  member = memberAt(42_381);
  await member.start({ command });
  if (hasDataStore) {
    await writeDataStore(member.options.clientPort, "log");
  }
  await letLeasesAge();
  await asUser(member.endpoint, rootUser, async (client) => {
    await writeKeys(client, "log");
    await writeUsers(client, "log");
    await client.authDisable();
    await client.authEnable();
  });
  if (hasDataStore) {
    await saveBackupAndAnswers();
  }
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
  const checked = await checkData(data, { onFinding, onProgress: () => undefined });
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
