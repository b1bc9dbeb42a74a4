// Each chunk of a snapshot is one frame between members, and a record may be longer than that.

import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, it, onTestFinished, vi } from "vitest";
import { toClusterId, toLogIndex, toTerm, utf8 } from "../../src/base/index.ts";
import { queueBytesMax } from "../../src/peer/frame-socket.ts";
import { frameBytesMax, frameHead, frameKinds } from "../../src/peer/framing.ts";
import { createLevelEngine } from "../../src/storage/index.ts";
import { createMemoryEngine } from "../../src/storage/engine/memory-engine.ts";
import { fillFromSnapshot, streamSnapshot } from "../../src/storage/snapshot-stream.ts";
import { ValueLog } from "../../src/storage/engine/value-log.ts";
import { temporaryDirectory } from "./wal/wal-fixtures.ts";

const conf = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
const header = {
  clusterId: toClusterId(1n),
  meta: { index: toLogIndex(1), term: toTerm(1), conf },
};
const sentBytesMax =
  Math.min(frameBytesMax, queueBytesMax) - frameHead(frameKinds.snapshotChunk).length;
/** Beside the heads of its chunk and row, and a key of one byte. */
const valueBytesMax = sentBytesMax - 14;

/** The lengths of the chunks of a state that has such a value between two others. */
async function transfer(valueBytes: number): Promise<number[]> {
  const [source, target] = [createMemoryEngine(), createMemoryEngine()];
  const rows = [1, valueBytes, 2].map((length, at) => ({
    kind: "put" as const,
    key: utf8(String(at)),
    value: Buffer.alloc(length, "seven b"),
  }));
  await source.write(rows, { sync: true });
  const chunks = (await Readable.from(streamSnapshot(source, header)).toArray()) as Uint8Array[];
  await fillFromSnapshot(target, Readable.from(chunks), header);
  const values = await target.getMany(rows.map(({ key }) => key));
  expect(rows.every(({ value }, at) => value.equals(values[at] as Uint8Array))).toBe(true);
  return chunks.map(({ length }) => length);
}

it("sends a record whole that fits into a frame, as earlier versions expect it", async () => {
  expect(await transfer(valueBytesMax)).toContain(sentBytesMax);
});

it("sends a longer one in several chunks", async () => {
  expect(Math.max(...(await transfer(valueBytesMax + 1)))).toBeLessThanOrEqual(sentBytesMax);
});

it("reads large values in few trips to the disk, and sends them in small chunks", async () => {
  const engine = await createLevelEngine(join(await temporaryDirectory(), "state"));
  onTestFinished(() => engine.close());
  const value = new Uint8Array(100_000);
  const keys = Array.from({ length: 100 }, (_, at) => utf8(String(at)));
  const rows = keys.map((key) => ({ kind: "put" as const, key, value, isApart: true }));
  await engine.write(rows, { sync: true });
  const read = vi.spyOn(ValueLog.prototype, "read");
  onTestFinished(() => read.mockRestore());
  const chunks = (await Readable.from(streamSnapshot(engine, header)).toArray()) as Uint8Array[];
  expect(read.mock.calls.map(([places]) => places.length)).toEqual([20, 20, 20, 20, 20]);
  expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(256 * 1024);
});
