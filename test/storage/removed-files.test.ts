// Files that somebody removes while they are open. Writes to them succeed, and are lost.

import { cp, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { utf8 } from "../../src/base/index.ts";
import { createLevelEngine, openLevelEngine, openWal } from "../../src/storage/index.ts";
import { segmentPath } from "../../src/storage/wal-segments.ts";
import { entries, hardState, newWal, temporaryDirectory } from "./wal-fixtures.ts";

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
