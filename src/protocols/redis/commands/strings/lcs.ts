// LCS: the longest common subsequence of two strings.

import { emptyBytes, utf8 } from "../../../../base/index.ts";
import { ErrorReply, MapReply, type Reply } from "../../resp/reply.ts";
import { type Args, optionOf, parseCount, syntaxError } from "../arguments/arguments.ts";
import { type Command, type CommandContext, defineCommand } from "../command.ts";
import { keysAt } from "../key-specs.ts";

/** As in Redis, whose table has 4 bytes for each pair of beginnings and may have 512 MB. */
const pairsMax = 2 ** 27;
const pairsPerWorkUnit = 64;

interface LcsOptions {
  wantsLength: boolean;
  wantsMatches: boolean;
  wantsMatchLengths: boolean;
  matchLengthMin: number;
}

function parseOptions(args: Args): LcsOptions {
  const options: LcsOptions = {
    wantsLength: false,
    wantsMatches: false,
    wantsMatchLengths: false,
    matchLengthMin: 0,
  };
  for (let at = 0; at < args.length; at++) {
    const option = optionOf(args[at]);
    if (option === "LEN") {
      options.wantsLength = true;
    } else if (option === "IDX") {
      options.wantsMatches = true;
    } else if (option === "WITHMATCHLEN") {
      options.wantsMatchLengths = true;
    } else if (option === "MINMATCHLEN" && at + 1 < args.length) {
      options.matchLengthMin = parseCount(args[++at] as Uint8Array);
    } else {
      throw new ErrorReply(syntaxError);
    }
  }
  if (options.wantsLength && options.wantsMatches) {
    throw new ErrorReply("ERR If you want both the length and indexes, please just use IDX.");
  }
  return options;
}

/**
 * For each byte that `a` has, a bit for each place in `b`: whether it is there. Others have none.
 */
function placesOf(a: Uint8Array, b: Uint8Array): readonly (Int32Array | undefined)[] {
  const places: (Int32Array | undefined)[] = new Array(256).fill(undefined);
  for (const byte of a) {
    places[byte] ??= new Int32Array(wordsFor(b.length));
  }
  for (let j = 0; j < b.length; j++) {
    const ofByte = places[b[j] as number];
    if (ofByte !== undefined) {
      ofByte[j >>> 5] = (ofByte[j >>> 5] as number) | (1 << (j & 31));
    }
  }
  return places;
}

function wordsFor(bits: number): number {
  return Math.ceil(bits / 32);
}

/**
 * For i bytes of `a` and j of `b`, whether the last one of `b` makes their longest common
 * subsequence longer. This is all that is needed to find the way back through the pairs.
 */
class Growth {
  readonly #width: number;
  /** A bit for each pair, row by row without gaps. */
  readonly #bits: Int32Array;

  constructor(a: Uint8Array, b: Uint8Array) {
    this.#width = b.length;
    // The last word of a row is written in two parts, of which the second may be empty.
    this.#bits = new Int32Array(wordsFor(a.length * b.length) + 1);
  }

  /** `steady` has the bits of a row, each the opposite; those beyond the row are set. */
  setRow(i: number, steady: Int32Array): void {
    const start = (i - 1) * this.#width;
    const shift = start & 31;
    for (let word = 0, at = start >>> 5; word < steady.length; word++, at++) {
      const grown = ~(steady[word] as number);
      this.#bits[at] = (this.#bits[at] as number) | (grown << shift);
      // In two steps, as a shift by 32 would do nothing.
      this.#bits[at + 1] = (grown >>> 1) >>> (31 - shift);
    }
  }

  has(i: number, j: number): boolean {
    const at = (i - 1) * this.#width + j - 1;
    return (((this.#bits[at >>> 5] as number) >>> (at & 31)) & 1) === 1;
  }
}

/**
 * The length of the longest common subsequence. Calculates 32 pairs at once, as in "Bit-parallel
 * LCS-length computation revisited" (H. Hyyrö, 2004).
 */
function lengthOf(a: Uint8Array, b: Uint8Array, growth?: Growth): number {
  const places = placesOf(a, b);
  const steady = new Int32Array(wordsFor(b.length)).fill(-1);
  let length = 0;
  for (let i = 1; i <= a.length; i++) {
    const ofByte = places[a[i - 1] as number] as Int32Array;
    let carry = 0;
    for (let word = 0; word < steady.length; word++) {
      const before = steady[word] as number;
      const matching = before & (ofByte[word] as number);
      const sum = (before + matching + carry) | 0;
      carry = (matching | (before & ~sum)) >>> 31;
      steady[word] = sum | (before & ~matching);
    }
    // What is carried out of the row is what this byte of `a` has added.
    length += carry;
    growth?.setRow(i, steady);
  }
  return length;
}

/** Bytes that follow each other in both strings. */
interface Match {
  startA: number;
  startB: number;
  length: number;
}

/** From the last one to the first. */
function matchesOf(a: Uint8Array, b: Uint8Array, growth: Growth): Match[] {
  const matches: Match[] = [];
  let isOpen = false;
  for (let i = a.length, j = b.length; i > 0 && j > 0;) {
    if (a[i - 1] === b[j - 1]) {
      i--;
      j--;
      const last = matches.at(-1);
      if (isOpen && last !== undefined) {
        last.startA = i;
        last.startB = j;
        last.length++;
      } else {
        matches.push({ startA: i, startB: j, length: 1 });
        isOpen = true;
      }
    } else {
      isOpen = false;
      if (growth.has(i, j)) {
        i--;
      } else {
        j--;
      }
    }
  }
  return matches;
}

function lcs({ database, work }: CommandContext, args: Args): Reply {
  const [a, b] = args.slice(0, 2).map((key) => {
    const type = database.typeOf(key);
    if (type !== undefined && type !== "string") {
      throw new ErrorReply("ERR The specified keys must contain string values");
    }
    return database.string(key) ?? emptyBytes;
  }) as [Uint8Array, Uint8Array];
  const options = parseOptions(args.slice(2));
  if ((a.length + 1) * (b.length + 1) > pairsMax) {
    throw new ErrorReply(
      "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len",
    );
  }
  work.spend(a.length + b.length + Math.floor((a.length * b.length) / pairsPerWorkUnit));
  if (options.wantsLength) {
    return lengthOf(a, b);
  }
  const growth = new Growth(a, b);
  const length = lengthOf(a, b, growth);
  const matches = matchesOf(a, b, growth);
  if (!options.wantsMatches) {
    const text = new Uint8Array(length);
    let end = length;
    for (const match of matches) {
      end -= match.length;
      text.set(a.subarray(match.startA, match.startA + match.length), end);
    }
    return text;
  }
  const rows = matches
    .filter((match) => match.length >= options.matchLengthMin)
    .map((match) => [
      [match.startA, match.startA + match.length - 1],
      [match.startB, match.startB + match.length - 1],
      ...(options.wantsMatchLengths ? [match.length] : []),
    ]);
  return new MapReply([utf8("matches"), rows, utf8("len"), length]);
}

export const lcsCommand: Command = defineCommand("string", {
  name: "lcs",
  arity: -3,
  flags: ["readonly"],
  keys: [keysAt(1, 2, "RO access")],
  execute: lcs,
});
