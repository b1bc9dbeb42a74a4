// Files that somebody removes while they are open. Writes to them succeed, and are lost.

import { cp, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { must, utf8 } from "../../src/base/index.ts";
import {
  createDataDirectory,
  createLevelEngine,
  type DataDirectory,
  openDataDirectory,
  openLevelEngine,
  openWal,
} from "../../src/storage/index.ts";
import { checkNeededFiles } from "../../src/storage/needed-files.ts";
import { segmentPath } from "../../src/storage/wal/wal-segments.ts";
import { lastingRow } from "./engine/values.ts";
import { entries, hardState, identity, newWal, temporaryDirectory } from "./wal/wal-fixtures.ts";

const segmentSizeBytesMax = 4096;

const mishaps: Record<string, (path: string) => Promise<void>> = {
  "its directory is removed": (path) => rm(path, { recursive: true }),
  "an older segment is removed": (path) => rm(segmentPath(path, 1)),
  "a copy takes its place": async (path) => {
    await rename(path, `${path}.old`);
    await cp(`${path}.old`, path, { recursive: true });
  },
};

test.each(Object.entries(mishaps))("the log fails a second after %s", async (_, mishap) => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const path = await newWal(await temporaryDirectory(), segmentSizeBytesMax);
  const { wal } = await openWal(path, { segmentSizeBytesMax });
  onTestFinished(() => wal.close());
  const append = (from: number, to: number): Promise<void> =>
    wal.append({
      hardState: hardState(2, 7n, 0),
      entries: entries(from, to, 2),
      snapshot: undefined,
    });
  // The second one begins another segment.
  await append(1, 300);
  await append(301, 301);
  await mishap(path);
  vi.advanceTimersByTime(1_000);
  await expect(append(302, 302)).rejects.toThrow("was removed or replaced");
});

test.each([true, false])(
  "an engine whose *.log is removed saves what it had, and fails (sync: %s)",
  async (sync) => {
    const path = await temporaryDirectory();
    const engine = await createLevelEngine(path);
    const [key, value] = [utf8("key"), utf8("value")];
    await engine.write([{ kind: "put", key, value }], { sync: true });
    for (const name of (await readdir(path)).filter((each) => each.endsWith(".log"))) {
      await rm(join(path, name));
    }
    await expect(engine.write([], { sync })).rejects.toThrow("was removed");
    await engine.close();
    const again = await openLevelEngine(path);
    onTestFinished(() => again.close());
    expect((await again.getMany([key])).map((found) => found && [...found])).toEqual([[...value]]);
  },
);

/** With a table and a file of values. */
async function usedDirectory(path: string): Promise<DataDirectory> {
  await createDataDirectory(path, { identity, salt: 1 });
  const directory = await openDataDirectory(path);
  onTestFinished(() => directory.close());
  await directory.engine.write([lastingRow(utf8("key\n 99:"), 1)], { sync: true });
  await directory.engine.reclaim?.();
  return directory;
}

test.each([/^CURRENT/, /^incarnations/, /start$/, /.CURRENT/, /MANIFEST/, /ldb$/, /values$/])(
  "a data directory notices that %s is gone",
  async (pattern) => {
    const path = await temporaryDirectory();
    const directory = await usedDirectory(path);
    await directory.checkFiles?.();
    const names = await readdir(path, { recursive: true });
    const file = join(path, must(names.sort().findLast((name) => pattern.test(name))));
    await rm(file);
    await expect(directory.checkFiles?.()).rejects.toThrow(`${file} was removed`);
  },
);

test("a file that the store gives up during the check is not missed", async () => {
  const needed = [join(await temporaryDirectory(), "merged.ldb")];
  await expect(checkNeededFiles(async () => needed.splice(0))).resolves.toBeUndefined();
});

test("a closed engine needs no files, since a received state may have replaced it", async () => {
  const { engine } = await usedDirectory(await temporaryDirectory());
  await engine.close();
  expect(await engine.neededFiles?.()).toEqual([]);
});
