// An overlay reads as an engine would that had got the same writes.

import { expect, it } from "vitest";
import { bytesToHex, SeededRng } from "../../../src/base/index.ts";
import type {
  BatchOperation,
  EngineReader,
  ScanRange,
} from "../../../src/storage/engine/engine.ts";
import { createMemoryEngine, Overlay } from "../../../src/storage/index.ts";
import { MemoryFile } from "../etcd-snapshot/memory-file.ts";
import { chosenSeed } from "../../support/seed.ts";

class ClosableFile extends MemoryFile {
  isClosed = false;

  async close(): Promise<void> {
    this.isClosed = true;
  }
}

async function scanned(reader: EngineReader, range: ScanRange): Promise<string[]> {
  const all: string[] = [];
  for await (const rows of reader.scan(range)) {
    all.push(...rows.map(([key, value]) => `${bytesToHex(key)}=${bytesToHex(value)}`));
  }
  return all;
}

it.each([true, false])("reads as an engine does (with a file: %s)", async (hasFile) => {
  const seed = chosenSeed();
  console.log(`seed ${seed}`);
  const rng = new SeededRng(seed);
  const drawKey = (): Uint8Array => Uint8Array.of(rng.below(16) * 15, rng.below(8) * 36);
  const drawBatch = (length: number): BatchOperation[] =>
    Array.from({ length }, () => {
      const value = new Uint8Array(rng.below(40)).fill(rng.below(256));
      return rng.below(4) === 0
        ? { kind: "delete", key: drawKey() }
        : { kind: "put", key: drawKey(), value, isApart: rng.below(2) === 0 };
    });
  const [base, model] = [createMemoryEngine(), createMemoryEngine()];
  const first = drawBatch(100);
  await Promise.all([base, model].map((engine) => engine.write(first, { sync: false })));
  const file = new ClosableFile();
  const overlay = new Overlay(base, () => (hasFile ? Promise.resolve(file) : undefined));
  for (let round = 0; round < 200; round++) {
    const batch = drawBatch(rng.below(4));
    await Promise.all([overlay.write(batch), model.write(batch, { sync: false })]);
    const keys = Array.from({ length: 20 }, drawKey);
    const values = await overlay.getMany(keys);
    expect(values).toEqual(await model.getMany(keys));
    // They belong to the caller.
    values.forEach((value) => value?.fill(1));
    const range = {
      from: drawKey(),
      to: rng.below(3) === 0 ? undefined : drawKey(),
      reverse: rng.below(2) === 0,
      limit: rng.below(2) === 0 ? undefined : 1 + rng.below(9),
    };
    expect(await scanned(overlay, range)).toEqual(await scanned(model, range));
  }
  await overlay.close();
  expect(file.isClosed).toBe(hasFile);
});

it("refuses a value that has changed in its file", async () => {
  const file = new ClosableFile();
  const overlay = new Overlay(createMemoryEngine(), () => Promise.resolve(file));
  const key = Uint8Array.of(1);
  await overlay.write([{ kind: "put", key, value: new Uint8Array(10), isApart: true }]);
  file.bytes[3] = 1;
  await expect(overlay.getMany([key])).rejects.toThrow("does not match its checksum");
});
