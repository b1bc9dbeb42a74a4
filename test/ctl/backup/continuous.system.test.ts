// Continuous backups of one member: what they restore, what they refuse, and how they go on.

import { cp, mkdtemp, readdir, readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { MetricsText } from "../../../src/base/index.ts";
import { LogPiece } from "../../../src/wire/index.ts";
import { encryptionOf } from "../../../src/ctl/backup/encryption.ts";
import { readPiece, writePiece } from "../../../src/ctl/backup/piece-file.ts";
import { control, printed, RunningControl } from "../../support/control.ts";
import { encodingsOf } from "../../support/text-encodings.ts";
import { nextSecond, UndoWorld } from "../undo/undo-world.ts";
import { S3Server } from "./s3-server.ts";

// Each waits for several rounds of a backup, and starts members from it.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

let directory: string;
let pathCount = 0;
const newPath = (): string => join(directory, String(++pathCount));
const patiently = { timeout: 60_000, interval: 200 };

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-continuous-"));
});
afterAll(() => rm(directory, { recursive: true, force: true }));

class Saving extends RunningControl {
  constructor(world: UndoWorld, place: string, flags: string[] = [], env = {}) {
    super([...world.flags, "backup", "save", "--continuous", place, ...flags], { env });
  }

  async untilSaved(count = 1): Promise<void> {
    const saved = (): number => this.out.match(/^Saved /gm)?.length ?? 0;
    await vi.waitFor(() => expect(saved(), this.err).toBeGreaterThanOrEqual(count), patiently);
  }

  async stop(): Promise<void> {
    await nextSecond();
    this.kill("SIGINT");
    expect(await this.end()).toMatchObject({ exit: 0, out: expect.stringContaining("Stopped") });
  }
}

/** By the member's metric. */
async function untilStored({ url }: UndoWorld): Promise<string> {
  const time = await nextSecond();
  const name = "quorate_backup_restorable_timestamp_seconds";
  const stored = async () =>
    new MetricsText(await (await fetch(`${url}/metrics`)).text()).sum(name);
  await vi.waitUntil(async () => ((await stored()) ?? 0) >= Date.parse(time) / 1_000, patiently);
  return time;
}

async function restored(place: string, flags: string[] = [], env = {}): Promise<UndoWorld> {
  const dataDir = newPath();
  await printed(["backup", "restore", place, `--data-dir=${dataDir}`, ...flags], { env });
  return UndoWorld.start({ dataDir });
}

async function writeAll(world: UndoWorld, value: string): Promise<void> {
  await world.ctl("put", `/app/${value}`, value);
  await world.ctl("put", "/other", value);
  await world.redis.pipeline().select(1).set("k", value).select(0).rpush("list", value).exec();
  await world.memcached(`set item 0 0 ${value.length}\r\n${value}`);
  await world.putItem("Orders", value);
  await world.putItem("Others", value);
}

async function readAll(world: UndoWorld): Promise<unknown[]> {
  return [
    (await world.ctl("get", "--prefix", "/", "--print-value-only")).trim().replaceAll("\n", " "),
    (await world.redis.lrange("list", 0, -1)).join(" "),
    await world.connect({ db: 1 }).get("k"),
    (await world.memcached("mg item v")).split("\r\n")[1],
    (await world.idsIn("Orders")).join(" "),
    (await world.idsIn("Others")).join(" "),
  ];
}

describe("a backup of all protocols", () => {
  let world: UndoWorld;
  let place: string;
  let [afterB, afterC] = ["", ""];

  beforeAll(async () => {
    [world, place] = [await UndoWorld.start({ dataDir: newPath() }), newPath()];
    await Promise.all(["Orders", "Others"].map((name) => world.createTable(name)));
    await writeAll(world, "a");
    using saving = new Saving(world, place);
    await saving.untilSaved();
    await writeAll(world, "b");
    afterB = await untilStored(world);
    await writeAll(world, "c");
    afterC = await untilStored(world);
    await writeAll(world, "d");
    await saving.stop();
  });
  afterAll(() => world[Symbol.asyncDispose]());

  /** A copy in which something has happened to the log that has the writes of "c". */
  async function spoiled(spoil: (path: string) => Promise<unknown>): Promise<[string, string]> {
    const copy = newPath();
    await cp(place, copy, { recursive: true });
    const hasC = async (name: string): Promise<boolean> => {
      const [piece] = await Array.fromAsync(
        readPiece(join(copy, name), name, (await encryptionOf({})).encrypt),
      );
      return Buffer.from(piece as Uint8Array).includes("/app/c");
    };
    const logs = (await readdir(copy)).filter((name) => name.includes("-log-"));
    const name = logs[(await Promise.all(logs.map(hasC))).indexOf(true)] as string;
    await spoil(join(copy, name));
    return [copy, name];
  }

  test("is listed with its times, audited once, and verified", async () => {
    const [{ from, until }] = JSON.parse(await printed(["backup", "list", place, "-w=json"]));
    expect([from <= afterB, afterC < until]).toEqual([true, true]);
    const audited = world.lines.filter(({ message }) => message === "audit");
    expect(audited.map(({ action }) => action)).toEqual(["LogRead", "StateCopy"]);
    expect(await printed(["backup", "verify", place])).toMatch(
      /revision 9, .* matched the cluster [1-9]/,
    );
    for (const to of ["2020-01-01T00:00:00Z", "2100-01-01T00:00:00Z"]) {
      const { exit, err } = await control(["backup", "restore", place, `--to=${to}`]);
      expect([exit, err]).toEqual([
        1,
        expect.stringContaining(`--to can restore ${from} to ${until}`),
      ]);
    }
  });

  test("restores a second, or the newest state, as a new cluster", async () => {
    await using early = await restored(place, [`--to=${afterB}`]);
    expect(await readAll(early)).toEqual(["a b b", "a b", "b", "b", "a b", "a b"]);
    await using late = await restored(place);
    expect(await readAll(late)).toEqual(["a b c d d", "a b c d", "d", "d", "a b c d", "a b c d"]);
  });

  const flipped = async (path: string): Promise<void> => {
    const bytes = await readFile(path);
    bytes[bytes.length >> 1] = ~(bytes[bytes.length >> 1] as number);
    await writeFile(path, bytes);
  };
  /** With good checksums, as a version would write it that executes commands otherwise. */
  const diverged = async (path: string): Promise<void> => {
    const [name, { encrypt }] = [path.replace(/.*\//, ""), await encryptionOf({})];
    const [bytes] = await Array.fromAsync(readPiece(path, name, encrypt));
    const piece = LogPiece.decode(bytes as Uint8Array);
    const entries = piece.entries.map(({ term }) => ({ term, command: new Uint8Array(0) }));
    await writePiece(path, name, [LogPiece.encode({ ...piece, entries })], encrypt);
  };

  test.for([
    ["a wrong bit", flipped, " is damaged: "],
    ["a piece that is cut off", (path: string) => truncate(path, 40), " is damaged: "],
    ["an empty piece", (path: string) => truncate(path, 0), " is damaged: "],
    ["a replay that differs", diverged, "replay differs from the member's state"],
    [
      "a renamed piece",
      (path: string) => rename(path, path.replace(/-log-(\d+)-/, "-log-$1-1")),
      " is damaged: ",
    ],
    ["a missing piece", (path: string) => rm(path), " are missing, between quorate-"],
  ] as const)("names %s, and does not restore around it", async ([, spoil, text]) => {
    const [copy] = await spoiled(spoil);
    const dataDir = newPath();
    for (const words of [
      ["verify"],
      ["restore", `--data-dir=${dataDir}`],
      ["restore", `--data-dir=${dataDir}`, `--to=${afterC}`],
    ]) {
      const { exit, err } = await control(["backup", ...words, copy]);
      expect([exit === 0, err]).toEqual([false, expect.stringContaining(text)]);
      expect(err).toMatch(/quorate-\S+-log-\S+\.zst/);
    }
    await expect(readdir(dataDir)).rejects.toThrow("ENOENT");
    await printed(["backup", "restore", copy, `--data-dir=${dataDir}`, `--to=${afterB}`]);
  });

  test("restores chosen prefixes, databases and tables into the running cluster", async () => {
    const restore = ["backup", "restore", place, `--to=${afterB}`];
    const chosen = [...restore, "--prefix", "/app/", "--databases=0,memcached", "--tables=Orders"];
    const before = await readAll(world);
    expect(await world.ctl(...chosen, "--dry-run")).toBe(
      "- /app/c\n- /app/d\nnothing was written\n",
    );
    const absent = await world.run(...restore, "--databases=0", "--tables=Absent", "--yes");
    expect(absent.err).toContain("there was no table Absent");
    expect(await readAll(world)).toEqual(before);
    using running = new RunningControl([...world.flags, ...chosen, "--yes"]);
    expect(await running.end()).toMatchObject({ exit: 0, err: "" });
    expect(await readAll(world)).toEqual(["a b d", "a b", "d", "b", "a b", "a b c d"]);
    await writeAll(world, "e");
    // What it has replaced is in the trash.
    expect((await world.ctl("trash", "list")).match(/DeleteTable|FLUSHDB|flush_all/g)).toHaveLength(
      3,
    );
  });
});

test("goes on after its own kill, and closes a gap with a full backup", async () => {
  const [place, dataDir] = [newPath(), newPath()];
  let beforeGap: string;
  {
    await using world = await UndoWorld.start({ dataDir });
    using first = new Saving(world, place);
    await first.untilSaved();
    first.kill("SIGKILL");
    await world.redis.set("k", "while it was down");
    using second = new Saving(world, place);
    beforeGap = await untilStored(world);
    await second.stop();
    expect([second.out.includes("Saved"), second.err]).toEqual([false, ""]);
  }
  // Founded anew, with the same id, and a log that is longer than the old one.
  await rm(dataDir, { recursive: true });
  await using world = await UndoWorld.start({ dataDir });
  for (let count = 0; count < 30; count++) {
    await world.redis.set("other", count);
  }
  using third = new Saving(world, place);
  await third.untilSaved();
  await third.stop();
  expect(third.err).toContain("the members no longer have the log since");
  await using old = await restored(place, [`--to=${beforeGap}`]);
  expect(await old.redis.mget("k", "other")).toEqual(["while it was down", null]);
  await using young = await restored(place);
  expect(await young.redis.mget("k", "other")).toEqual([null, "29"]);
});

test("is encrypted in a bucket, outlasts its outage, and keeps the log of the newest backups", async () => {
  await using world = await UndoWorld.start({ dataDir: newPath() });
  await using server = await S3Server.start();
  const [place, env, identity] = [
    "s3://backups/log",
    server.environment,
    await generateX25519Identity(),
  ];
  const flags = [`--encrypt-to=${await identityToRecipient(identity)}`, "--every=2s", "--keep=2"];
  using saving = new Saving(world, place, flags, env);
  await saving.untilSaved(3);
  server.fault = () => 403;
  await world.redis.set("k", "during the outage");
  await expect.poll(() => saving.err, patiently).toContain("(403)");
  server.fault = () => undefined;
  await untilStored(world);
  await saving.stop();
  expect(saving.out).toMatch(/^Removed \d+ older files/m);
  const heads = [...server.objects.values()].map((bytes) => bytes.toString("latin1", 0, 21));
  expect(new Set(heads)).toEqual(new Set(["age-encryption.org/v1"]));
  const verify = async (...words: string[]) => {
    using running = new RunningControl(["backup", "verify", place, ...words], { env });
    return await running.end();
  };
  expect((await verify()).err).toContain("is encrypted");
  const keyFile = newPath();
  await writeFile(keyFile, await generateX25519Identity());
  expect((await verify(`--identity=${keyFile}`)).err).toContain("encrypted to another key");
  await writeFile(keyFile, `# created: today\r\n${identity}\r\n`);
  expect(await verify(`--identity=${keyFile}`)).toMatchObject({
    exit: 0,
    out: expect.stringMatching(/, [1-9]\d* records/),
  });
});

test("a snapshot can be encrypted, verified and restored as well", async () => {
  await using world = await UndoWorld.start({ dataDir: newPath() });
  const [place, keyFile, identity] = [newPath(), newPath(), await generateX25519Identity()];
  await world.ctl("put", "k", "a plain value");
  const mistaken = await world.run("backup", "save", place, `--encrypt-to=${identity}`);
  expect([mistaken.exit, mistaken.err.includes(identity)]).toEqual([128, false]);
  await world.ctl("backup", "save", place, `--encrypt-to=${await identityToRecipient(identity)}`);
  const [name = ""] = await readdir(place);
  expect((await readFile(join(place, name))).includes("a plain value")).toBe(false);
  for (const [, bytes] of encodingsOf(`# key\n${identity}\n`)) {
    await writeFile(keyFile, bytes);
    expect(await printed(["backup", "fetch", place, newPath(), `--identity=${keyFile}`])).toContain(
      "revision 2",
    );
  }
  expect(await printed(["backup", "verify", place, `--identity=${keyFile}`])).toContain(
    `Verified ${name}`,
  );
  await using again = await restored(place, [`--identity=${keyFile}`]);
  expect(await again.ctl("get", "k")).toBe("k\na plain value\n");
  expect((await control(["backup", "restore", place, "--to=1s ago"])).err).toContain(
    "no continuous backup",
  );
});
