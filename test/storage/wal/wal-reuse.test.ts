// A log in files that 0.2.0 has reused: stale records are neither entries nor damage, and damage is
// still told from a torn write.

import { readdir, readFile, writeFile } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { basename, join } from "node:path";
import zlib from "node:zlib";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { CorruptionError, must, SeededRng } from "../../../src/base/index.ts";
import type { Entry, LogIndex } from "../../../src/base/index.ts";
import { openWal } from "../../../src/storage/index.ts";
import type { Wal } from "../../../src/storage/index.ts";
import { decodeSegmentHeader } from "../../../src/storage/wal/wal-codec.ts";
import { readLog } from "../../../src/storage/wal/wal-reader.ts";
import { listSegments, segmentPath } from "../../../src/storage/wal/wal-segments.ts";
import { chosenSeed } from "../../support/seed.ts";
import {
  brief,
  entry,
  meta,
  newWal,
  newWalOfVersion2,
  recover,
  temporaryDirectory,
} from "./wal-fixtures.ts";

const segmentSizeBytesMax = 32 * 1024;
const options = { segmentSizeBytesMax };
const sectorBytes = 512;
const blockBytes = 4096;

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

class TestLog {
  readonly path: string;
  readonly wal: Wal;
  /** Those after the last cut. */
  entries: Entry[] = [];
  #lastIndex = 0;
  /** A full segment that has left the log. */
  old: Buffer = Buffer.alloc(0);

  constructor(path: string, wal: Wal) {
    this.path = path;
    this.wal = wal;
  }

  static async open(create = newWalOfVersion2): Promise<TestLog> {
    const path = await create(await temporaryDirectory(), segmentSizeBytesMax);
    const { wal } = await openWal(path, options);
    onTestFinished(() => wal.close());
    return new TestLog(path, wal);
  }

  /** One batch. Its records are all as long, so stale ones begin just where the log ends. */
  async append(count: number, data?: Uint8Array): Promise<void> {
    const entries = Array.from({ length: count }, () => {
      const added = entry(++this.#lastIndex, 1, String(this.#lastIndex).padEnd(476, "."));
      return { ...added, data: data ?? added.data };
    });
    this.entries.push(...entries);
    await this.wal.append({ hardState: undefined, entries, snapshot: undefined });
  }

  /** Ends with the first batch in the last of `count` further segments. */
  async fillSegments(count: number, data?: Uint8Array): Promise<void> {
    for (let left = count; left > 0;) {
      const roomBytes = this.#roomBytes;
      await this.append(2, data);
      left -= this.#roomBytes > roomBytes ? 1 : 0;
    }
  }

  /**
   * Replaces the preallocated next segment as 0.2.0 made it: an old file without its first block.
   */
  async reuseAsNext(): Promise<void> {
    while (this.offset <= segmentSizeBytesMax / 4) {
      await this.append(2);
    }
    const { bytes } = await this.copy();
    const next = must(decodeSegmentHeader(bytes)).sequence + 1;
    await expect.poll(() => listSegments(this.path), { interval: 1 }).toContain(next);
    await writeFile(segmentPath(this.path, next), Buffer.from(this.old).fill(0, 0, blockBytes));
  }

  async cut(): Promise<void> {
    await this.wal.markSnapshot(meta(this.#lastIndex, 1), (this.#lastIndex + 1) as LogIndex);
    this.entries = [];
  }

  get offset(): number {
    return this.wal.sizeBytes() % segmentSizeBytesMax;
  }

  get #roomBytes(): number {
    return segmentSizeBytesMax - this.offset;
  }

  /** The segments as a kill would leave them, in another directory. */
  async copy(): Promise<{ path: string; file: string; bytes: Buffer }> {
    const path = await temporaryDirectory();
    let inUse: { file: string; bytes: Buffer } | undefined;
    for (const sequence of await listSegments(this.path)) {
      const bytes = await readFile(segmentPath(this.path, sequence));
      const file = segmentPath(path, sequence);
      await writeFile(file, bytes);
      inUse = decodeSegmentHeader(bytes) === undefined ? inUse : { file, bytes };
    }
    return { path, ...must(inUse) };
  }
}

/** It has just begun a segment in a reused file. */
async function inReusedFile(data?: Uint8Array): Promise<TestLog> {
  const log = await TestLog.open();
  await log.fillSegments(2, data);
  log.old = await readFile(segmentPath(log.path, 2));
  await log.cut();
  await log.reuseAsNext();
  await log.fillSegments(1);
  await log.cut();
  const { bytes } = await log.copy();
  expect(bytes.subarray(-blockBytes).some((byte) => byte !== 0)).toBe(true);
  return log;
}

async function namesEndingIn(path: string, suffix: string): Promise<string[]> {
  return (await readdir(path)).filter((name) => name.endsWith(suffix));
}

async function found(path: string): Promise<string[]> {
  return brief((await recover(path, segmentSizeBytesMax)).entries);
}

test("a segment as data format 3 has first written it is read", async () => {
  const hex = [
    "5152415445574c020000000000000005000000000000feed000000000000000700005a1700000009",
    "00000000000000a00000000000000000000000000f4595fdc017bb8c0000001700000000e3b55573",
    "bd664d250000000000000001000000000000000176616c756520310000000000c014ba8c00000018",
    "00000000e4e20af9a43fa93d00000000000000010000000000000007000000000000000100000000",
  ];
  const path = await temporaryDirectory();
  await writeFile(segmentPath(path, 5), Buffer.from(hex.join(""), "hex"));
  const { version, entries, hardState } = await readLog(path);
  expect([version, brief(entries)]).toEqual([2, ["1.1:value 1"]]);
  expect(hardState).toEqual({ term: 1, vote: 7n, commit: 1 });
});

describe("stale records", () => {
  test("are no entries and no torn write, wherever the log ends", async () => {
    const log = await inReusedFile();
    await log.reuseAsNext();
    // Into the next segment.
    for (let batch = 0; batch < 12; batch++) {
      await log.append(7);
      const { path } = await log.copy();
      expect(await found(path), `batch ${batch}`).toEqual(brief(log.entries));
      expect(await namesEndingIn(path, ".broken")).toEqual([]);
    }
  });

  test("cost no checksums, even if clients have filled them with the heads of records", async () => {
    const heads = Buffer.alloc(2048);
    for (let at = 4; at + 16 <= heads.length; at += 16) {
      heads.writeUInt32BE(0xd702_0100, at);
      heads.writeUInt32BE(8 * 1024, at + 4);
      heads.writeUInt32BE(4 * 1024, at + 8);
    }
    const log = await inReusedFile(heads);
    const { path } = await log.copy();
    const crc32 = vi.spyOn(zlib, "crc32");
    syncBuiltinESMExports();
    await readLog(path);
    const checkedBytes = crc32.mock.calls.reduce(
      (sum, [bytes]) => sum + Buffer.byteLength(bytes),
      0,
    );
    expect(checkedBytes).toBeGreaterThan(0);
    expect(checkedBytes).toBeLessThanOrEqual(log.offset);
  });
});

describe("a last write that is cut short", () => {
  /** A copy in which those sectors of one more batch are unchanged for which `isLost` holds. */
  async function tear(log: TestLog, count: number, isLost: (sector: number) => boolean) {
    const [before, from] = [await log.copy(), log.offset];
    await log.append(count);
    const { path, file, bytes } = await log.copy();
    const first = Math.floor(from / sectorBytes);
    for (let sector = first; sector * sectorBytes < bytes.length; sector++) {
      if (isLost(sector - first)) {
        const at = sector * sectorBytes;
        before.bytes.copy(bytes, at, at, at + sectorBytes);
      }
    }
    await writeFile(file, bytes);
    return { path, file };
  }

  test("is kept beside the log, if only the head of a record is left", async () => {
    const log = await inReusedFile();
    const { path } = await tear(log, 1, (sector) => sector > 0);
    expect(await found(path)).toEqual([]);
    expect(await namesEndingIn(path, ".broken")).toHaveLength(1);
  });

  test("is erased, lest it come back when its beginning is written again", async () => {
    const log = await inReusedFile();
    const { path } = await tear(log, 30, (sector) => sector === 0);
    const { wal, recovered } = await openWal(path, options);
    onTestFinished(() => wal.close());
    expect(recovered.entries).toEqual([]);
    const { position, tornTail } = await readLog(path);
    expect(tornTail).toBeUndefined();
    const file = segmentPath(path, must((await listSegments(path))[0]));
    const rest = (await readFile(file)).subarray(position.offset);
    expect(log.entries.filter(({ data }) => rest.includes(Buffer.from(data)))).toEqual([]);
  });

  test("loses nothing else if it is the first of its segment", async () => {
    const log = await inReusedFile();
    await log.reuseAsNext();
    await log.fillSegments(1);
    const { path, file, bytes } = await log.copy();
    await writeFile(file, bytes.fill(0, 0, sectorBytes));
    expect(await found(path)).toEqual(brief(log.entries.slice(0, -2)));
    expect(await namesEndingIn(path, ".broken")).toHaveLength(1);
    expect(await found(path)).toEqual(brief(log.entries.slice(0, -2)));
  });

  test("is cut though the next segment is ready, and full of stale records", async () => {
    const log = await inReusedFile();
    await log.append(20);
    await log.reuseAsNext();
    const { path } = await tear(log, 4, (sector) => sector === 0);
    expect(await found(path)).toEqual(brief(log.entries.slice(0, 20)));
  });
});

describe("damage is refused", () => {
  const seed = chosenSeed();

  test(`at any bit before the last write (seed ${seed})`, async () => {
    const log = await inReusedFile();
    await log.append(3);
    const end = log.offset;
    await log.append(1);
    const { path, file, bytes } = await log.copy();
    const rng = new SeededRng(seed);
    let refusedCount = 0;
    for (let round = 0; round < 200; round++) {
      const at = rng.below(end);
      const damaged = Buffer.from(bytes);
      damaged[at] = must(damaged[at]) ^ (1 << rng.below(8));
      await writeFile(file, damaged);
      const outcome = await readLog(path).then(
        ({ entries }) => brief(entries),
        (error: unknown) => error,
      );
      // Padding between records carries nothing, and is not covered.
      if (outcome instanceof CorruptionError) {
        refusedCount++;
      } else {
        expect([outcome, bytes[at]], `byte ${at}`).toEqual([brief(log.entries), 0]);
      }
    }
    expect(refusedCount).toBeGreaterThan(150);
  });

  test.for([
    [1, newWal],
    [2, newWalOfVersion2],
  ] as const)("if zeros replace the header of a segment of version %i", async ([, create]) => {
    const log = await TestLog.open(create);
    await log.fillSegments(1);
    await log.append(1);
    const { path, file, bytes } = await log.copy();
    await writeFile(file, bytes.fill(0, 0, sectorBytes));
    await expect(readLog(path)).rejects.toThrow("was written after it was durable");
  });

  test("if a write in the middle was lost, and stale records stand in its place", async () => {
    const log = await inReusedFile();
    await log.append(8);
    const before = await log.copy();
    await log.append(20);
    await log.append(1);
    const { path, file, bytes } = await log.copy();
    before.bytes.copy(bytes, 2 * blockBytes, 2 * blockBytes, 3 * blockBytes);
    await writeFile(file, bytes);
    await expect(readLog(path)).rejects.toThrow("was written after it was durable");
  });

  test("in the last record of a segment that another follows", async () => {
    const log = await inReusedFile();
    const { file: first } = await log.copy();
    await log.fillSegments(1);
    const { path } = await log.copy();
    const file = join(path, basename(first));
    const bytes = await readFile(file);
    const last = bytes.lastIndexOf(must(log.entries.at(-3)).data);
    await writeFile(file, bytes.fill(0, last - 36, last));
    await expect(readLog(path)).rejects.toThrow("does not end where this segment begins");
  });
});
