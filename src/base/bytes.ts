// Byte helpers. Bytes handed to raft or mvcc belong to them and must never change afterwards.
// `subarray` returns a view; `copyBytes` keeps a small piece without keeping the whole buffer
// alive.

export const emptyBytes = new Uint8Array(0);

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const exactDecoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** TextEncoder takes a microsecond for a text of any length, and loops are slow for long ones. */
const shortTextLength = 64;

/** Up to here a loop copies bytes faster than a call. */
const shortBytesMax = 48;
/** The same threshold where a view would have to be created first. */
const shortPartBytesMax = 96;

/** V8 keeps arrays up to this size in its own heap. Others cost a call of the allocator each. */
const heapBytesMax = 64;

/**
 * The bytes from `start` up to `end`, which must not be changed. Short arrays are copied: a view
 * would take ten times as long, since V8 has to move the array out of its heap.
 */
export function partOf(bytes: Uint8Array, start: number, end: number = bytes.length): Uint8Array {
  if (bytes.length > heapBytesMax || bytes.byteOffset > 0) {
    return bytes.subarray(start, end);
  }
  const part = new Uint8Array(Math.max(0, Math.min(end, bytes.length) - start));
  for (let at = 0; at < part.length; at++) {
    part[at] = bytes[start + at] as number;
  }
  return part;
}

const slabBytes = 16 * 1024;
const pieceBytesMax = 1024;
let slab = new Uint8Array(slabBytes);
let slabAt = 0;

/**
 * A zeroed array. Those too large for V8's heap come from a shared slab, at a sixth of the cost.
 * Only for short-lived data: one array keeps the whole slab alive.
 */
export function newBytes(length: number): Uint8Array {
  return length <= heapBytesMax ? new Uint8Array(length) : newOffHeapBytes(length);
}

/**
 * A zeroed array from the slab, for native code to read. V8 would otherwise move a small array out
 * of its heap, into an allocation of its own.
 */
export function newOffHeapBytes(length: number): Uint8Array {
  if (length > pieceBytesMax) {
    return new Uint8Array(length);
  }
  if (slabAt + length > slabBytes) {
    slab = new Uint8Array(slabBytes);
    slabAt = 0;
  }
  slabAt += length;
  return slab.subarray(slabAt - length, slabAt);
}

/** The array itself, or a copy in `newOffHeapBytes` if V8's heap may hold it. */
export function offHeap(bytes: Uint8Array): Uint8Array {
  if (bytes.length > heapBytesMax) {
    return bytes;
  }
  const copy = newOffHeapBytes(bytes.length);
  copy.set(bytes);
  return copy;
}

export function utf8(text: string): Uint8Array {
  const { length } = text;
  if (length > shortTextLength) {
    return encoder.encode(text);
  }
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at++) {
    const code = text.charCodeAt(at);
    if (code > 0x7f) {
      return encoder.encode(text);
    }
    bytes[at] = code;
  }
  return bytes;
}

/** Decodes UTF-8; malformed sequences become U+FFFD, and a leading byte order mark is dropped. */
export function fromUtf8(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Keeps a byte order mark: for names, passwords and values, of which it is a part. */
export function fromUtf8Exactly(bytes: Uint8Array): string {
  return exactDecoder.decode(bytes);
}

export function copyBytes(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(bytes.length);
  copy.set(bytes);
  return copy;
}

/** A copy that is allocated by `newBytes`. */
export function copyOfPart(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const copy = newBytes(end - start);
  putPart(copy, 0, bytes, start, end - start);
  return copy;
}

/** Fewer bytes are compared one by one. */
const wordwiseBytesMin = 256;
/** So are the first ones: most keys differ there, and views cost more than that. */
const leadingBytes = 32;

/**
 * Skips the equal prefix of two ranges of `length` bytes, several times as fast as a byte loop.
 * Returns the offset at which such a loop may begin.
 */
export function skipEqual(
  a: Uint8Array,
  aAt: number,
  b: Uint8Array,
  bAt: number,
  length: number,
): number {
  return length < wordwiseBytesMin ? 0 : skipEqualWords(a, aAt, b, bAt, length);
}

function skipEqualWords(
  a: Uint8Array,
  aAt: number,
  b: Uint8Array,
  bAt: number,
  length: number,
): number {
  let at = 0;
  for (; at < leadingBytes; at++) {
    if (a[aAt + at] !== b[bAt + at]) {
      return at;
    }
  }
  const one = new DataView(a.buffer, a.byteOffset + aAt, length);
  const other = new DataView(b.buffer, b.byteOffset + bAt, length);
  while (
    at + 8 <= length &&
    one.getInt32(at, true) === other.getInt32(at, true) &&
    one.getInt32(at + 4, true) === other.getInt32(at + 4, true)
  ) {
    at += 8;
  }
  return at;
}

/** Lexicographic order of unsigned bytes; negative, zero or positive. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = a.length < b.length ? a.length : b.length;
  for (let i = skipEqual(a, 0, b, 0, length); i < length; i++) {
    const difference = (a[i] as number) - (b[i] as number);
    if (difference !== 0) {
      return difference;
    }
  }
  return a.length - b.length;
}

/** The length of the common prefix of two keys. */
export function commonLength(a: Uint8Array, b: Uint8Array): number {
  const end = a.length < b.length ? a.length : b.length;
  let length = skipEqual(a, 0, b, 0, end);
  while (length < end && a[length] === b[length]) {
    length++;
  }
  return length;
}

/** The least key above `key`. */
export function successor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** The least key above all that begin with `prefix`; undefined if there is none. */
export function prefixEnd(prefix: Uint8Array): Uint8Array | undefined {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) {
    return undefined;
  }
  // Not slice: that of a Buffer shares its bytes.
  const end = copyBytes(prefix.subarray(0, last + 1));
  end[last] = (end[last] as number) + 1;
  return end;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) {
    return false;
  }
  for (let i = skipEqual(a, 0, b, 0, a.length); i < a.length; i++) {
    if (a[i] !== b[i]) {
      return false;
    }
  }
  return true;
}

/** `target.set(source, at)`, and faster for the few bytes of most keys and values. */
export function putBytes(target: Uint8Array, at: number, source: Uint8Array): void {
  const { length } = source;
  if (length > shortBytesMax) {
    target.set(source, at);
    return;
  }
  for (let i = 0; i < length; i++) {
    target[at + i] = source[i] as number;
  }
}

/** The same for `length` bytes from `from` on. */
export function putPart(
  target: Uint8Array,
  at: number,
  source: Uint8Array,
  from: number,
  length: number,
): void {
  if (length > shortPartBytesMax) {
    target.set(source.subarray(from, from + length), at);
    return;
  }
  for (let i = 0; i < length; i++) {
    target[at + i] = source[from + i] as number;
  }
}

export function totalLength(parts: readonly Uint8Array[]): number {
  let length = 0;
  for (const part of parts) {
    length += part.length;
  }
  return length;
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(totalLength(parts));
  let offset = 0;
  for (const part of parts) {
    putBytes(all, offset, part);
    offset += part.length;
  }
  return all;
}

/** Lower-case hex, two digits a byte. */
export function bytesToHex(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) {
    text += byte.toString(16).padStart(2, "0");
  }
  return text;
}

/** Bytes end too early, or hold what cannot be read. */
export class ReadError extends RangeError {
  override name = "ReadError";
}

/** The byte at `offset`; a read past the end throws RangeError. */
export function byteAt(bytes: Uint8Array, offset: number): number {
  const byte = bytes[offset];
  if (byte === undefined) {
    throw new ReadError(`read past the end: ${offset} of ${bytes.length}`);
  }
  return byte;
}

/** Writes a counter (a safe integer) as 8 bytes, big endian, so that byte order is number order. */
export function writeU64(bytes: Uint8Array, offset: number, value: number): void {
  const high = Math.floor(value / 0x1_0000_0000);
  const low = value >>> 0;
  bytes[offset] = high >>> 24;
  bytes[offset + 1] = high >>> 16;
  bytes[offset + 2] = high >>> 8;
  bytes[offset + 3] = high;
  bytes[offset + 4] = low >>> 24;
  bytes[offset + 5] = low >>> 16;
  bytes[offset + 6] = low >>> 8;
  bytes[offset + 7] = low;
}

/** Reads what `writeU64` wrote; a value beyond 2^53 - 1 throws RangeError. */
export function readU64(bytes: Uint8Array, offset: number): number {
  if (offset + 8 > bytes.length) {
    throw new ReadError(`read past the end: ${offset + 8} of ${bytes.length}`);
  }
  const high = readU32(bytes, offset);
  if (high > 0x1f_ffff) {
    throw new ReadError("counter beyond 2^53 - 1");
  }
  return joinHalves(high, readU32(bytes, offset + 4));
}

/**
 * The number with these upper and lower 32 bits. To V8 a product with 2^32 is a double, however
 * small. A field that has once held a double takes an allocation of its own in every object.
 */
export function joinHalves(high: number, low: number): number {
  return high === 0 ? low : high * 0x1_0000_0000 + low;
}

/** Reads 4 bytes, big endian. */
export function readU32(bytes: Uint8Array, offset: number): number {
  return (
    (byteAt(bytes, offset) * 0x100_0000 +
      ((byteAt(bytes, offset + 1) << 16) |
        (byteAt(bytes, offset + 2) << 8) |
        byteAt(bytes, offset + 3))) >>>
    0
  );
}

/** Writes 4 bytes, big endian. */
export function writeU32(bytes: Uint8Array, offset: number, value: number): void {
  bytes[offset] = value >>> 24;
  bytes[offset + 1] = value >>> 16;
  bytes[offset + 2] = value >>> 8;
  bytes[offset + 3] = value;
}

/** Whether `bytes` have `value` from `start` on. */
export function isAt(value: Uint8Array, bytes: Uint8Array, start: number): boolean {
  for (let at = skipEqual(value, 0, bytes, start, value.length); at < value.length; at++) {
    if (value[at] !== bytes[start + at]) {
      return false;
    }
  }
  return true;
}
