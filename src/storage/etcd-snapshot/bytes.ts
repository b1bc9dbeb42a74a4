// Interfaces for the source and the destination of a file's bytes.

import { emptyBytes } from "../../base/index.ts";

export interface ByteSource {
  readonly sizeBytes: number;
  /** `length` bytes from `position`; the caller stays within the size. */
  read(position: number, length: number): Promise<Uint8Array>;
}

export interface ByteSink {
  write(position: number, bytes: Uint8Array): Promise<void>;
}

/** `source`, telling of each read how many bytes have been read in all. */
export function countingReads(source: ByteSource, onRead: (bytes: number) => void): ByteSource {
  let bytes = 0;
  return {
    sizeBytes: source.sizeBytes,
    async read(position, length) {
      const found = await source.read(position, length);
      bytes += found.length;
      onRead(bytes);
      return found;
    },
  };
}

const readAheadBytesMax = 1024 * 1024;

/** `source`, read in growing pieces for as long as each read begins where the last piece ends. */
export function readingAhead(source: ByteSource): ByteSource {
  let piece: { readonly start: number; readonly bytes: Uint8Array } = {
    start: 0,
    bytes: emptyBytes,
  };
  return {
    sizeBytes: source.sizeBytes,
    async read(position, length) {
      let { start, bytes } = piece;
      const end = start + bytes.length;
      if (position < start || position + length > end) {
        const follows = position >= start && position <= end;
        const aheadBytes = follows ? Math.min(2 * bytes.length, readAheadBytesMax) : 0;
        const sizeBytes = Math.max(length, Math.min(aheadBytes, source.sizeBytes - position));
        [start, bytes] = [position, await source.read(position, sizeBytes)];
        piece = { start, bytes };
      }
      return bytes.subarray(position - start, position - start + length);
    },
  };
}
