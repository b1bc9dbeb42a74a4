// Remembers what PFCOUNT has estimated. Redis stores that in the value, which here would make a
// write of each read.
//
// A committed value is a view of its history block, in which it never changes. So it is known by
// its place, and its estimate goes when the block leaves memory.

/** Shorter ones take little time, and a block may have hundreds of them. */
const rememberedBytesMin = 256;

/** By buffer, then by offset. */
const estimates = new WeakMap<ArrayBufferLike, Map<number, number>>();

/** Not for what a transaction has written: after a rollback another value takes its place. */
export function rememberedEstimate(
  committed: Uint8Array,
  estimate: (bytes: Uint8Array) => number,
): number {
  if (committed.length < rememberedBytesMin) {
    return estimate(committed);
  }
  const { buffer, byteOffset } = committed;
  const ofBuffer = estimates.get(buffer) ?? new Map<number, number>();
  let count = ofBuffer.get(byteOffset);
  if (count === undefined) {
    count = estimate(committed);
    estimates.set(buffer, ofBuffer.set(byteOffset, count));
  }
  return count;
}
