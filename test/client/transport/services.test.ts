// The calls of the Election, Lock and Maintenance services, and what streams do when they fail.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../../src/base/index.ts";
import {
  type Client,
  ClientClosedError,
  connect,
  prefixRange,
} from "../../../src/client/transport/index.ts";
import { type EmbeddedNode, startNode } from "../../../src/server/start-node.ts";
import { startTestCluster, type TestMember } from "../../../src/testing/index.ts";
import {
  DowngradeRequestDowngradeAction,
  type LeaderResponse,
  PermissionType,
} from "../../../src/wire/index.ts";

/** Members in memory give no snapshots. */
const directory = mkdtempSync(join(tmpdir(), "quorate-services-"));
let node: EmbeddedNode;
let client: Client;

beforeAll(async () => {
  node = await startNode({ dataDir: join(directory, "open") });
  client = connect({ endpoints: [node.clientUrl] });
});
afterAll(async () => {
  client.close();
  await node.close();
  rmSync(directory, { recursive: true });
});

async function newLease(granting = client): Promise<bigint> {
  return (await granting.leaseGrant({ ttl: 60 })).id;
}

function valueOf(reply: LeaderResponse | undefined): string {
  return fromUtf8(reply?.kv?.value ?? utf8("none"));
}

it("an election is won, proclaimed, observed and given up", async () => {
  const name = utf8("election");
  await expect(client.leader({ name })).rejects.toThrow("no leader");
  const { leader } = await client.campaign({ name, lease: await newLease(), value: utf8("a") });
  const seen = client.observe({ name });
  expect(valueOf((await seen.next()).value)).toBe("a");
  const second = client.campaign({ name, lease: await newLease(), value: utf8("b") });
  await client.proclaim({ leader, value: utf8("a again") });
  expect(valueOf((await seen.next()).value)).toBe("a again");
  expect(valueOf(await client.leader({ name }))).toBe("a again");
  await client.resign({ leader });
  await second;
  expect(valueOf((await seen.next()).value)).toBe("b");
  await expect(client.proclaim({ leader, value: utf8("late") })).rejects.toThrow("not leader");
  await seen.return(undefined);
});

it("an observer fails as closed when its client is closed", async () => {
  const own = connect({ endpoints: [node.clientUrl] });
  const name = utf8("closing");
  await own.campaign({ name, lease: await newLease() });
  const seen = own.observe({ name });
  await seen.next();
  const waiting = seen.next();
  own.close();
  await expect(waiting).rejects.toThrow(ClientClosedError);
  await expect(own.observe({ name }).next()).rejects.toThrow(ClientClosedError);
});

it("an observer that begins again goes to another member than one that is cut off", async () => {
  await using cluster = await startTestCluster(3);
  const leader = await cluster.leader();
  const away = cluster.members.find((member) => member !== leader) as TestMember;
  await using observing = connect({ endpoints: [away.endpoint, leader.endpoint] });
  const name = utf8("moving");
  await observing.campaign({ name, lease: await newLease(observing), value: utf8("a") });
  const seen = observing.observe({ name });
  await seen.next();
  await cluster.isolate(away);
  await expect(seen.next()).rejects.toThrow("no leader");
  expect(valueOf((await observing.observe({ name }).next()).value)).toBe("a");
});

it("a lock is passed on by unlock", async () => {
  const name = utf8("lock");
  const { key } = await client.lock({ name, lease: await newLease() });
  const second = client.lock({ name, lease: await newLease() });
  const unlocked = await client.unlock({ key });
  expect((await second).header?.revision).toBeGreaterThanOrEqual(unlocked.header?.revision ?? 0);
  expect((await client.range({ key })).count).toBe(0);
});

it("a member tells its hash and its snapshot, also to a client of other endpoints", async () => {
  const endpoint = new URL(node.clientUrl).host;
  const before = await client.hash(endpoint);
  await client.put({ key: utf8("hashed") });
  expect((await client.hash(endpoint)).hash).not.toBe(before.hash);
  let sizeBytes = 0;
  for await (const { blob } of client.snapshot(endpoint)) {
    sizeBytes += blob.length;
  }
  expect(sizeBytes).toBeGreaterThan(0);
});

it("a downgrade is cancelled, and no version is valid for one", async () => {
  const { CANCEL, VALIDATE } = DowngradeRequestDowngradeAction;
  expect((await client.downgrade({ action: CANCEL })).version).toBe("3.6");
  const validated = client.downgrade({ action: VALIDATE, version: "3.5" });
  await expect(validated).rejects.toThrow("invalid downgrade target version");
});

it("renewals of one lease at once are all answered, also when one is given up", async () => {
  const id = await newLease();
  await client.leaseKeepAliveOnce(id);
  const stop = new AbortController();
  const renewals = [{}, { signal: stop.signal }, {}, {}].map((options) =>
    client.leaseKeepAliveOnce(id, options).then(
      ({ ttl }) => ttl,
      (error: Error) => error.name,
    ),
  );
  stop.abort();
  expect(await Promise.all(renewals)).toEqual([60, "AbortError", 60, 60]);
});

it("a watch tells that it is open, if that is wanted", async () => {
  const key = utf8("created");
  await using watcher = client.watch({ key }, { createdNotify: true });
  const replies = watcher[Symbol.asyncIterator]();
  expect((await replies.next()).value).toMatchObject({ created: true, events: [] });
  await watcher.opened();
  await client.put({ key });
  expect((await replies.next()).value?.events).toHaveLength(1);
});

describe("with users", () => {
  let secured: EmbeddedNode;
  let root: Client;
  const as = (username: string): Client =>
    connect({ endpoints: [secured.clientUrl], auth: { username, password: "secret" } });

  beforeAll(async () => {
    secured = await startNode({ dataDir: join(directory, "secured") });
    root = as("root");
    for (const name of ["root", "saver", "ada"]) {
      await root.userAdd({ name, password: "secret" });
    }
    await root.roleAdd({ name: "own" });
    const perm = { permType: PermissionType.READWRITE, ...prefixRange("own/") };
    await root.roleGrantPermission({ name: "own", perm });
    await root.userGrantRole({ user: "root", role: "root" });
    await root.userGrantRole({ user: "saver", role: "root" });
    await root.userGrantRole({ user: "ada", role: "own" });
    await root.authEnable();
  });
  afterAll(async () => {
    root.close();
    await secured.close();
  });

  it("streams log in again when their token is void", async () => {
    await using user = as("saver");
    const name = utf8("election");
    await user.campaign({ name, lease: await newLease(user) });
    for (const stream of [
      user.observe({ name }),
      user.rangeStream({ key: name }),
      user.snapshot(secured.clientUrl),
    ]) {
      await root.userChangePassword({ name: "saver", password: "secret" });
      expect((await stream.next()).done).toBe(false);
      await stream.return(undefined);
    }
  });

  it("a renewal that is denied does not fail those of other leases", async () => {
    await using ada = as("ada");
    const [foreign, own] = [await newLease(root), await newLease(ada)];
    await root.put({ key: utf8("foreign"), lease: foreign });
    const renewals = [foreign, own].map((id) =>
      ada.leaseKeepAliveOnce(id).then(
        ({ ttl }) => ttl,
        (error: Error) => error.name,
      ),
    );
    expect(await Promise.all(renewals)).toEqual(["PermissionDeniedError", 60]);
  });
});
