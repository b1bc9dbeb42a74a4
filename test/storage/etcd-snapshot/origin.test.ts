// The origin of a restored member follows from the data, whichever member saved it.

import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { SeededRng, utf8 } from "../../../src/base/index.ts";
import { type SnapshotContents, writeSnapshot } from "../../../src/storage/etcd-snapshot/index.ts";
import { decodeMembership, membershipKey } from "../../../src/state/membership/index.ts";
import { restoreSnapshot } from "../../../src/node/index.ts";
import { openDataDirectory } from "../../../src/storage/index.ts";
import { KeyValue, LeaseRecord, Role, User } from "../../../src/wire/index.ts";

const usual = {
  index: 9,
  remainingTtlSeconds: 0,
  key: "k",
  value: "v",
  lease: 7n,
  grantedTtlSeconds: 60,
  password: "p",
  enabled: true,
  data: "d",
  compactedRevision: 0,
  bumpRevision: 0,
};

async function* only<T>(row: T): AsyncGenerator<readonly T[]> {
  yield [row];
}

function contentsOf(parts: typeof usual): SnapshotContents {
  const [key, name] = [utf8(parts.key), utf8("root")];
  const pair = { key, value: utf8(parts.value), createRevision: 2, modRevision: 2, version: 1 };
  const keyValue = KeyValue.encode({ ...pair, lease: parts.lease });
  return {
    index: parts.index,
    term: 1,
    conf: { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false },
    storageVersion: "3.6.0",
    compactedRevision: parts.compactedRevision,
    members: [],
    removed: [],
    alarms: [],
    auth: { enabled: parts.enabled, revision: 3 },
    users: only([
      name,
      User.encode({ name, password: utf8(parts.password), roles: [], options: undefined }),
    ]),
    roles: only([name, Role.encode({ name, keyPermission: [] })]),
    leases: only([Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 7), LeaseRecord.encode({ ...parts, id: 7n })]),
    history: only({ revision: 2, sub: 0, isTombstone: false, keyValue }),
    data: only([Uint8Array.of(0xfe), utf8(parts.data)]),
  };
}

async function originOf(changes: Partial<typeof usual>): Promise<number> {
  const parts = { ...usual, ...changes };
  const directory = await mkdtemp(join(tmpdir(), "quorate-origin-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [path, dataDirectory] = [join(directory, "backup.db"), join(directory, "data")];
  const file = await open(path, "w");
  const write = async (position: number, bytes: Uint8Array): Promise<void> => {
    await file.write(bytes, 0, bytes.length, position);
  };
  await writeSnapshot({ write }, contentsOf(parts));
  await file.close();
  await restoreSnapshot(path, {
    dataDirectory,
    name: "a",
    members: [{ name: "a", peerUrls: ["http://localhost:2380"] }],
    token: "token",
    skipHashCheck: true,
    bumpRevision: parts.bumpRevision,
    markCompacted: false,
    rng: new SeededRng(parts.index),
  });
  const disk = await openDataDirectory(dataDirectory);
  const [record] = await disk.engine.getMany([membershipKey]);
  await disk.close();
  return decodeMembership(record as Uint8Array).origin;
}

/** It includes the feature level, so it changes with each release and not in between. */
const usualOrigin = 1_393_203_983;

test.each([{}, { index: 10 }, { remainingTtlSeconds: 30 }])(
  "is the same with %o",
  async (changes) => {
    expect(await originOf(changes)).toBe(usualOrigin);
  },
);

test.each([
  { value: "w" },
  { lease: 0n },
  { grantedTtlSeconds: 61 },
  { password: "q" },
  { enabled: false },
  { data: "e" },
  { compactedRevision: 2 },
  { bumpRevision: 1_000 },
])("is another with %o", async (changes) => {
  expect(await originOf(changes)).not.toBe(usualOrigin);
});

test("there is none for a snapshot of etcd with a key that the index would cut short", async () => {
  await expect(originOf({ key: "k".repeat(15.9 * 2 ** 20) })).resolves.not.toBe(usualOrigin);
  await expect(originOf({ key: "k".repeat(2 ** 24) })).rejects.toThrow(
    "the key at revision 2.0 has 16777216 bytes",
  );
});
