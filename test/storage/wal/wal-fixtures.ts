// What the log's tests share: values to write, and reading a log back.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { Entry } from "../../../src/base/index.ts";
import type { WalRecovered } from "../../../src/storage/wal/wal-contract.ts";
import { segmentPath } from "../../../src/storage/wal/wal-segments.ts";
import { BatchEncoder, createWal, logStart, openWal } from "../../../src/storage/index.ts";
import { identity } from "../engine/values.ts";

export { entries, entry, hardState, identity, meta } from "../engine/values.ts";

export async function temporaryDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-test-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

export async function newWal(directory: string, segmentSizeBytesMax: number): Promise<string> {
  const path = join(directory, "wal");
  await createWal(path, { identity, salt: 0x5a17 }, { segmentSizeBytesMax });
  return path;
}

/** An empty log with segments of version 2, which 0.2.0 wrote. */
export async function newWalOfVersion2(directory: string, sizeBytes: number): Promise<string> {
  const path = await newWal(directory, sizeBytes);
  const encoder = new BatchEncoder();
  encoder.begin(logStart, sizeBytes);
  const header = { sequence: 1, identity, salt: 0x5a17, previousChain: 0, sizeBytes };
  encoder.segmentHeader({ version: 2, ...header });
  await writeFile(segmentPath(path, 1), Buffer.concat([encoder.end().bytes], sizeBytes));
  return path;
}

/** Opens, closes, and gives what was found. */
export async function recover(path: string, segmentSizeBytesMax: number): Promise<WalRecovered> {
  const { wal, recovered } = await openWal(path, { segmentSizeBytesMax });
  await wal.close();
  return recovered;
}

/** Entries as `index.term:text`, short to compare. */
export function brief(list: readonly Entry[]): string[] {
  return list.map((e) => `${e.index}.${e.term}:${new TextDecoder().decode(e.data)}`);
}
