// Pointers into the value log, and coalescing of nearby reads into one system call.
//
// A call costs the main thread more than another thread needs to copy some ten KiB, and on a busy
// member its result waits for a whole event loop tick. So small gaps are read along.

/** Between two values that are read together, bytes. */
const gapBytesMax = 32 * 1024;
/** That one read may fill: the system takes 1,024 (IOV_MAX). */
const buffersMax = 256;
/** All gaps are read into this; nobody looks at it. */
const gap = new Uint8Array(gapBytesMax);

export interface ValuePointer {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

export interface JoinedRead extends ValuePointer {
  length: number;
  readonly buffers: Uint8Array[];
}

/** The reads that fill each of `values` from the pointer with the same index. */
export function joinReads(
  pointers: readonly ValuePointer[],
  values: readonly Uint8Array[],
): readonly JoinedRead[] {
  const inOrder = pointers
    .map((pointer, index) => ({ pointer, value: values[index] as Uint8Array }))
    .sort((a, b) => a.pointer.file - b.pointer.file || a.pointer.offset - b.pointer.offset);
  const reads: JoinedRead[] = [];
  for (const { pointer, value } of inOrder) {
    const { file, offset, length } = pointer;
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
