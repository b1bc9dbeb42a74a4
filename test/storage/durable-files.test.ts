import { type FileHandle, open, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { syncTree } from "../../src/storage/durable-files.ts";
import { temporaryDirectory } from "./wal/wal-fixtures.ts";

test("syncs the other files of a tree from which LevelDB removes one meanwhile", async () => {
  const path = await temporaryDirectory();
  const names = ["000001.ldb", "000002.log", "000003.ldb"];
  await Promise.all(names.map((name) => writeFile(join(path, name), name)));
  const handle = await open(path);
  await handle.close();
  const synced: string[] = [];
  const sync = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, "sync");
  onTestFinished(() => sync.mockRestore());
  sync.mockImplementation(async function (this: FileHandle) {
    await rm(join(path, "000002.log"), { force: true });
    synced.push((await this.stat()).isFile() ? await this.readFile("utf8") : "directory");
  });
  await syncTree(path);
  expect(synced).toEqual(["000001.ldb", "000003.ldb", "directory", "directory"]);
});
