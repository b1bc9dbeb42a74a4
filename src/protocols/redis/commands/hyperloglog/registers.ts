// The registers of a HyperLogLog, and the string that holds them, as Redis writes and reads it.
//
//   "HYLL", the encoding (0 dense, 1 sparse), 3 zero bytes, and the estimate (8 bytes, little
//   endian; the highest bit says that it is out of date); then the registers.
//
// Dense: 6 bits for each register, the lowest bits of a byte first. Sparse: runs of registers.
//
//   00llllll           l + 1 registers are 0
//   01llllll llllllll  the same for longer runs
//   1vvvvvll           l + 1 registers are v + 1

import { copyBytes, lowestBit, newBytes } from "../../../../base/index.ts";
import { murmurHash } from "../murmur-hash.ts";

export const registersMax = 16_384;
const indexBits = 14;
/** Bits of the hash that a register counts in. */
const countedBits = 64 - indexBits;

const seed = { high: 0, low: 0xadc83b19 };

const headBytes = 16;
const encodingAt = 4;
const [dense, sparse] = [0, 1];
const denseBytes = headBytes + (registersMax * 6) / 8;
/** The longest sparse form (hll-sparse-max-bytes). */
const sparseBytesMax = 3000;
const sparseValueMax = 32;
const magic = [0x48, 0x59, 0x4c, 0x4c];

/** Whether the string begins as a HyperLogLog does. */
export function isHyperLogLog(bytes: Uint8Array): boolean {
  const encoding = bytes[encodingAt];
  return (
    bytes.length >= headBytes &&
    magic.every((byte, at) => bytes[at] === byte) &&
    (encoding === sparse || (encoding === dense && bytes.length === denseBytes))
  );
}

/** A register with its value: the index, then 6 bits. So they are ordered as their indexes. */
type Register = number;

const valueBits = 6;
const valueMask = 0x3f;

/** The registers that are not 0, in order; undefined when the string is damaged. */
function readSparse(bytes: Uint8Array): Register[] | undefined {
  const registers: Register[] = [];
  let index = 0;
  for (let at = headBytes; at < bytes.length && index <= registersMax; at++) {
    const code = bytes[at] as number;
    if ((code & 0x80) !== 0) {
      for (const end = index + (code & 3) + 1; index < end; index++) {
        registers.push((index << valueBits) | (((code >>> 2) & 0x1f) + 1));
      }
    } else if ((code & 0x40) !== 0) {
      index += ((code & 0x3f) << 8) + (bytes[++at] ?? 0) + 1;
    } else {
      index += code + 1;
    }
  }
  return index === registersMax ? registers : undefined;
}

/** Undefined when it would become too long, or cannot hold a value. */
function writeSparse(registers: readonly Register[]): Uint8Array | undefined {
  // At most a run of zeros and a value for each, and zeros in the end.
  const bytes = newBytes(headBytes + 3 * registers.length + 2);
  let at = headBytes;
  let index = 0;
  const writeZerosUpTo = (end: number): void => {
    const length = end - index;
    if (length > 64) {
      bytes[at++] = 0x40 | ((length - 1) >>> 8);
    }
    if (length > 0) {
      bytes[at++] = (length - 1) & 0xff;
    }
    index = end;
  };
  for (let next = 0; next < registers.length;) {
    const register = registers[next] as Register;
    const value = register & valueMask;
    if (value > sparseValueMax) {
      return undefined;
    }
    writeZerosUpTo(register >>> valueBits);
    let length = 1;
    while (length < 4 && registers[next + length] === register + (length << valueBits)) {
      length++;
    }
    bytes[at++] = 0x80 | ((value - 1) << 2) | (length - 1);
    index += length;
    next += length;
  }
  writeZerosUpTo(registersMax);
  return at > sparseBytesMax ? undefined : withHead(bytes.subarray(0, at), sparse);
}

function denseValue(bytes: Uint8Array, index: number): number {
  const bit = index * valueBits;
  const at = headBytes + (bit >>> 3);
  return (((bytes[at] as number) | ((bytes[at + 1] ?? 0) << 8)) >>> (bit & 7)) & valueMask;
}

/** Three bytes of a dense one hold four registers. */
function fourAt(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16)
  );
}

/** `values` has a byte for each register. Raises those that have less than in a dense one. */
function raiseByDense(values: Uint8Array, bytes: Uint8Array): void {
  for (let at = headBytes, index = 0; at < denseBytes; at += 3) {
    const four = fourAt(bytes, at);
    for (let shift = 0; shift < 24; shift += valueBits, index++) {
      values[index] = Math.max(values[index] as number, (four >>> shift) & valueMask);
    }
  }
}

function writeDense(values: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(denseBytes);
  for (let at = headBytes, index = 0; at < denseBytes; at += 3) {
    let four = 0;
    for (let shift = 0; shift < 24; shift += valueBits, index++) {
      four |= (values[index] as number) << shift;
    }
    bytes[at] = four;
    bytes[at + 1] = four >>> 8;
    bytes[at + 2] = four >>> 16;
  }
  return withHead(bytes, dense);
}

function registersOf(values: Uint8Array): Register[] {
  const registers: Register[] = [];
  for (let index = 0; index < registersMax; index++) {
    if (values[index] !== 0) {
      registers.push((index << valueBits) | (values[index] as number));
    }
  }
  return registers;
}

/** Raises the registers that have less. */
function raiseDense(bytes: Uint8Array, registers: readonly Register[]): Uint8Array {
  for (const register of registers) {
    const index = register >>> valueBits;
    const value = denseValue(bytes, index);
    if ((register & valueMask) > value) {
      const bit = index * valueBits;
      const at = headBytes + (bit >>> 3);
      const flipped = (value ^ (register & valueMask)) << (bit & 7);
      bytes[at] = (bytes[at] as number) ^ flipped;
      if (flipped > 0xff) {
        bytes[at + 1] = (bytes[at + 1] as number) ^ (flipped >>> 8);
      }
    }
  }
  return withHead(bytes, dense);
}

function withHead(bytes: Uint8Array, encoding: number): Uint8Array {
  bytes.fill(0, 0, headBytes).set(magic);
  bytes[encodingAt] = encoding;
  // The estimate is made when it is asked for.
  bytes[15] = 0x80;
  return bytes;
}

/** A HyperLogLog as its string has it. Taking an element in does not look at all its registers. */
export class HyperLogLog {
  /** The string of a dense one, else its registers that are not 0. */
  readonly #content: Uint8Array | Register[];

  constructor(content: Uint8Array | Register[] = []) {
    this.#content = content;
  }

  /** Of a string that `isHyperLogLog`; undefined when it is damaged. */
  static read(bytes: Uint8Array): HyperLogLog | undefined {
    const content = bytes[encodingAt] === dense ? bytes : readSparse(bytes);
    return content && new HyperLogLog(content);
  }

  /** The one of all their elements. It is dense if one of them is. */
  static unionOf(counters: readonly HyperLogLog[]): HyperLogLog {
    const values = new Uint8Array(registersMax);
    counters.forEach((counter) => counter.#raise(values));
    const isDense = counters.some((counter) => counter.isDense);
    return new HyperLogLog(isDense ? writeDense(values) : registersOf(values));
  }

  /** Raises each of `values` to its register, and returns them. */
  #raise(values: Uint8Array): Uint8Array {
    const content = this.#content;
    if (content instanceof Uint8Array) {
      raiseByDense(values, content);
    } else {
      for (const register of content) {
        const index = register >>> valueBits;
        values[index] = Math.max(values[index] as number, register & valueMask);
      }
    }
    return values;
  }

  /** A byte for each register. */
  get registerValues(): Uint8Array {
    return this.#raise(new Uint8Array(registersMax));
  }

  get isDense(): boolean {
    return this.#content instanceof Uint8Array;
  }

  get bytes(): Uint8Array {
    const content = this.#content;
    return content instanceof Uint8Array
      ? content
      : (writeSparse(content) ?? raiseDense(new Uint8Array(denseBytes), content));
  }

  /** One that has these elements too; undefined when no register would change. */
  with(elements: readonly Uint8Array[]): HyperLogLog | undefined {
    const content = this.#content;
    const raised = elements
      .map(registerOf)
      .filter((register) => (register & valueMask) > this.#valueOf(register >>> valueBits));
    if (raised.length === 0) {
      return undefined;
    }
    if (content instanceof Uint8Array) {
      return new HyperLogLog(raiseDense(copyBytes(content), raised));
    }
    const registers = [...content];
    for (const register of raised) {
      const at = placeOf(registers, register >>> valueBits);
      const old = registers[at];
      if (old === undefined || old >>> valueBits !== register >>> valueBits) {
        registers.splice(at, 0, register);
      } else {
        registers[at] = Math.max(old, register);
      }
    }
    return new HyperLogLog(registers);
  }

  /** How many different elements were taken in. */
  get estimate(): number {
    const counts = new Int32Array(valueMask + 1);
    const content = this.#content;
    if (content instanceof Uint8Array) {
      for (let at = headBytes; at < denseBytes; at += 3) {
        const four = fourAt(content, at);
        for (let shift = 0; shift < 24; shift += valueBits) {
          (counts[(four >>> shift) & valueMask] as number)++;
        }
      }
    } else {
      counts[0] = registersMax - content.length;
      content.forEach((register) => (counts[register & valueMask] as number)++);
    }
    return estimateOf(counts);
  }

  #valueOf(index: number): number {
    const content = this.#content;
    if (content instanceof Uint8Array) {
      return denseValue(content, index);
    }
    const register = content[placeOf(content, index)] ?? 0;
    return register >>> valueBits === index ? register & valueMask : 0;
  }
}

/** How many of them have a lower index. */
function placeOf(registers: readonly Register[], index: number): number {
  let low = 0;
  for (let high = registers.length; low < high;) {
    const middle = (low + high) >>> 1;
    if ((registers[middle] as Register) >>> valueBits < index) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

/** The register that counts an element, and what it is at least then. */
function registerOf(element: Uint8Array): Register {
  const { high, low } = murmurHash(element, seed);
  const rest = (low >>> indexBits) | (high << (32 - indexBits));
  const upper = high >>> indexBits;
  // The place of the lowest bit that is set, counted from 1.
  const count =
    rest !== 0 ? lowestBit(rest) + 1 : upper !== 0 ? 32 + lowestBit(upper) + 1 : countedBits + 1;
  return ((low & (registersMax - 1)) << valueBits) | count;
}

/** 1 / (2 ln 2) */
const alpha = 0.7213475204444817;

/** Ertl's estimator, which Redis uses. `counts` tells how many registers have each value. */
function estimateOf(counts: Int32Array): number {
  let sum = registersMax * tau((registersMax - (counts[countedBits + 1] as number)) / registersMax);
  for (let value = countedBits; value >= 1; value--) {
    sum = (sum + (counts[value] as number)) * 0.5;
  }
  sum += registersMax * sigma((counts[0] as number) / registersMax);
  return Math.round((alpha * registersMax * registersMax) / sum);
}

function sigma(share: number): number {
  if (share === 1) {
    return Number.POSITIVE_INFINITY;
  }
  let power = share;
  let factor = 1;
  let sum = share;
  let before: number;
  do {
    power *= power;
    before = sum;
    sum += power * factor;
    factor += factor;
  } while (sum !== before);
  return sum;
}

function tau(share: number): number {
  if (share === 0 || share === 1) {
    return 0;
  }
  let root = share;
  let factor = 1;
  let sum = 1 - share;
  let before: number;
  do {
    root = Math.sqrt(root);
    before = sum;
    factor *= 0.5;
    sum -= (1 - root) * (1 - root) * factor;
  } while (sum !== before);
  return sum / 3;
}
