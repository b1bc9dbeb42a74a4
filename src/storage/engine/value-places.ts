// Places in the value log, and how several of them are read with one call of the system.
//
// A call costs the main thread more than another thread needs to copy some ten KiB, and on a busy
// member its result waits for a whole turn of the event loop. So small gaps are read along.

/** Between two values that are read together, bytes. */
const gapBytesMax = 32 * 1024;
/** That one read may fill: the system takes 1,024 (IOV_MAX). */
const buffersMax = 256;
/** All gaps are read into this; nobody looks at it. */
const gap = new Uint8Array(gapBytesMax);

export interface ValuePlace {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

export interface JoinedRead extends ValuePlace {
  length: number;
  readonly buffers: Uint8Array[];
}

/** The reads that fill each of `values` from the place with the same index. */
export function joinReads(
  places: readonly ValuePlace[],
  values: readonly Uint8Array[],
): readonly JoinedRead[] {
  const inOrder = places
    .map((place, index) => ({ place, value: values[index] as Uint8Array }))
    .sort((a, b) => a.place.file - b.place.file || a.place.offset - b.place.offset);
  const reads: JoinedRead[] = [];
  for (const { place, value } of inOrder) {
    const { file, offset, length } = place;
    const last = reads.at(-1);
    const gapBytes = last?.file === file ? offset - last.offset - last.length : -1;
    const isClose = gapBytes >= 0 && gapBytes <= gapBytesMax;
    if (last === undefined || !isClose || last.buffers.length >= buffersMax) {
      reads.push({ file, offset, length, buffers: [value] });
      continue;
    }
    if (gapBytes > 0) {
      last.buffers.push(gap.subarray(0, gapBytes));
    }
    last.buffers.push(value);
    last.length += gapBytes + length;
  }
  return reads;
}
