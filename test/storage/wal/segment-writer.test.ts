// With and without the page cache, a segment must hold the same bytes after each write.

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { afterEach, assert, expect, test, vi } from "vitest";
import { type Entry, SeededRng } from "../../../src/base/index.ts";
import { openWal } from "../../../src/storage/index.ts";
import { SegmentWriter, smallBatchesMin } from "../../../src/storage/wal/segment-writer.ts";
import { blockBytes } from "../../../src/storage/wal/wal-codec.ts";
import {
  prepareSegment,
  prepareSparseSegment,
  segmentPath,
} from "../../../src/storage/wal/wal-segments.ts";
import { chosenSeed } from "../../support/seed.ts";
import { brief, entry, newWal, recover, temporaryDirectory } from "./wal-fixtures.ts";

const mebibyte = 1024 * 1024;
const [ext4, xfs, nfs] = [0xef53, 0x5846_5342, 0x6969];
const nothing = new Uint8Array(0);
const { write } = fs;

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

function pretendFileSystem(type: number): void {
  vi.spyOn(fs.promises, "statfs").mockResolvedValue(Object.assign(fs.statfsSync("."), { type }));
  syncBuiltinESMExports();
}

async function newSegment(sizeBytes: number, type = ext4, prepare = prepareSegment) {
  const directory = await temporaryDirectory();
  await prepare(directory, 1, sizeBytes);
  pretendFileSystem(type);
  return segmentPath(directory, 1);
}

/** Notes how each durable write is made. With `directError`, direct ones fail with this code. */
function watchWrites(directError?: string): string[] {
  const ways: string[] = [];
  vi.spyOn(fs, "write").mockImplementation(((file: number, ...rest: unknown[]) => {
    const described = fs.readFileSync(`/proc/self/fdinfo/${file}`, "utf8");
    const flags = Number.parseInt(/flags:\s+(\d+)/.exec(described)?.[1] ?? "", 8);
    const isDirect = (flags & fs.constants.O_DIRECT) !== 0;
    if ((flags & fs.constants.O_DSYNC) !== 0) {
      ways.push(isDirect ? "direct" : "cached");
    }
    if (isDirect && directError !== undefined) {
      const done = rest.at(-1) as (error: Error) => void;
      done(Object.assign(new Error(directError), { code: directError }));
    } else {
      Reflect.apply(write, fs, [file, ...rest]);
    }
  }) as typeof write);
  syncBuiltinESMExports();
  return ways;
}

function descriptorsOf(path: string): number {
  return fs
    .readdirSync("/proc/self/fd")
    .filter((name) => fs.existsSync(`/proc/self/fd/${name}`))
    .filter((name) => fs.readlinkSync(`/proc/self/fd/${name}`) === path).length;
}

test.for([
  ["direct", ext4],
  ["direct", xfs],
  ["cached", nfs],
] as const)(
  "%s writes, on file systems of type %i, leave only their bytes",
  async ([way, type]) => {
    const rng = new SeededRng(chosenSeed());
    const path = await newSegment(mebibyte, type);
    const ways = watchWrites();
    const expected = Buffer.alloc(mebibyte);
    let writer = await SegmentWriter.open(path, nothing);
    let end = 0;
    for (let count = 1; count <= 60; count++) {
      const toBoundary = blockBytes - (end % blockBytes);
      const lengths = [1 + rng.below(300), toBoundary, toBoundary + 1, 1 + rng.below(15_000)];
      const bytes = new Uint8Array(lengths[rng.below(4)] ?? 0).map(() => 1 + rng.below(255));
      await writer.append(bytes, end);
      expected.set(bytes, end);
      end += bytes.length;
      // This also fills the page cache, which the next write must not leave outdated.
      expect(fs.readFileSync(path).equals(expected)).toBe(true);
      if (count % 7 === 0) {
        await writer.close();
        const lastBlock = expected.subarray(end - (end % blockBytes), end);
        writer = await SegmentWriter.open(path, lastBlock);
      }
    }
    await writer.close();
    expect(ways).toEqual(Array.from({ length: 60 }, () => way));
    expect(descriptorsOf(path)).toBe(0);
  },
);

test("a batch of several mebibytes is written whole, also beyond the file's end", async () => {
  const path = await newSegment(mebibyte);
  const ways = watchWrites();
  const bytes = Buffer.alloc(5 * mebibyte + 77, "abcdefg");
  const writer = await SegmentWriter.open(path, nothing);
  await writer.append(bytes.subarray(0, 100), 0);
  await writer.append(bytes.subarray(100, -10), 100);
  await writer.append(bytes.subarray(-10), bytes.length - 10);
  await writer.close();
  expect(new Set(ways)).toEqual(new Set(["direct"]));
  const padded = Buffer.concat([bytes], 5 * mebibyte + blockBytes);
  expect(fs.readFileSync(path).equals(padded)).toBe(true);
});

test.for([
  ["is sparse", mebibyte, prepareSparseSegment],
  ["ends within a block", 5_000, prepareSegment],
] as const)("a segment that %s is written through the cache", async ([, sizeBytes, prepare]) => {
  const path = await newSegment(sizeBytes, ext4, prepare);
  const ways = watchWrites();
  const writer = await SegmentWriter.open(path, nothing);
  await writer.append(Buffer.alloc(4_500, 1), 0);
  await writer.close();
  expect(ways).toEqual(["cached"]);
  expect(fs.statSync(path).size).toBe(sizeBytes);
});

test.for([false, true])("a log is cached while batches are large (reuse: %s)", async (isReused) => {
  const path = await newWal(await temporaryDirectory(), mebibyte);
  pretendFileSystem(ext4);
  const { wal } = await openWal(path, { segmentSizeBytesMax: mebibyte });
  if (isReused) {
    assert(wal.reuseSegments !== undefined);
    wal.reuseSegments();
  }
  const ways = watchWrites();
  const written: Entry[] = [];
  const wayAfter = async (count: number, sizeBytes: number): Promise<string | undefined> => {
    for (let left = count; left > 0; left--) {
      const entries = [entry(written.length + 1, 1, "x".repeat(sizeBytes))];
      written.push(...entries);
      await wal.append({ hardState: undefined, entries, snapshot: undefined });
    }
    return ways.at(-1);
  };
  expect(await wayAfter(1, 100_000)).toBe("direct");
  expect(await wayAfter(25, 100_000)).toBe("cached");
  expect(await wayAfter(120, 20_000)).toBe("direct");
  expect(await wayAfter(25, 100_000)).toBe("cached");
  expect(await wayAfter(smallBatchesMin + 1, 100)).toBe("direct");
  await wal.close();
  expect(brief((await recover(path, mebibyte)).entries)).toEqual(brief(written));
});

test.for([false, true])(
  "small batches turn a segment to direct writes, and no byte is lost (padded: %s)",
  async (isPadded) => {
    const rng = new SeededRng(chosenSeed());
    const ways = watchWrites();
    for (const lastKind of [0, 1, 2, 3]) {
      const path = await newSegment(mebibyte);
      const writer = await SegmentWriter.open(path, nothing, 100_000);
      const expected = Buffer.alloc(mebibyte);
      let end = 0;
      const append = async (length: number): Promise<void> => {
        expected.fill(1 + rng.below(255), end, end + length);
        const blockEnd = Math.ceil((end + length) / blockBytes) * blockBytes;
        const until = isPadded && !writer.isDirect ? blockEnd : end + length;
        await writer.append(expected.subarray(end, until), end);
        end += length;
      };
      await append(10);
      await append(40_000);
      for (let count = 1; count < smallBatchesMin; count++) {
        await append(1 + rng.below(1_500));
      }
      const toBoundary = blockBytes - (end % blockBytes);
      await append([1, toBoundary, toBoundary + 1, toBoundary + 9_000][lastKind] ?? 0);
      expect(new Set(ways.splice(0))).toEqual(new Set(["cached"]));
      for (const length of [10, 40_000, 10]) {
        await append(length);
      }
      await writer.close();
      expect(ways.splice(0)).toEqual(["direct", "direct", "direct"]);
      expect(fs.readFileSync(path).equals(expected)).toBe(true);
      expect(descriptorsOf(path)).toBe(0);
    }
  },
);

test("where the alignment is refused, this write and all later ones are cached", async () => {
  const path = await newSegment(mebibyte);
  const ways = watchWrites("EINVAL");
  const writer = await SegmentWriter.open(path, nothing);
  await writer.append(Buffer.from("first"), 0);
  await writer.append(Buffer.from("second"), 5);
  await writer.close();
  expect(ways).toEqual(["direct", "cached", "cached"]);
  expect(fs.readFileSync(path).toString("latin1", 0, 12)).toBe("firstsecond\0");
  expect(descriptorsOf(path)).toBe(0);
});

test.for(["EIO", "ENOSPC"])("a write that fails with %s is not made again", async (code) => {
  const writer = await SegmentWriter.open(await newSegment(mebibyte), nothing);
  const ways = watchWrites(code);
  await expect(writer.append(Buffer.from("first"), 0)).rejects.toThrow(code);
  await writer.close();
  expect(ways).toEqual(["direct"]);
});
