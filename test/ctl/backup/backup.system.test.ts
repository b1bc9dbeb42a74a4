// quoratectl backup: what is kept, checked and removed, and which member gives it.

import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdir, mkdtemp, readdir, readFile, rename, rm, utimes, writeFile } from "node:fs/promises";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { Client } from "../../../src/client/transport/index.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { AlarmRequestAlarmAction, AlarmType } from "../../../src/wire/index.ts";
import { control, printed, RunningControl } from "../../support/control.ts";
import { ClusterProcesses, MemberProcess } from "../../support/processes.ts";
import { freePorts } from "../../support/ports.ts";
import { commandOf } from "../running.ts";

let directory: string;
let cluster: ClusterProcesses;
let at: string;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-backups-"));
  cluster = await ClusterProcesses.start(1);
  // The first does not answer; the next one gives the backup.
  at = `--endpoints=127.0.0.1:1,${cluster.endpoints[0]}`;
  const store = new Quorate({ endpoints: cluster.endpoints });
  await store.put("kept", "safe");
  // Far more than an empty cluster has.
  for (let i = 0; i < 10; i++) {
    await store.put(`large/${i}`, randomBytes(500_000).toString("hex"));
  }
  store.close();
}, 120_000);

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await rm(directory, { recursive: true, force: true });
});

/** Starts a member on a backup, and reads from it. */
async function expectRestorable(file: string): Promise<void> {
  await using restored = await ClusterProcesses.create(1);
  const member = restored.members[0] ?? expect.fail("a member");
  const { dataDirectory, name, peerPort } = member.options;
  const url = `http://127.0.0.1:${peerPort}`;
  await printed([
    ...["snapshot", "restore", file, `--data-dir=${dataDirectory}`, `--name=${name}`],
    ...[`--initial-cluster=${name}=${url}`, `--initial-advertise-peer-urls=${url}`],
  ]);
  await member.start();
  const found = await printed([
    `--endpoints=${member.endpoint}`,
    "get",
    "kept",
    "--print-value-only",
  ]);
  expect(found).toBe("safe\n");
}

test("a schedule keeps the newest backups in a directory, and leaves other files alone", async () => {
  const place = join(directory, "scheduled");
  const save = [at, "backup", "save", place];
  expect(await printed(save)).toMatch(/^Saved quorate-[\dTZ-]+\.db in .*: revision \d+, /);
  await writeFile(join(place, "notes.db"), "mine");
  // One of a process that was killed, and one of a process that may still run.
  const partial = ["01", "02"].map((day) => `quorate-2026-01-${day}T00-00-00Z.db.part`);
  await Promise.all(partial.map((name) => writeFile(join(place, name), "some")));
  const longAgo = new Date(Date.now() - 2 * 3_600_000);
  await utimes(join(place, partial[0] ?? ""), longAgo, longAgo);
  const first = (await readdir(place)).filter((name) => name.endsWith("Z.db"));
  using running = new RunningControl([...save, "--every=1s", "--keep=2"]);
  await expect
    .poll(() => running.out.match(/^Removed /gm)?.length ?? 0, { timeout: 60_000 })
    .toBeGreaterThanOrEqual(2);
  running.kill("SIGTERM");
  expect((await running.end()).exit).toBe(0);
  const names = await readdir(place);
  expect(names).toContain("notes.db");
  expect(names).not.toContain(first[0]);
  expect(partial.filter((name) => names.includes(name))).toEqual([partial[1]]);
  const listed = JSON.parse(await printed(["backup", "list", place, "-w=json"])) as unknown[];
  expect([2, 3]).toContain(listed.length);
}, 120_000);

test("a clock that was ahead neither ends the schedule nor makes an old backup the newest", async () => {
  const place = join(directory, "ahead");
  const later = "quorate-2999-01-01T00-00-00Z.db";
  await mkdir(place);
  await writeFile(join(place, later), "of another time");
  using running = new RunningControl([at, "backup", "save", place, "--every=1s", "--keep=2"]);
  await expect
    .poll(() => running.out.match(/^Saved /gm)?.length ?? 0, { timeout: 60_000 })
    .toBeGreaterThanOrEqual(2);
  running.kill("SIGTERM");
  await running.end();
  const newest = running.out.match(/(?<=^Saved )\S+/gm)?.slice(-2);
  expect((await readdir(place)).sort()).toEqual(newest);
  const fetched = await printed(["backup", "fetch", place, join(directory, "ahead.db")]);
  expect(fetched).toContain(`Fetched ${newest?.[1]} `);
}, 120_000);

test("backups of an emptied cluster do not push out the last one with its data", async () => {
  const place = join(directory, "emptied");
  const names = [1, 2, 3, 4, 5].map((day) => `quorate-2026-01-0${day}T00-00-00Z.db`);
  const save = async (endpoints: string, day: number): Promise<string> => {
    const { exit, out, err } = await control([endpoints, "backup", "save", place, "--keep=2"]);
    expect(exit).toBe(0);
    await rename(join(place, out.split(" ")[1] ?? ""), join(place, names[day] ?? ""));
    return err;
  };
  await using emptied = await ClusterProcesses.start(1);
  const atEmptied = `--endpoints=${emptied.endpoints[0]}`;
  await save(at, 0);
  await save(at, 1);
  await save(atEmptied, 2);
  const warning = `Warning: ${names[1]} `;
  expect(await save(atEmptied, 3)).toContain(warning);
  expect((await readdir(place)).sort()).toEqual(names.slice(1, 4));
  const file = join(directory, "spared.db");
  const fetching = ["backup", "fetch", place, file];
  expect((await control(fetching)).err).toContain(warning);
  expect(await control([...fetching, `--name=${names[1]}`])).toMatchObject({ exit: 0, err: "" });
  await expectRestorable(file);
  await save(at, 4);
  expect((await readdir(place)).sort()).toEqual(names.slice(3));
}, 120_000);

test("without a member there is no backup, and nothing is left behind", async () => {
  const place = join(directory, "none");
  const failed = await control(["--endpoints=127.0.0.1:1", "backup", "save", place]);
  expect(failed).toMatchObject({ exit: 1 });
  expect(failed.err).toContain("no member gave a backup (127.0.0.1:1: ");
  expect(await readdir(place)).toEqual([]);
  const unknown = await control(["backup", "list", "ftp://somewhere"]);
  expect(unknown).toMatchObject({ exit: 128 });
  const empty = await control(["backup", "fetch", place]);
  expect(empty.err).toContain("has no backup");
  const mistyped = await control(["backup", "list", join(place, "none")]);
  expect(mistyped).toMatchObject({ exit: 0, out: "" });
  expect(mistyped.err).toContain("none has no backup");
  expect(await readFile(join(directory, "scheduled", "notes.db"), "utf8")).toBe("mine");
});

test("an interrupt ends the wait for a snapshot that is still being made", async () => {
  const silent = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void silent.close());
  await once(silent, "listening");
  const { port } = silent.address() as AddressInfo;
  const place = await mkdtemp(join(directory, "interrupted-"));
  const save = ["snapshot", "save", "--without-quorum", join(place, "backup.db")];
  using running = new RunningControl([`--endpoints=127.0.0.1:${port}`, ...save]);
  await once(silent, "stream");
  running.kill("SIGINT");
  const { exit, err } = await running.end(20_000);
  expect(err).toContain("context canceled");
  expect(exit).not.toBe(0);
  expect(await readdir(place)).toEqual([]);
});

test("after a majority has died, the survivor's older state is saved only if a flag asks", async () => {
  await using three = await ClusterProcesses.start(3);
  const [lagging, ...others] = three.members as [MemberProcess, ...MemberProcess[]];
  const place = join(directory, "majority");
  const all = `--endpoints=${three.endpoints.join()}`;
  const save = [all, "backup", "save", place, "--keep=1"];
  await lagging.stop();
  await printed([`--endpoints=${others[0]?.endpoint}`, "put", "latest", "write"]);
  expect(await printed(save)).toContain("revision 2,");
  const kept = await readdir(place);
  await Promise.all(others.map((member) => member.stop("SIGKILL")));
  void lagging.start().catch(() => undefined);
  const alone = `--endpoints=${lagging.endpoint}`;
  await expect
    .poll(async () => (await control([alone, "endpoint", "status"])).exit, { timeout: 60_000 })
    .toBe(0);
  const refusal = expect.stringMatching(/not in touch with a majority.*--without-quorum/s);
  expect(await control([...save, "--command-timeout=2s"])).toMatchObject({ exit: 1, err: refusal });
  expect(await readdir(place)).toEqual(kept);
  const file = join(directory, "rescued.db");
  expect(await printed(["backup", "fetch", place, file])).toContain("revision 2\n");
  const rescue = [alone, "--command-timeout=2s", "snapshot", "save", file];
  expect(await control(rescue)).toMatchObject({ exit: 1, err: refusal });
  expect(await printed(["snapshot", "status", file, "-w=json"])).toContain('"revision":2,');
  await printed([...rescue, "--without-quorum"]);
  expect(await printed(["snapshot", "status", file, "-w=json"])).toContain('"revision":0,');
}, 120_000);

test("a learner gives backups while it has a leader", async () => {
  await using one = await ClusterProcesses.start(1);
  const [voter] = one.members as [MemberProcess];
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const url = `http://127.0.0.1:${peerPort}`;
  const atVoter = `--endpoints=${voter.endpoint}`;
  await printed([atVoter, "member", "add", "learner", "--learner", `--peer-urls=${url}`]);
  const members = `${voter.options.name}=http://127.0.0.1:${voter.options.peerPort},learner=${url}`;
  const learner = new MemberProcess({
    ...{ name: "learner", clientPort, peerPort, dataDirectory: join(directory, "learner") },
    flags: [`--initial-cluster=${members}`, "--initial-cluster-state=existing"],
  });
  onTestFinished(() => learner.stop("SIGKILL"));
  await learner.start();
  await printed([atVoter, "put", "latest", "write"]);
  const save = [`--endpoints=${learner.endpoint}`, "backup", "save", join(directory, "learned")];
  expect(await printed(save)).toContain("revision 2,");
  await voter.stop("SIGKILL");
  expect(await control(save)).toMatchObject({ exit: 1, out: "" });
}, 120_000);

test("neither a member with a CORRUPT alarm nor endpoints of two clusters give a backup", async () => {
  await using other = await ClusterProcesses.start(1);
  const place = join(directory, "unfit");
  const save = (...endpoints: string[]): ReturnType<typeof control> =>
    control([`--endpoints=${endpoints.join()}`, "backup", "save", place]);
  expect((await save(...other.endpoints, ...cluster.endpoints)).err).toContain(
    "different clusters",
  );
  const [endpoint = ""] = other.endpoints;
  const client = new Client({ endpoints: [endpoint] });
  onTestFinished(() => client.close());
  const { header } = await client.status(endpoint);
  const action = AlarmRequestAlarmAction.ACTIVATE;
  await client.alarm({ action, alarm: AlarmType.CORRUPT, memberId: header?.memberId ?? 0n });
  expect((await save(endpoint)).err).toContain("has a CORRUPT alarm");
  expect(await readdir(place)).toEqual([]);
}, 60_000);

test("a file that cannot be written to its end is a failure, and an altered one too", async () => {
  const [file, exported] = [join(directory, "short.db"), join(directory, "short.jsonl")];
  const own = `--endpoints=${cluster.endpoints[0]}`;
  await printed([own, "snapshot", "save", file]);
  const whole = await readFile(file);
  // The system writes up to the limit, and refuses only the next write.
  const limited = (sizeBytes: number, script: string): number | null => {
    const command = [
      "sh",
      "-c",
      `trap "" XFSZ; "$@" ${script}`,
      "sh",
      ...commandOf("quoratectl"),
      own,
    ];
    return spawnSync("prlimit", [`--fsize=${sizeBytes}`, ...command]).status;
  };
  expect(limited(whole.length - 10, `snapshot save ${file}`)).toBe(5);
  expect((await readFile(file)).length).toBe(whole.length);
  expect([
    limited(8, `get kept -w json > ${exported}`),
    limited(1e6, `get kept > ${exported}`),
  ]).toEqual([6, 0]);
  whole[whole.indexOf("safe")] = 0;
  await writeFile(file, whole);
  expect((await control(["snapshot", "status", file])).exit).not.toBe(0);
}, 60_000);
