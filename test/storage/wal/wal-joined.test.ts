// Entries that share a record of the log.

import { readFile, writeFile } from "node:fs/promises";
import { expect, onTestFinished, test } from "vitest";
import { DecodeError, must } from "../../../src/base/index.ts";
import type { Entry, LogIndex } from "../../../src/base/index.ts";
import { batchSizeBytes, openWal } from "../../../src/storage/index.ts";
import { decodeBody, recordTypes } from "../../../src/storage/wal/wal-records.ts";
import { segmentPath } from "../../../src/storage/wal/wal-segments.ts";
import { brief, entries, entry, newWal, recover, temporaryDirectory } from "./wal-fixtures.ts";

const segmentSizeBytesMax = 1024 * 1024;

async function openLog() {
  const path = await newWal(await temporaryDirectory(), segmentSizeBytesMax);
  const { wal } = await openWal(path, { segmentSizeBytesMax });
  onTestFinished(() => wal.close());
  wal.joinEntries?.();
  return {
    path,
    wal,
    /** Resolves with the bytes that it took. */
    append: async (some: readonly Entry[]): Promise<number> => {
      const batch = { hardState: undefined, entries: some, snapshot: undefined };
      const beforeBytes = wal.sizeBytes();
      await wal.append(batch);
      expect(wal.sizeBytes() - beforeBytes).toBeLessThanOrEqual(batchSizeBytes(batch));
      return wal.sizeBytes() - beforeBytes;
    },
  };
}

test("each takes four bytes beside its data", async () => {
  const { append } = await openLog();
  const some = Array.from({ length: 100 }, (_, i) => entry(1 + i, 1, "twelve bytes"));
  expect(await append(some)).toBe(40 + 100 * (4 + 12));
});

test("they keep their terms, kinds and sizes", async () => {
  const { path, wal, append } = await openLog();
  const written = [
    ...entries(1, 3, 1),
    ...entries(4, 5, 2),
    entry(6, 2, "", "noop"),
    entry(7, 2, "", "noop"),
    entry(8, 2, "change", "confChange"),
    entry(9, 2, ""),
    entry(10, 2, "large".repeat(20_000)),
    ...entries(11, 9_000, 2),
  ];
  await append(written);
  await wal.close();
  expect((await recover(path, segmentSizeBytesMax)).entries).toEqual(written);
});

test("a later write may replace some of them", async () => {
  const { path, wal, append } = await openLog();
  await append(entries(1, 9, 1));
  await append(entries(5, 6, 2));
  await wal.close();
  const found = await recover(path, segmentSizeBytesMax);
  expect(brief(found.entries)).toEqual(brief([...entries(1, 4, 1), ...entries(5, 6, 2)]));
});

test("a member that lags gets those that it lacks", async () => {
  const { wal, append } = await openLog();
  await append([...entries(1, 9, 1), ...entries(10, 20, 2)]);
  const slice = must(await wal.archive?.readAfter(4 as LogIndex, 12 as LogIndex));
  expect(slice.previousTerm).toBe(1);
  expect(brief(slice.entries)).toEqual(brief([...entries(5, 9, 1), ...entries(10, 12, 2)]));
});

test("damage to one is refused if another write follows", async () => {
  const { path, wal, append } = await openLog();
  await append(entries(1, 9, 1));
  await append(entries(10, 11, 1));
  const file = segmentPath(path, 1);
  const bytes = await readFile(file);
  await wal.close();
  bytes.write("V", bytes.indexOf("value 9"));
  await writeFile(file, bytes);
  await expect(recover(path, segmentSizeBytesMax)).rejects.toThrow("a record is damaged");
});

test.for([
  ["no entry", "0000000000000001", ""],
  ["half a length", "0000000000000001", "00000001aa0000"],
  ["a length beyond its end", "0000000000000001", "00000002aa"],
  ["an index beyond 2^53 - 1", "001fffffffffffff", "0000000000000000"],
])("a record with %s cannot be read", ([, index, rest]) => {
  const body = Buffer.from(`${index}0000000000000001${rest}`, "hex");
  expect(() => decodeBody({ type: recordTypes.entries, entryKind: 1 }, body)).toThrow(DecodeError);
});
