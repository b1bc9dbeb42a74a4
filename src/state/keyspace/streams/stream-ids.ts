// The ids of entries in a stream: a time in milliseconds and a number, 64 bits each, as one number
// of 128 bits. Stored with the highest byte first, so that the order of bytes is that of ids.

import { putBytes, readU32 } from "../../../base/index.ts";

/** No key for a Map or Set: V8 hashes the lower 64 bits only, which are 0 in most ids. */
export type StreamId = bigint;

export const streamIdBytes = 16;
export const streamIdMax: StreamId = 2n ** 128n - 1n;

const halfBits = 64n;
const half = 2n ** halfBits - 1n;
/** Numbers whose higher 32 bits are below this are exact. */
const exactHighMax = 2 ** 21;

export function streamId(timeMs: bigint, number: bigint): StreamId {
  return (timeMs << halfBits) | number;
}

export function timeOfId(id: StreamId): bigint {
  return id >> halfBits;
}

/** The last id that was written. Many are written several times. */
const written = new DataView(new ArrayBuffer(streamIdBytes));
const writtenBytes = new Uint8Array(written.buffer);
let writtenId: StreamId = 0n;

function write(id: StreamId): void {
  if (id !== writtenId) {
    written.setBigUint64(0, id >> halfBits);
    written.setBigUint64(8, id & half);
    writtenId = id;
  }
}

export function writeStreamId(bytes: Uint8Array, at: number, id: StreamId): void {
  write(id);
  putBytes(bytes, at, writtenBytes);
}

export function formatStreamId(id: StreamId): string {
  write(id);
  const timeHigh = written.getUint32(0);
  const numberHigh = written.getUint32(8);
  if (timeHigh >= exactHighMax || numberHigh >= exactHighMax) {
    return `${id >> halfBits}-${id & half}`;
  }
  const time = timeHigh * 2 ** 32 + written.getUint32(4);
  return `${time}-${numberHigh * 2 ** 32 + written.getUint32(12)}`;
}

/** To make a view of each array would take much longer than to copy from it. */
const read = new DataView(new ArrayBuffer(streamIdBytes));

export function readStreamId(bytes: Uint8Array, at: number): StreamId {
  for (let offset = 0; offset < streamIdBytes; offset += 4) {
    read.setUint32(offset, readU32(bytes, at + offset));
  }
  return streamId(read.getBigUint64(0), read.getBigUint64(8));
}
