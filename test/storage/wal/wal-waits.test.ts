// What an append waits for, and what it must not wait for. These tests watch or hold up the calls
// that reach the file system.

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import type { LogIndex } from "../../../src/base/index.ts";
import { openWal } from "../../../src/storage/index.ts";
import type { Wal } from "../../../src/storage/wal/wal-contract.ts";
import {
  listSegments,
  prepareSegment,
  segmentPath,
} from "../../../src/storage/wal/wal-segments.ts";
import { entries, hardState, meta, newWal, recover, temporaryDirectory } from "./wal-fixtures.ts";

const segmentSizeBytesMax = 4096;
const mebibyte = 1024 * 1024;

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

async function append(wal: Wal, first: number, last: number): Promise<void> {
  for (let from = first; from <= last; from += 10) {
    const state = from === 1 ? hardState(2, 7n, 0) : undefined;
    await wal.append({
      hardState: state,
      entries: entries(from, from + 9, 2),
      snapshot: undefined,
    });
  }
}

async function filledLog(lastIndex: number): Promise<{ path: string; wal: Wal }> {
  const path = await newWal(await temporaryDirectory(), segmentSizeBytesMax);
  const { wal } = await openWal(path, { segmentSizeBytesMax });
  await append(wal, 1, lastIndex);
  return { path, wal };
}

function beforeEachRemoval(hook: (path: string) => Promise<void>): void {
  const { rm } = fs.promises;
  vi.spyOn(fs.promises, "rm").mockImplementation(async (path, options) => {
    if (String(path).endsWith(".wal")) {
      await hook(String(path));
    }
    await rm(path, options);
  });
  syncBuiltinESMExports();
}

test("a write is on its way when append returns", async () => {
  const { wal } = await filledLog(10);
  const write = vi.spyOn(fs, "write");
  syncBuiltinESMExports();
  const appended = append(wal, 11, 20);
  expect(write).toHaveBeenCalledOnce();
  await appended;
  await wal.close();
});

test("appends go on while segments are removed, oldest first, and closing waits", async () => {
  const { path, wal } = await filledLog(400);
  const [begun, allowed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const removed: string[] = [];
  beforeEachRemoval((file) => {
    removed.push(file);
    begun.resolve();
    return allowed.promise;
  });
  const marks = [wal.markSnapshot(meta(300, 2), 300 as LogIndex)];
  await begun.promise;
  await append(wal, 401, 700);
  marks.push(wal.markSnapshot(meta(600, 2), 600 as LogIndex));
  await append(wal, 701, 800);
  expect(removed).toEqual([segmentPath(path, 1)]);

  const closed = wal.close();
  allowed.resolve();
  await closed;
  const [first] = await listSegments(path);
  await Promise.all(marks);
  expect(first).toBe(removed.length + 1);
  expect(removed.length).toBeGreaterThan(5);
  expect(removed).toEqual(removed.toSorted());
  const found = await recover(path, segmentSizeBytesMax);
  expect(found.hardState).toMatchObject({ term: 2, vote: 7n });
  expect(found.entries).toEqual(entries(601, 800, 2));
});

test("a crash between any two removals leaves all that was appended meanwhile", async () => {
  const { path, wal } = await filledLog(400);
  const lastIndexes = new Map<string, number>();
  let lastIndex = 400;
  beforeEachRemoval(async () => {
    await append(wal, lastIndex + 1, lastIndex + 100);
    lastIndex += 100;
    const copy = await temporaryDirectory();
    for (const name of fs.readdirSync(path).filter((each) => each.endsWith(".wal"))) {
      fs.copyFileSync(join(path, name), join(copy, name));
    }
    lastIndexes.set(copy, lastIndex);
  });
  await wal.markSnapshot(meta(400, 2), 401 as LogIndex);
  await wal.close();
  expect(lastIndexes.size).toBeGreaterThan(2);
  for (const [copy, last] of lastIndexes) {
    expect((await recover(copy, segmentSizeBytesMax)).entries).toEqual(entries(401, last, 2));
  }
});

test("a removal that fails ends the log, and leaves no hole in it", async () => {
  const { path, wal } = await filledLog(400);
  beforeEachRemoval(vi.fn<() => Promise<void>>().mockRejectedValueOnce(new Error("EIO")));
  await Promise.all(
    [200, 390].map((index) =>
      expect(wal.markSnapshot(meta(index, 2), index as LogIndex)).rejects.toThrow("EIO"),
    ),
  );
  await expect(append(wal, 401, 410)).rejects.toThrow("EIO");
  await wal.close();
  expect((await recover(path, segmentSizeBytesMax)).entries.at(-1)?.index).toBe(400);
});

test.for([
  [300, 32 * 1024],
  [10_000, 96 * 1024],
  [5 * mebibyte, mebibyte],
] as const)("beside batches of %i bytes, zeros come in pieces of %i", async ([batch, piece]) => {
  const directory = await temporaryDirectory();
  const write = vi.spyOn(fs, "write");
  syncBuiltinESMExports();
  const sizeBytes = 2 * mebibyte + 4096;
  await prepareSegment(directory, 1, sizeBytes, () => batch);
  const lengths = write.mock.calls.map(([, bytes]) => bytes.length);
  expect(Math.max(...lengths)).toBe(piece);
  // A hole would read as zeros too, but has no blocks yet.
  expect(lengths.reduce((sum, length) => sum + length)).toBe(sizeBytes);
  expect(fs.statSync(segmentPath(directory, 1)).size).toBe(sizeBytes);
});

test.for([
  [300, 8],
  [mebibyte / 2, 2],
  [Number.POSITIVE_INFINITY, 1],
] as const)("beside batches of %d bytes, 8 MiB of zeros take %i syncs", async ([batch, count]) => {
  const directory = await temporaryDirectory();
  const [write, sync] = [vi.spyOn(fs, "write"), vi.spyOn(fs, "fdatasync")];
  syncBuiltinESMExports();
  await prepareSegment(directory, 1, 8 * mebibyte, () => batch);
  expect(sync).toHaveBeenCalledTimes(count);
  expect(sync.mock.invocationCallOrder.at(-1)).toBeGreaterThan(
    Math.max(...write.mock.invocationCallOrder),
  );
});

test("segments get zeros only while batches are small, and the log is read from both kinds", async () => {
  const sizeBytes = 2 * mebibyte;
  const path = await newWal(await temporaryDirectory(), sizeBytes);
  const { wal } = await openWal(path, { segmentSizeBytesMax: sizeBytes });
  await append(wal, 1, 10);
  const write = vi.spyOn(fs, "write");
  syncBuiltinESMExports();
  const written = entries(1, 10, 2).map(({ data }) => data);
  /** Bytes that reach the files for each byte of entries. */
  const amplification = async (count: number, batchBytes: number): Promise<number> => {
    write.mockClear();
    for (let left = count; left > 0; left--) {
      const data = new Uint8Array(batchBytes).fill(left);
      const index = written.push(data);
      const batch = [{ ...entries(index, index, 2)[0]!, data }];
      await wal.append({ hardState: undefined, entries: batch, snapshot: undefined });
    }
    // Not the lengths of the buffers, which may have been released.
    const lengths = write.mock.calls.map((call: readonly unknown[]) => Number(call[3]));
    return lengths.reduce((sum, length) => sum + length) / count / batchBytes;
  };
  await amplification(8, 500_000);
  expect(await amplification(20, 500_000)).toBeLessThan(1.01);
  expect(await amplification(200, 50_000)).toBeGreaterThan(1.5);
  await amplification(14, 500_000);
  await wal.close();
  const read = (await recover(path, sizeBytes)).entries.map(({ data }) => data);
  expect(Buffer.concat(read).equals(Buffer.concat(written))).toBe(true);
});
