// Damage that LevelDB meets while it merges tables, and tells of at the next write.

import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { adviceToRejoin, CorruptionError, utf8 } from "../../../src/base/index.ts";
import type { BatchOperation } from "../../../src/storage/engine/engine.ts";
import { GuardedDeletions } from "../../../src/storage/engine/level-deletions.ts";
import { createLevelEngine, openLevel } from "../../../src/storage/engine/level-engine.ts";
import type { Compactable } from "../../../src/storage/engine/level-reclaim.ts";
import { temporaryDirectory } from "../wal/wal-fixtures.ts";

const rows: BatchOperation[] = Array.from({ length: 2_000 }, (_, at) => ({
  kind: "put",
  key: utf8(`key ${at}`),
  value: utf8("x".repeat(200)),
}));

async function storeWithTable(): Promise<string> {
  const path = join(await temporaryDirectory(), "state");
  const engine = await createLevelEngine(path);
  await engine.write(rows, { sync: true });
  await engine.close();
  // Opening turns the log into a table.
  await (await openLevel(path, {})).engine.close();
  return path;
}

it("is reported as damage by a write", async () => {
  const path = await storeWithTable();
  for (const name of (await readdir(path)).filter((each) => each.endsWith(".ldb"))) {
    const bytes = await readFile(join(path, name));
    const start = bytes.length >> 2;
    await writeFile(join(path, name), bytes.fill(0xff, start, start + 100));
  }
  const { database, engine } = await openLevel(path, {});
  await engine.write(rows, { sync: true });
  await (database as unknown as Compactable).compactRange(utf8("key"), utf8("kez"));
  await expect(engine.write(rows, { sync: true })).rejects.toThrow(CorruptionError);
  await engine.close();
});

it("is reported with what to do by the write at the start", async () => {
  const path = await storeWithTable();
  const met = new Error("Corruption: corrupted compressed block contents");
  using _ = vi.spyOn(GuardedDeletions.prototype, "write").mockRejectedValue(met);
  await expect(openLevel(path, {})).rejects.toThrow(adviceToRejoin);
});
