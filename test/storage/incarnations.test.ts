// What a data directory knows of itself and of the other members' directories.

import { cp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { toLogIndex, toMemberId } from "../../src/base/index.ts";
import { createDataDirectory, openDataDirectory } from "../../src/storage/index.ts";
import type { OwnIncarnation, PeerIncarnation } from "../../src/storage/index.ts";
import { identity, temporaryDirectory } from "./wal/wal-fixtures.ts";

const options = { segmentSizeBytesMax: 64 * 1024 };
const peer = toMemberId(7n);

function seen(start: number): PeerIncarnation {
  return { directoryId: 1n, start, nonce: BigInt(start), logIndex: toLogIndex(start) };
}

/** Opens the directory, remembers what is given, and closes it. */
async function use(
  path: string,
  ...remembered: readonly PeerIncarnation[]
): Promise<OwnIncarnation> {
  const directory = await openDataDirectory(path, identity, options);
  const { incarnations } = directory;
  await Promise.all(remembered.map((each) => incarnations.remember(peer, each)));
  await directory.close();
  return incarnations.own;
}

async function made(): Promise<string> {
  const path = join(await temporaryDirectory(), "data");
  await createDataDirectory(path, { identity, salt: 0x5a17 }, options);
  return path;
}

test("a directory keeps its id, counts its starts, and remembers the others", async () => {
  const path = await made();
  const first = await use(path, seen(1), seen(2), seen(3));
  const copy = `${path}-moved`;
  await cp(path, copy, { recursive: true });
  const second = await use(copy);
  expect([first.start, second.start]).toEqual([1, 2]);
  expect(second.directoryId).toBe(first.directoryId);
  expect(second.nonce).not.toBe(first.nonce);
  expect([first.earlierNonces, second.earlierNonces]).toEqual([[], [first.nonce]]);
  const directory = await openDataDirectory(copy, identity, options);
  expect(directory.incarnations.peer(peer)).toEqual(seen(3));
  await directory.close();
  expect((await use(await made())).directoryId).not.toBe(first.directoryId);
});

test.each([
  ["wal", "older"],
  ["incarnations", "newer"],
])("an older copy of %s alone is refused", async (part, age) => {
  const path = await made();
  await use(path);
  const copy = `${path}-copy`;
  await cp(path, copy, { recursive: true });
  await use(path);
  await use(path);
  await rm(join(path, part), { recursive: true });
  await cp(join(copy, part), join(path, part), { recursive: true });
  await expect(use(path)).rejects.toThrow(`the log is ${age} than the rest`);
});

test("a crash between the log's count and the directory's is none of that", async () => {
  const path = await made();
  await use(path);
  const copy = `${path}-copy`;
  await cp(path, copy, { recursive: true });
  await use(path);
  await cp(join(path, "wal", "start"), join(copy, "wal", "start"));
  expect((await use(copy)).start).toBe(2);
  expect((await use(copy)).start).toBe(3);
});

test("a directory made again where log and state were deleted is another one", async () => {
  const path = await made();
  const first = await use(path, seen(1));
  await Promise.all(
    ["wal", "state-1", "CURRENT"].map((name) => rm(join(path, name), { recursive: true })),
  );
  await writeFile(join(path, "unchecked"), "");
  await createDataDirectory(path, { identity, salt: 0x5a17 }, options);
  const again = await use(path);
  expect(again.start).toBe(1);
  expect(again.directoryId).not.toBe(first.directoryId);
});
