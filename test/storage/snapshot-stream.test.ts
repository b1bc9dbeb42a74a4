// Each chunk of a snapshot is one frame between members, and a record may be longer than that.

import { Readable } from "node:stream";
import { expect, it } from "vitest";
import { toClusterId, toLogIndex, toTerm, utf8 } from "../../src/base/index.ts";
import { queueBytesMax } from "../../src/peer/frame-socket.ts";
import { frameBytesMax, frameHead, frameKinds } from "../../src/peer/framing.ts";
import { createMemoryEngine } from "../../src/storage/memory-engine.ts";
import { fillFromSnapshot, streamSnapshot } from "../../src/storage/snapshot-stream.ts";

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
