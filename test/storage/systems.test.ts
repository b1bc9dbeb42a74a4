// Durability requirements of different operating systems.

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { startNode } from "../../src/server/index.ts";
import { openWal } from "../../src/storage/index.ts";
import { entry, newWal, temporaryDirectory } from "./wal/wal-fixtures.ts";

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

function pretendSystem(platform: NodeJS.Platform): void {
  vi.spyOn(process, "platform", "get").mockReturnValue(platform);
}

test("on macOS an append waits until the drive's cache is flushed, and fails with that", async () => {
  pretendSystem("darwin");
  const options = { segmentSizeBytesMax: 65_536 };
  const path = await newWal(await temporaryDirectory(), options.segmentSizeBytesMax);
  const { wal } = await openWal(path, options);
  const flushes: ((error: Error | null) => void)[] = [];
  const { write } = fs;
  let written: number | undefined;
  vi.spyOn(fs, "write").mockImplementation(((file: number, ...rest: unknown[]) => {
    written = file;
    Reflect.apply(write, fs, [file, ...rest]);
  }) as typeof write);
  vi.spyOn(fs, "fdatasync").mockImplementation((file, done) => {
    if (file === written) {
      flushes.push(done);
    } else {
      done(null);
    }
  });
  syncBuiltinESMExports();
  const appended = wal.append({
    hardState: undefined,
    entries: [entry(1, 1)],
    snapshot: undefined,
  });
  await expect.poll(() => flushes.length).toBeGreaterThan(0);
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  flushes.forEach((done) => done(new Error("the drive did not flush")));
  await expect(appended).rejects.toThrow("the drive did not flush");
  await wal.close();
});

test.for(["win32", "freebsd"] as const)("on %s only a member in memory starts", async (system) => {
  const parent = await temporaryDirectory();
  pretendSystem(system);
  await expect(startNode({ dataDir: join(parent, "data") })).rejects.toThrow(
    `data on disk needs Linux or macOS: on ${system}`,
  );
  expect(fs.readdirSync(parent)).toEqual([]);
  await using node = await startNode({ memory: true });
  expect((await fetch(`${node.clientUrl}/health`)).status).toBe(200);
});
