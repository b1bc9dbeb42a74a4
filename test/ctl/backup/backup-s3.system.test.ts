// quoratectl backup with S3's protocol, against a server that fails in the ways that storages do.

import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { S3Store } from "../../../src/ctl/backup/s3-store.ts";
import { Quorate } from "../../../src/client/sdk/index.ts";
import { type Outcome, RunningControl } from "../../support/control.ts";
import { ClusterProcesses } from "../../support/processes.ts";
import { type Fault, S3Server } from "./s3-server.ts";

vi.setConfig({ testTimeout: 120_000 });

const old = "quorate-2026-01-01T00-00-00Z.db";
let directory: string;
let cluster: ClusterProcesses;
let save: string[];

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-s3-"));
  cluster = await ClusterProcesses.start(1);
  save = [`--endpoints=${cluster.endpoints[0]}`, "backup", "save"];
  const store = new Quorate({ endpoints: cluster.endpoints });
  // More than one part of an upload.
  for (let i = 0; i < 6; i++) {
    await store.put(`large/${i}`, randomBytes(500_000).toString("hex"));
  }
  store.close();
}, 120_000);

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await rm(directory, { recursive: true, force: true });
});

async function run(
  server: S3Server,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<Outcome> {
  using running = new RunningControl(args, { env: { ...server.environment, ...env } });
  return await running.end();
}

async function startWithOldBackup(): Promise<S3Server> {
  const server = await S3Server.start();
  server.objects.set(old, Buffer.from("old"));
  return server;
}

test("a backup is uploaded in parts with checksums, listed by pages, fetched and checked", async () => {
  await using server = await S3Server.start();
  const prefix = "the cluster+1/nightly";
  const place = `s3://backups/${prefix}`;
  const names = ["01", "02", "03"].map((day) => `quorate-2026-01-${day}T00-00-00Z.db`);
  for (const name of [...names, "others"]) {
    server.objects.set(`${prefix}/${name}`, Buffer.from("old"));
  }
  const { out } = await run(server, [...save, `${place}/`, "--keep=2"]);
  expect(out).toContain(`Removed ${names[0]}\nRemoved ${names[1]}\n`);
  expect(server.partSizes).toHaveLength(2);
  const newest = out.split(" ")[1];
  const list = ["backup", "list", place, `--s3-endpoint=${server.url}`];
  const listed = await run(server, list, { AWS_ENDPOINT_URL: `${server.url}/nowhere` });
  expect(listed.out.match(/quorate-\S+\.db/g)).toEqual([names[2], newest]);
  expect(server.objects.has(`${prefix}/others`)).toBe(true);
  const stored = server.objects.get(`${prefix}/${newest}`) ?? Buffer.alloc(0);
  const file = join(directory, "fetched.db");
  server.fault = (call, count) => (call === "GET" && count === 2 ? "cut" : undefined);
  expect((await run(server, ["backup", "fetch", place, file])).out).toContain("revision 7");
  expect((await readFile(file)).equals(stored)).toBe(true);
  stored.fill(1, 50_000, 50_010);
  expect(await run(server, ["backup", "fetch", place, file])).toMatchObject({ exit: 6 });
});

test("a 503 for each kind of request fails nothing", async () => {
  await using server = await startWithOldBackup();
  server.fault = (_call, count) => (count === 1 ? 503 : undefined);
  const saved = await run(server, [...save, "s3://backups", "--keep=1"]);
  expect(saved).toMatchObject({ exit: 0, err: "" });
  expect([...server.objects.keys()]).toEqual([saved.out.split(" ")[1]]);
});

test.each<Fault>([503, 403, "cut", "flip"])(
  "a backup that cannot be read back (%s) is kept, and so are the older ones",
  async (fault) => {
    await using server = await startWithOldBackup();
    server.fault = (call) => (call === "GET" ? fault : undefined);
    const failed = await run(server, [...save, "s3://backups", "--keep=1"]);
    expect(failed).toMatchObject({ exit: 6, err: expect.stringMatching(/read back.*It is kept/) });
    expect(server.objects.size).toBe(2);
  },
);

test("a backup that was not stored as sent is removed, and no other", async () => {
  await using server = await startWithOldBackup();
  server.damages = true;
  const failed = await run(server, [...save, "s3://backups", "--keep=1"]);
  expect(failed).toMatchObject({ exit: 6, err: expect.stringContaining("not stored as it was") });
  expect([...server.objects.keys()]).toEqual([old]);
});

test("a schedule outlives a storage that fails from its start", async () => {
  await using server = await S3Server.start();
  server.fault = () => 503;
  const args = [...save, "s3://backups", "--every=1s"];
  using running = new RunningControl(args, { env: server.environment });
  const printed = (): string => running.out + running.err;
  await expect.poll(printed, { timeout: 60_000 }).toContain("SlowDown (503)");
  server.fault = () => "garbage";
  await expect.poll(printed, { timeout: 60_000 }).toMatch(/^Error: (?!.*SlowDown)/m);
  server.fault = () => undefined;
  await expect.poll(printed, { timeout: 60_000 }).toContain("Saved ");
  running.kill("SIGTERM");
  expect((await running.end()).exit).toBe(0);
});

test("credentials of a role are fetched and renewed; wrong ones and none are named", async () => {
  await using server = await S3Server.start();
  const noKeys = { AWS_ACCESS_KEY_ID: "", AWS_SECRET_ACCESS_KEY: "" };
  const role = { ...noKeys, AWS_CONTAINER_CREDENTIALS_FULL_URI: `${server.url}/role` };
  expect(await run(server, [...save, "s3://backups"], role)).toMatchObject({ exit: 0 });
  expect(server.tokens.used.size).toBeGreaterThan(1);
  const list = ["backup", "list", "s3://backups"];
  const denied = await run(server, list, { AWS_SECRET_ACCESS_KEY: "wrong" });
  expect(denied).toMatchObject({ exit: 6, err: expect.stringContaining("SignatureDoesNotMatch") });
  expect((await run(server, list, noKeys)).err).toContain("set AWS_ACCESS_KEY_ID");
});

test("the parts of a large file are so large that 10,000 suffice, and a failed upload is aborted", async () => {
  await using server = await S3Server.start();
  Object.entries(server.environment).forEach(([name, value]) => vi.stubEnv(name, value));
  onTestFinished(() => void vi.unstubAllEnvs());
  const sizeBytes = 100 * 2 ** 30;
  const path = join(directory, "sparse.db");
  await writeFile(path, "");
  await truncate(path, sizeBytes);
  server.fault = (call) => (call === "PUT part" ? 403 : undefined);
  const place = { bucket: "backups", prefix: "", endpoint: server.url, region: "" };
  using store = new S3Store(place, new AbortController().signal);
  await expect(store.keep(old, path)).rejects.toThrow("AccessDenied");
  expect(Math.min(...server.partSizes) * 10_000).toBeGreaterThanOrEqual(sizeBytes);
  expect(server.calls.at(-1)).toBe("DELETE part");
});
