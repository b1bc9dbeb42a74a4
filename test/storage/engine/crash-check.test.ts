// An unreadable table ends the process without a message. A later start names it.

import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { access, mkdir, readFile, readdir, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { must, toClusterId, toMemberId, utf8 } from "../../../src/base/index.ts";
import { uncheckedName } from "../../../src/storage/engine/crash-check.ts";
import type { Engine } from "../../../src/storage/engine/engine.ts";
import { createDataDirectory, openDataDirectory } from "../../../src/storage/index.ts";
import { tablesIn, verifyTable } from "../../../src/storage/engine/level-tables.ts";
import { temporaryDirectory } from "../wal/wal-fixtures.ts";

const identity = { clusterId: toClusterId(1n), memberId: toMemberId(2n) };

async function newDirectory(): Promise<string> {
  const path = join(await temporaryDirectory(), "data");
  const fill = async (engine: Engine): Promise<void> => {
    for (let i = 0; i < 64; i++) {
      const row = { kind: "put", key: utf8(`row ${i}`), value: randomBytes(16_384) } as const;
      await engine.write([row], { sync: false });
    }
  };
  await createDataDirectory(path, { identity, salt: 7, fill });
  return path;
}

function startReader(path: string) {
  const script = fileURLToPath(new URL("mapped-reader.ts", import.meta.url));
  return spawn(process.execPath, [script, path], {
    stdio: ["pipe", "pipe", "inherit"],
  });
}

async function largestTable(path: string): Promise<string> {
  const tables = await tablesIn(join(path, "state-1"));
  const sizes = await Promise.all(tables.map(async (table) => (await stat(table)).size));
  return must(tables[sizes.indexOf(Math.max(...sizes))], "there is a table");
}

test("a process that dies of a table's missing page: the next start finds the table", async () => {
  const path = await newDirectory();
  const reader = startReader(path);
  await once(reader.stdout, "data");
  const table = await largestTable(path);
  // The pages of a mapped file that lie behind its end are as unreadable as those of a bad sector.
  const bytes = await readFile(table);
  await truncate(table, 8_192);
  reader.stdin.write("go on\n");
  const [, signal] = await once(reader, "exit");
  expect(signal).toBe("SIGBUS");
  await writeFile(table, bytes.fill(0, 8_192, 16_384));

  // In the background, as most processes die of something else.
  const next = await openDataDirectory(path);
  await expect(next.crashChecked).rejects.toThrow(table);
  await next.close();
  // Whoever comes after that does not get as far.
  await expect(openDataDirectory(path)).rejects.toThrow(table);
}, 60_000);

test("a process that dies of something else leaves nothing to be found", async () => {
  const path = await newDirectory();
  const reader = startReader(path);
  await once(reader.stdout, "data");
  reader.kill("SIGKILL");
  await once(reader, "exit");
  const next = await openDataDirectory(path);
  await expect(next.crashChecked).resolves.toBeUndefined();
  await expect(access(join(path, "unchecked"))).rejects.toThrow("ENOENT");
  await expect(access(join(path, "holder"))).resolves.toBeUndefined();
  await next.close();
  await expect(access(join(path, "holder"))).rejects.toThrow("ENOENT");
}, 60_000);

test("a table that LevelDB was writing at a second kill is no damage", async () => {
  const path = await newDirectory();
  const reader = startReader(path);
  await once(reader.stdout, "data");
  reader.kill("SIGKILL");
  await once(reader, "exit");
  await writeFile(join(path, uncheckedName), "");
  const begun = (await readFile(await largestTable(path))).subarray(0, 20_000);
  await writeFile(join(path, "state-1", "000099.ldb"), begun);
  const next = await openDataDirectory(path);
  await expect(next.crashChecked).resolves.toBeUndefined();
  expect((await next.engine.getMany([utf8("row 63")]))[0]?.length).toBe(16_384);
  await next.close();
}, 60_000);

test("a directory that cannot be opened is left as if nobody had tried", async () => {
  const path = await newDirectory();
  const failToOpen = async (): Promise<void> => {
    const before = await readdir(path);
    const expected = { memberId: toMemberId(3n) };
    await expect(openDataDirectory(path, expected)).rejects.toThrow("belongs to member");
    expect(await readdir(path)).toEqual(before);
  };
  await failToOpen();
  const reader = startReader(path);
  await once(reader.stdout, "data");
  reader.kill("SIGKILL");
  await once(reader, "exit");
  await failToOpen();
}, 60_000);

test("a table that cannot be read is damage, and one that is gone is not", async () => {
  const path = join(await temporaryDirectory(), "000005.ldb");
  await expect(verifyTable(path)).resolves.toBeUndefined();
  // Reading a directory fails as reading a bad sector does: after it was opened.
  await mkdir(path);
  await expect(verifyTable(path)).rejects.toThrow(`${path} cannot be read`);
});
