// Entries that are read back from the log for members that lag, and segments kept for them.

import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { CorruptionError, must, SeededRng } from "../../../src/base/index.ts";
import type { Entry, LogIndex } from "../../../src/base/index.ts";
import { logStart, openWal, WalArchive } from "../../../src/storage/index.ts";
import type { LogArchive } from "../../../src/storage/index.ts";
import { chosenSeed } from "../../support/seed.ts";
import { brief, entries, entry, hardState, meta, newWal } from "./wal-fixtures.ts";
import { temporaryDirectory } from "./wal-fixtures.ts";

const segmentSizeBytesMax = 4096;
const at = (index: number): LogIndex => index as LogIndex;

async function openLog(known?: string) {
  const path = known ?? (await newWal(await temporaryDirectory(), segmentSizeBytesMax));
  const { wal, recovered } = await openWal(path, { segmentSizeBytesMax });
  onTestFinished(() => wal.close());
  const append = (some: readonly Entry[]): Promise<void> =>
    wal.append({ hardState: undefined, entries: some, snapshot: undefined });
  return {
    path,
    wal,
    recovered,
    archive: must(wal.archive),
    append,
    fill: async (last: number): Promise<void> => {
      for (let from = 1; from <= last; from += 10) {
        await append(entries(from, from + 9, 1));
      }
    },
    kept: async () => (await readdir(path)).filter((name) => name.includes(".kept")),
  };
}

/** All that follows `index`, up to `through`, with the term before each piece. */
async function readAll(archive: LogArchive, index: number, through: number) {
  const found: Entry[] = [];
  const terms = new Map<number, number>();
  while (index + found.length < through) {
    const slice = must(await archive.readAfter(at(index + found.length), at(through)));
    terms.set(slice.previousIndex, slice.previousTerm);
    found.push(...slice.entries);
  }
  return { found, terms };
}

test("entries that are asked for outlast a cut, and go when they are needed no more", async () => {
  const { wal, archive, fill, kept } = await openLog();
  await fill(600);
  archive.keepAfter(at(200));
  const sizeBytes = wal.sizeBytes();
  await wal.markSnapshot(meta(590, 1), at(590));
  expect(wal.sizeBytes()).toBeLessThan(sizeBytes / 3);
  expect(brief((await readAll(archive, 200, 589)).found)).toEqual(brief(entries(201, 589, 1)));
  expect(archive.bytesAfter(at(50))).toBeUndefined();
  expect(await archive.readAfter(at(50), at(589))).toBeUndefined();
  const count = (await kept()).length;
  archive.keepAfter(at(400));
  await expect.poll(async () => (await kept()).length).toBeLessThan(count);
  expect(archive.bytesAfter(at(200))).toBeUndefined();
  expect(brief((await readAll(archive, 400, 589)).found)).toEqual(brief(entries(401, 589, 1)));
  archive.keepAfter(undefined);
  await expect.poll(kept).toEqual([]);
});

test("a slice has the entries of several segments, and not of all", async () => {
  const { wal, archive, fill, kept } = await openLog();
  await fill(1_500);
  archive.keepAfter(at(1));
  await wal.markSnapshot(meta(1_490, 1), at(1_490));
  const segmentEntries = 1_490 / (await kept()).length;
  const { entries: found } = must(await archive.readAfter(at(1), at(1_489)));
  expect(brief(found)).toEqual(brief(entries(2, 1 + found.length, 1)));
  expect(Math.round(found.length / segmentEntries)).toBe(4);
});

test("a slice has fewer writes where these are large", async () => {
  const { archive, append } = await openLog();
  const data = new Uint8Array(7 * 1024 * 1024);
  for (let index = 1; index <= 5; index++) {
    await append([{ ...entry(index, 1), data }]);
  }
  expect(must(await archive.readAfter(at(1), at(5))).entries.length).toBe(2);
});

test("kept segments are removed by a stop, and by the start after a crash", async () => {
  for (const isStopped of [true, false]) {
    const { path, wal, archive, fill, kept } = await openLog();
    await fill(300);
    archive.keepAfter(at(10));
    await wal.markSnapshot(meta(290, 1), at(290));
    expect((await kept()).length).toBeGreaterThan(1);
    if (isStopped) {
      await wal.close();
    } else {
      expect(brief((await openLog(path)).recovered.entries)).toEqual(brief(entries(291, 300, 1)));
    }
    expect(await kept()).toEqual([]);
  }
});

test("a damaged record is an error, not a gap", async () => {
  const { path, wal, archive, fill, kept } = await openLog();
  await fill(300);
  archive.keepAfter(at(1));
  await wal.markSnapshot(meta(290, 1), at(290));
  const file = await open(join(path, must((await kept()).sort()[0])), "r+");
  await file.write("damage", 1_000);
  await file.close();
  await expect(archive.readAfter(at(1), at(289))).rejects.toThrow(CorruptionError);
});

test("nothing is kept on a disk that has less space than what is kept takes", async () => {
  const gibibyte = 1024 ** 3;
  const removed: number[] = [];
  const archive = new WalArchive({
    read: () => Promise.reject(new Error("is not read here")),
    remove: (sequence) => Promise.resolve(void removed.push(sequence)),
    freeBytes: () => Promise.resolve(2.5 * gibibyte),
  });
  const decisions: boolean[] = [];
  for (let sequence = 1; sequence <= 5; sequence++) {
    const batch = { hardState: undefined, entries: [entry(sequence, 1)], snapshot: undefined };
    archive.wrote(batch, sequence, { ...logStart, offset: 64 }, gibibyte);
  }
  archive.keepAfter(at(1));
  for (let sequence = 2; sequence <= 5; sequence++) {
    await archive.retire(sequence, gibibyte, async (isKept) => void decisions.push(isKept));
  }
  expect(decisions).toEqual([true, true, true, false]);
  expect(archive.bytesAfter(at(1))).toBeUndefined();
  await expect.poll(() => removed).toEqual([2, 3, 4]);
});

const seed = chosenSeed();

test(`it has the newest version of each entry, or none (seed ${seed})`, async () => {
  const rng = new SeededRng(seed);
  const { wal, archive, append } = await openLog();
  const log = new Map<number, Entry>();
  let [last, term, marked, needed] = [0, 1, 0, 0];
  /** The first that was written since one was replaced, or a snapshot came. */
  let first = 1;
  let readCount = 0;
  for (let step = 0; step < 500; step++) {
    const roll = rng.below(100);
    if (roll < 2) {
      [last, marked, first] = [last + 20, last + 20, last + 21];
      const state = hardState(++term, 0n, last);
      await wal.append({ hardState: state, entries: [], snapshot: meta(last, term) });
    } else if (roll < 70) {
      if (roll < 4 && last > marked) {
        [last, term] = [marked + rng.below(last - marked), term + 1];
        first = last + 1;
      }
      term += roll > 60 ? 1 : 0;
      const some = entries(last + 1, last + 1 + rng.below(30), term);
      some.forEach((each) => log.set(each.index, each));
      last += some.length;
      await append(some);
    } else if (roll < 85 && last >= first) {
      needed = Math.max(needed, first, last - rng.below(400));
      archive.keepAfter(at(needed));
      marked = last;
      await wal.markSnapshot(meta(last, term), at(last));
    } else if (last > Math.max(needed, first)) {
      const from = Math.max(needed, first);
      const through = from + 1 + rng.below(last - from);
      const { found, terms } = await readAll(archive, from, through);
      const expected = found.map((_, i) => must(log.get(from + 1 + i)));
      expect(brief(found)).toEqual(brief(expected));
      expect(found.length).toBe(through - from);
      terms.forEach((each, index) => expect(each).toBe(log.get(index)?.term));
      expect(archive.bytesAfter(at(first - 1))).toBeUndefined();
      readCount++;
    }
  }
  expect(readCount).toBeGreaterThan(10);
});
