// Data directories written by released versions, opened by this one: everything is in them.

import { execFileSync } from "node:child_process";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type Client, keyBytes, prefixRange } from "../../src/client/transport/index.ts";
import { checkData, restoreFile } from "../../src/server/snapshot-files.ts";
import { type EmbeddedNode, startNode } from "../../src/server/index.ts";
import { checksum } from "../../src/storage/checksum.ts";
import { AlarmRequestAlarmAction, AlarmType, EventType } from "../../src/wire/index.ts";
import { freePorts } from "../support/ports.ts";
import {
  asUser,
  compactedAt,
  keptTtlSeconds,
  largeValue,
  leasesOf,
  type Part,
  parts,
  rootUser,
  userOf,
} from "./contents.ts";
import { dataStoreUsers, readDataStore, redisAt } from "./data-store-contents.ts";
import { vi } from "vitest";
import { MigratingStore } from "../../src/state/apply/index.ts";

const archives = fileURLToPath(new URL("data", import.meta.url));
const files = await readdir(archives);
const releasesWith = (ending: string): string[] =>
  files.filter((name) => name.endsWith(ending)).map((name) => name.replace(ending, ""));
const releases = releasesWith(".tar.gz");
const withDataStore = releasesWith(".txt");

async function expectDataStoreOf(release: string, { clientUrl }: EmbeddedNode): Promise<void> {
  expect(await readDataStore(Number(new URL(clientUrl).port))).toBe(
    await readFile(join(archives, `${release}.txt`), "utf8"),
  );
}

async function unpacked(release: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-release-"));
  execFileSync("tar", ["-xzf", join(archives, `${release}.tar.gz`), "-C", directory]);
  return directory;
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** What is left of the history of a part, which begins at revision `first`. */
function historyOf(part: Part, first: number): string[] {
  const { kept } = leasesOf(part);
  const events = [
    "put counted 1",
    "put counted 2",
    "put counted 3",
    "put counted 4",
    `put leased while the lease lives (lease ${kept})`,
    `put revoked goes with its lease (lease ${leasesOf(part).revoked})`,
    "delete revoked",
    "put large (300000 bytes)",
    "put deleted short-lived",
    "delete deleted",
  ].map((event, at) => `${first + at} ${event}`);
  const together = first + events.length;
  events.push(`${together} put txn-a together`, `${together} put txn-b together`);
  return events.filter((event) => Number.parseInt(event, 10) > compactedAt.log);
}

async function readHistory(client: Client, part: Part, last: number): Promise<string[]> {
  const found: string[] = [];
  const range = prefixRange(`${part}/`);
  for await (const reply of client.watch({ ...range, startRevision: compactedAt.log + 1 })) {
    for (const { type, kv } of reply.events) {
      const { key, value, lease, modRevision } = kv ?? expect.fail("an event without a key");
      const name = textOf(key).slice(part.length + 1);
      const text = value.length > 1_000 ? `(${value.length} bytes)` : textOf(value);
      const held = lease === 0n ? "" : ` (lease ${lease})`;
      const isPut = type === EventType.PUT;
      found.push(`${modRevision} ${isPut ? `put ${name} ${text}${held}` : `delete ${name}`}`);
    }
    if (found.at(-1)?.startsWith(`${last} `) === true) {
      break;
    }
  }
  return found;
}

describe.each(releases)("a data directory of %s", (release) => {
  let directory: string;
  let node: EmbeddedNode;
  const hasDataStore = withDataStore.includes(release);
  const asRoot = <T>(work: (client: Client) => Promise<T>): Promise<T> =>
    asUser(node.clientUrl, rootUser, work);

  const open = async (): Promise<void> => {
    node = await startNode({ name: "first", dataDir: directory });
  };

  beforeAll(async () => {
    directory = await unpacked(release);
  });
  afterAll(async () => {
    await node?.close();
    await rm(directory, { recursive: true, force: true });
  });

  it("has no fault, and belongs to whom it did", async () => {
    const findings: string[] = [];
    const { owner } = await checkData(directory, {
      onFinding: ({ what }) => findings.push(what),
      onProgress: () => undefined,
    });
    expect(findings).toEqual([]);
    await open();
    const { header } = await asRoot((client) => client.status(node.clientUrl));
    expect(owner).toBe(
      `member ${header?.memberId.toString(16)} of cluster ${header?.clusterId.toString(16)}`,
    );
  });

  it.each(parts)("has the keys in its %s, with their history and versions", async (part) => {
    await asRoot(async (client) => {
      const { kvs } = await client.range(prefixRange(`${part}/`));
      expect(kvs.map(({ key, version }) => `${textOf(key)} ${version}`)).toEqual([
        `${part}/counted 4`,
        `${part}/large 1`,
        `${part}/leased 1`,
        `${part}/txn-a 1`,
        `${part}/txn-b 1`,
      ]);
      expect(Buffer.compare(kvs[1]?.value ?? new Uint8Array(0), largeValue)).toBe(0);
      const first = part === "state" ? 2 : 13;
      expect(await readHistory(client, part, first + 10)).toEqual(historyOf(part, first));
    });
  });

  it("is compacted where it was", async () => {
    await asRoot(async (client) => {
      const key = keyBytes("state/counted");
      const { kvs } = await client.range({ key, revision: compactedAt.log });
      expect(kvs.map(({ value }) => textOf(value))).toEqual(["3"]);
      await expect(client.range({ key, revision: compactedAt.state })).rejects.toMatchObject({
        code: "compacted",
      });
    });
  });

  it.each(parts)("has the leases in its %s, with their keys", async (part) => {
    await asRoot(async (client) => {
      const { kept, revoked } = leasesOf(part);
      const lease = await client.leaseTimeToLive({ id: kept, keys: true });
      expect(lease).toMatchObject({ grantedTtl: keptTtlSeconds });
      expect(lease.ttl).toBeGreaterThan(keptTtlSeconds / 10);
      expect(lease.keys.map(textOf)).toEqual([`${part}/leased`]);
      expect((await client.leaseTimeToLive({ id: revoked })).ttl).toBe(-1);
    });
  });

  it("has the users and roles, with their passwords and permissions", async () => {
    await asRoot(async (client) => {
      expect((await client.authStatus()).enabled).toBe(true);
      expect((await client.userList()).users).toEqual(
        ["log-user", "root", "state-user", ...(hasDataStore ? dataStoreUsers : [])].sort(),
      );
      expect((await client.roleList()).roles).toEqual(["log-user", "root", "state-user"]);
    });
    for (const part of parts) {
      await asUser(node.clientUrl, userOf(part), async (client) => {
        expect((await client.range({ key: keyBytes(`${part}/counted`) })).count).toBe(1);
        await expect(client.range({ key: keyBytes("other") })).rejects.toMatchObject({
          code: "permissionDenied",
        });
      });
    }
  });

  it("has the alarm, and takes writes when that is disarmed", async () => {
    await asRoot(async (client) => {
      const { alarms } = await client.alarm({ action: AlarmRequestAlarmAction.GET });
      expect(alarms.map(({ alarm }) => alarm)).toEqual([AlarmType.CORRUPT]);
      const action = AlarmRequestAlarmAction.DEACTIVATE;
      await client.alarm({ action, ...(alarms[0] ?? expect.fail("no alarm")) });
      const { header } = await client.put({ key: keyBytes("new"), value: keyBytes("one") });
      expect(header?.revision).toBe(24);
    });
  });

  it.each(withDataStore.filter((each) => each === release))(
    "answers Redis and Memcached clients as %s did before it was killed",
    async () => {
      await expectDataStoreOf(release, node);
    },
  );

  it.each(withDataStore.filter((each) => each === release))(
    "migrates the data store of %s once the level has risen, and answers the same",
    async () => {
      using steps = vi.spyOn(MigratingStore.prototype, "copyStep");
      await node.close();
      await open();
      // Any write raises it.
      const redis = redisAt(Number(new URL(node.clientUrl).port));
      await redis.del("nothing").finally(() => redis.disconnect());
      await expect.poll(() => steps.mock.results.at(-1)?.value, { timeout: 20_000 }).toBe(false);
      await expectDataStoreOf(release, node);
      await node.close();
      const onFinding = ({ what }: { readonly what: string }) => expect.fail(what);
      await checkData(directory, { onFinding, onProgress: () => undefined });
      await open();
    },
  );

  it("has it all when this version has written it again", async () => {
    await node.close();
    await open();
    await asRoot(async (client) => {
      expect((await client.range(prefixRange(""))).count).toBe(11);
      expect(await readHistory(client, "state", 12)).toEqual(historyOf("state", 2));
    });
    if (hasDataStore) {
      await expectDataStoreOf(release, node);
    }
  });
});

it.each(releasesWith(".db.gz"))("restores a backup of %s whole", async (release) => {
  const directory = await mkdtemp(join(tmpdir(), "quorate-release-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [backup, dataDir] = [join(directory, "backup.db"), join(directory, "data")];
  await writeFile(backup, gunzipSync(await readFile(join(archives, `${release}.db.gz`))));
  const peerUrls = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  await restoreFile(backup, {
    dataDirectory: dataDir,
    name: "first",
    initialCluster: `first=${peerUrls}`,
    advertisePeerUrls: peerUrls,
    token: "etcd-cluster",
    skipHashCheck: false,
    bumpRevision: 0,
    markCompacted: false,
  });
  await using node = await startNode({ name: "first", dataDir, peerUrls });
  await expectDataStoreOf(release, node);
  await asUser(node.clientUrl, rootUser, async (client) => {
    expect(await readHistory(client, "log", 23)).toEqual(historyOf("log", 13));
    expect((await client.leases()).leases).toHaveLength(2);
  });
});

describe("a data directory of a later version", () => {
  it("is refused in words that say so, and stays as it is", async () => {
    const directory = await unpacked("bea8550");
    onTestFinished(() => rm(directory, { recursive: true }));
    const pointer = join(directory, "CURRENT");
    const [line = ""] = (await readFile(pointer, "utf8")).split("\n");
    const later = line.replace('"format":1', '"format":5,"new":[]');
    const sum = checksum(Buffer.from(later)).toString(16).padStart(8, "0");
    await writeFile(pointer, `${later}\n${sum}\n`);
    const refusal = "came with a later version of Quorate";
    await expect(startNode({ dataDir: directory })).rejects.toThrow(refusal);
    const options = { onFinding: () => undefined, onProgress: () => undefined };
    await expect(checkData(directory, options)).rejects.toThrow(refusal);
    expect(await readFile(pointer, "utf8")).toBe(`${later}\n${sum}\n`);
    expect(await readdir(directory)).toEqual(["CURRENT", "state-1", "wal"]);
  });
});
