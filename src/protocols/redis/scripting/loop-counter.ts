// Rewrites a WebAssembly module so that it counts the iterations of all its loops, and traps beyond
// a limit. One instruction of Lua may compare or copy megabytes; this bounds whatever it does, at
// the same point on every machine (docs/decisions/lua.md).
//
// C converts numbers to and from text with floats of 128 bits. It computes these in long functions
// without loops, so a module that `isWeighted` counts their calls too.
//
// The format is that of the WebAssembly specification, chapter "Binary Format". The module is
// always the same (lua-code.ts), so only the instructions of version 1.0 are known.

import { assert, ByteReader, concatBytes, totalLength, varints } from "../../../base/index.ts";

/** Addresses of two unsigned words. C code keeps nothing in the first KiB of its memory. */
const iterationsAt = 1016;
const iterationsMaxAt = 1020;
/** No word is greater. */
const noLimit = 0xffff_ffff;

/** The count in the memory of a module that `withLoopCounter` has made. At first its limit is 0. */
export class LoopCounter {
  readonly #memory: { readonly words: Int32Array };
  readonly #isWeighted: boolean;

  constructor(memory: { readonly words: Int32Array }, isWeighted = false) {
    this.#memory = memory;
    this.#isWeighted = isWeighted;
  }

  get iterations(): number {
    return (this.#memory.words[iterationsAt >> 2] as number) >>> 0;
  }

  get isExceeded(): boolean {
    return this.iterations > (this.#memory.words[iterationsMaxAt >> 2] as number) >>> 0;
  }

  restart(iterationsMax: number): void {
    const { words } = this.#memory;
    words[iterationsAt >> 2] = 0;
    words[iterationsMaxAt >> 2] = iterationsMax;
  }

  /** It goes on counting, without a limit. */
  lift(): void {
    this.#memory.words[iterationsMaxAt >> 2] = noLimit;
  }

  /** For what is done outside of the module. Its next loop traps if that was too much. */
  add(iterations: number): void {
    this.#memory.words[iterationsAt >> 2] = this.iterations + iterations;
  }

  /** The same for work that release 0.2 does not count. An iteration stands for some 3 ns. */
  addWeight(iterations: number): void {
    this.add(this.#isWeighted ? iterations : 0);
  }
}

const headerBytes = 8;
const codeSection = 10;

export const opcodes = {
  unreachable: 0x00,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  branch: 0x0c,
  branchIf: 0x0d,
  branchTable: 0x0e,
  call: 0x10,
  callIndirect: 0x11,
  drop: 0x1a,
  localGet: 0x20,
  globalSet: 0x24,
  load: 0x28,
  loadByte: 0x2d,
  store: 0x36,
  lastStore: 0x3e,
  memorySize: 0x3f,
  constant: 0x41,
  longConstant: 0x42,
  floatConstant: 0x43,
  doubleConstant: 0x44,
  greaterUnsigned: 0x4b,
  doubleUnequal: 0x62,
  add: 0x6a,
  or: 0x72,
  firstLongArithmetic: 0x79,
  lastLongArithmetic: 0x8a,
  lastNumeric: 0xc4,
} as const;

/** The type of a block without a result. */
const noResult = 0x40;
/** Aligned to 2² bytes. */
const wordAlignment = 2;

const zero = [opcodes.constant, 0];
const access = (opcode: number, address: number): number[] => [
  ...[opcode, wordAlignment],
  ...varints(address),
];
const wordAt = (address: number): number[] => [...zero, ...access(opcodes.load, address)];

/** A call counts one iteration for so many operations on 64 bits that its function has. */
const longInstructionsPerIteration = 8;
const callIterationsMax = 63;

/** Signed LEB128, of a number from 0 to 8,191. */
const constantBytes = (value: number): number[] =>
  value < 0x40 ? [value] : [(value & 0x7f) | 0x80, value >> 7];

/** `iterations += count` */
export const adding = (count: number): number[] => [
  ...[...zero, ...wordAt(iterationsAt), opcodes.constant, ...constantBytes(count), opcodes.add],
  ...access(opcodes.store, iterationsAt),
];

/** `if (++iterations > iterationsMax) trap` */
const counting = Uint8Array.of(
  ...adding(1),
  ...[...wordAt(iterationsAt), ...wordAt(iterationsMaxAt), opcodes.greaterUnsigned],
  ...[opcodes.if, noResult, opcodes.unreachable, opcodes.end],
);

/** Also signed ones. */
function skipVarints(reader: ByteReader, count: number): void {
  for (let left = count; left > 0; left--) {
    reader.varint();
  }
}

/** Further instructions, by the position in the module of the one that they precede. */
export type Insertions = ReadonlyMap<number, Uint8Array>;

export function withLoopCounter(
  module: Uint8Array,
  isWeighted: boolean,
  insertions?: Insertions,
): Uint8Array {
  const rewrite = (body: Uint8Array): Uint8Array[] =>
    countedFunction(body, body.byteOffset - module.byteOffset, isWeighted, insertions);
  const reader = new ByteReader(module);
  const pieces = [reader.bytes(headerBytes)];
  while (reader.left > 0) {
    const section = reader.byte();
    const content = reader.bytes(reader.varint());
    pieces.push(
      Uint8Array.of(section),
      ...sized(section === codeSection ? rewrittenCode(content, rewrite) : [content]),
    );
  }
  return concatBytes(pieces);
}

function sized(pieces: readonly Uint8Array[]): Uint8Array[] {
  return [varints(totalLength(pieces)), ...pieces];
}

function rewrittenCode(
  section: Uint8Array,
  rewrite: (body: Uint8Array) => Uint8Array[],
): Uint8Array[] {
  const reader = new ByteReader(section);
  skipVarints(reader, 1);
  const pieces = [section.subarray(0, reader.at)];
  while (reader.left > 0) {
    pieces.push(...sized(rewrite(reader.bytes(reader.varint()))));
  }
  return pieces;
}

function countedFunction(
  body: Uint8Array,
  start: number,
  isWeighted: boolean,
  insertions?: Insertions,
): Uint8Array[] {
  const reader = new ByteReader(body);
  // Local variables: how many, and their type.
  skipVarints(reader, 2 * reader.varint());
  const locals = body.subarray(0, reader.at);
  const pieces: Uint8Array[] = [];
  let from = reader.at;
  let longCount = 0;
  while (reader.left > 0) {
    const opcode = reader.byte();
    skipOperands(reader, opcode);
    if (opcode >= opcodes.firstLongArithmetic && opcode <= opcodes.lastLongArithmetic) {
      longCount++;
    }
    const inserted = opcode === opcodes.loop ? counting : insertions?.get(start + reader.at);
    if (inserted !== undefined) {
      pieces.push(body.subarray(from, reader.at), inserted);
      from = reader.at;
    }
  }
  const weight = Math.min(callIterationsMax, Math.floor(longCount / longInstructionsPerIteration));
  const entry = Uint8Array.from(isWeighted && weight > 0 ? adding(weight) : []);
  return [locals, entry, ...pieces, body.subarray(from)];
}

function skipOperands(reader: ByteReader, opcode: number): void {
  assert(opcode <= opcodes.lastNumeric, "an instruction of WebAssembly that is not known");
  if (opcode === opcodes.floatConstant || opcode === opcodes.doubleConstant) {
    reader.at += opcode === opcodes.floatConstant ? 4 : 8;
  } else if (opcode === opcodes.branchTable) {
    skipVarints(reader, reader.varint() + 1);
  } else {
    skipVarints(reader, operandCounts[opcode] as number);
  }
}

/** By opcode, for those whose operands are all LEB128. */
const operandCounts = new Uint8Array(256)
  .fill(1, opcodes.block, opcodes.if + 1)
  .fill(1, opcodes.branch, opcodes.branchIf + 1)
  .fill(1, opcodes.call, opcodes.call + 1)
  .fill(2, opcodes.callIndirect, opcodes.callIndirect + 1)
  .fill(1, opcodes.localGet, opcodes.globalSet + 1)
  .fill(2, opcodes.load, opcodes.lastStore + 1)
  .fill(1, opcodes.memorySize, opcodes.longConstant + 1);
