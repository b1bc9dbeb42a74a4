// Free disk space: how a member reports it, and how much it reserves.

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { setImmediate } from "node:timers/promises";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { type Logger, silentLogger } from "../../../src/base/index.ts";
import { PrometheusRegistry } from "../../../src/server/metrics/prometheus-registry.ts";
import { FileMonitor } from "../../../src/node/disk/file-monitor.ts";
import { createScratchFile } from "../../../src/storage/byte-files.ts";
import { temporaryDirectory } from "../../storage/wal/wal-fixtures.ts";

const mebibyte = 1024 * 1024;

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

it("warns while a copy of the data would not fit, and goes on after a failed check", async () => {
  const registry = new PrometheusRegistry();
  const warn = vi.fn<Logger["warn"]>();
  const onFatal = vi.fn<() => void>();
  const freeBytes = vi.fn<() => Promise<number>>().mockRejectedValueOnce(new Error("EMFILE"));
  const node = { disk: { freeBytes }, storedBytes: () => 100 * mebibyte, onFatal };
  const watch = new FileMonitor(node, registry, { ...silentLogger, warn });
  const low: string[] = [];
  for (const [at, mebibytes] of [0, 356, 355, 255, 400].entries()) {
    freeBytes.mockResolvedValue(mebibytes * mebibyte);
    watch.tick(at * 5_000);
    await setImmediate();
    low.push(
      (await registry.render()).match(/(?<=space_low\{directory=")\w+(?="\} 1)/g)?.join() ?? "",
    );
  }
  expect(low).toEqual(["", "", "data", "data,wal", ""]);
  expect([warn.mock.calls.length, onFatal.mock.calls.length]).toEqual([1, 0]);
});

it.each([
  [140, 12],
  [20, 4],
])("with %i MiB free, the file of a backup gets %i MiB", async (free, allowed) => {
  const file = await createScratchFile(await temporaryDirectory());
  onTestFinished(() => file.close());
  vi.spyOn(fs.promises, "statfs").mockImplementation(
    async () => ({ blocks: 1, bsize: 1, bavail: free * mebibyte - file.sizeBytes }) as fs.StatsFs,
  );
  syncBuiltinESMExports();
  const fill = async (): Promise<void> => {
    while (file.sizeBytes < free * mebibyte) {
      await file.write(file.sizeBytes, new Uint8Array(mebibyte));
    }
  };
  await expect(fill()).rejects.toMatchObject({ code: "diskSpaceLow" });
  expect(file.sizeBytes).toBe(allowed * mebibyte);
});
