// The log of 0.2.0, whose entries share records, and whose files are reused.
//
// log-0.2.0.tar.gz is a log that the storage module of that release has written, as a kill leaves
// it. Its segments have 12 KiB. Entries 1 to 3,000 were appended ten at a time, and the log was cut
// at 2,900. The segment in use and the next one are reused files, and a spare one lies beside them.

import { execFileSync } from "node:child_process";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { DecodeError, must } from "../../../src/base/index.ts";
import { openWal } from "../../../src/storage/index.ts";
import { readLog } from "../../../src/storage/wal/wal-reader.ts";
import { decodeBody, recordTypes } from "../../../src/storage/wal/wal-records.ts";
import { segmentPath } from "../../../src/storage/wal/wal-segments.ts";
import { brief, entries, recover, temporaryDirectory } from "./wal-fixtures.ts";

const segmentSizeBytesMax = 12 * 1024;

async function releasedLog(): Promise<string> {
  const path = await temporaryDirectory();
  execFileSync("tar", ["-xzf", join(import.meta.dirname, "log-0.2.0.tar.gz"), "-C", path]);
  return path;
}

test("is read whole, and its spare file is removed", async () => {
  const path = await releasedLog();
  const others = async (): Promise<string[]> =>
    (await readdir(path)).filter((name) => !name.endsWith(".wal"));
  expect(await others()).toEqual([expect.stringContaining(".spare.")]);
  const found = await recover(path, segmentSizeBytesMax);
  expect(brief(found.entries)).toEqual(brief(entries(2_901, 3_000, 1)));
  expect(await others()).toEqual([]);
});

test("goes on over its stale records, also from within a shared record", async () => {
  const path = await releasedLog();
  const expected = entries(2_901, 2_994, 1);
  for (let from = 2_995; from < 4_000; from += 50) {
    const { wal } = await openWal(path, { segmentSizeBytesMax });
    const added = entries(from, from + 49, 2);
    await wal.append({ hardState: undefined, entries: added, snapshot: undefined });
    await wal.close();
    expected.push(...added);
    const log = await readLog(path);
    expect([log.version, log.tornTail]).toEqual([2, undefined]);
    expect(brief(log.entries)).toEqual(brief(expected));
  }
});

test("is refused if a shared record is damaged and another write follows", async () => {
  const path = await releasedLog();
  const file = segmentPath(path, must((await readLog(path)).segments.at(-1)).sequence);
  const bytes = await readFile(file);
  bytes.write("V", bytes.indexOf("value 2985"));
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
