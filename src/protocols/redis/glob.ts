// Redis' glob patterns for keys and channels: `*`, `?`, `[a-c]`, `[^x]`, and `\` as an escape.
//
// Matching simulates an NFA whose states are the bits of a number (or of several, for a pattern of
// more than 31 characters). So no match takes longer than the pattern's length times that of the
// text.

import type { Work } from "../../state/keyspace/index.ts";
import { ErrorReply } from "./resp/reply.ts";

type Range = readonly [first: number, last: number];

/** What one position of the pattern accepts: a byte, or a class of them. */
type Position = number | { readonly ranges: readonly Range[]; readonly isNegated: boolean };

const star = 0x2a;
const questionMark = 0x3f;
const backslash = 0x5c;
const bracketOpen = 0x5b;
const bracketClose = 0x5d;
const caret = 0x5e;
const hyphen = 0x2d;

/** Work units for each byte of a pattern, which is entered in a table of 256 values. */
const workPerPatternByte = 128;
/** Advancing this many words of `#reached` by one byte of the text costs a work unit. */
const wordsPerWorkUnit = 4;

const anyByte: Position = { ranges: [], isNegated: true };

/**
 * For patterns whose work is not metered: the tables take 32 times as much, on every member.
 * @limit redis: Length of a pattern of `PSUBSCRIBE`, `PUBSUB` or `CONFIG GET`. The command fails.
 */
const patternBytesMax = 4_096;

/** For commands that are not on data. Throws ErrorReply. */
export function checkPatternLength({ length }: Uint8Array): void {
  if (length > patternBytesMax) {
    throw new ErrorReply(`ERR pattern is longer than ${patternBytesMax} bytes`);
  }
}

export class Glob {
  /** What the pattern matches when that is one text only. */
  readonly literal: Uint8Array | undefined;
  readonly #positions: Position[] = [];
  /** The length of the literal prefix. */
  readonly #prefixLength: number;
  /** Only stars follow the prefix, as in most patterns. */
  readonly #isPrefix: boolean;
  /** Bit n: a star stands before position n. */
  readonly #stars: Int32Array;
  /** Bit n: the positions before n match the text so far. */
  readonly #reached: Int32Array;
  /** For each byte, the positions that accept it. */
  #accepted: Int32Array | undefined;
  readonly #work: Work | undefined;

  /** `work` is that of the command on data which uses it. */
  constructor(pattern: Uint8Array, work?: Work) {
    this.#work = work;
    work?.spend(pattern.length * workPerPatternByte);
    const stars = new Set<number>();
    for (let at = 0; at < pattern.length; at++) {
      const byte = pattern[at] as number;
      if (byte === star) {
        stars.add(this.#positions.length);
      } else if (byte === questionMark) {
        this.#positions.push(anyByte);
      } else if (byte === bracketOpen) {
        const { position, end } = parseClass(pattern, at + 1);
        this.#positions.push(position);
        at = end;
      } else {
        at += byte === backslash && at + 1 < pattern.length ? 1 : 0;
        this.#positions.push(pattern[at] as number);
      }
    }
    const words = (this.#positions.length >>> 5) + 1;
    this.#stars = new Int32Array(words);
    stars.forEach((position) => setBit(this.#stars, position));
    this.#reached = new Int32Array(words);
    const open = this.#positions.findIndex(
      (position, at) => typeof position !== "number" || stars.has(at),
    );
    this.#prefixLength = open < 0 ? this.#positions.length : open;
    this.#isPrefix = open < 0 && stars.size > 0;
    this.literal =
      open < 0 && stars.size === 0 ? Uint8Array.from(this.#positions as number[]) : undefined;
  }

  /** The runs of plain bytes, each of which stands in every text that matches. */
  literals(): Uint8Array[] {
    const runs: number[][] = [[]];
    this.#positions.forEach((position, at) => {
      if (typeof position !== "number" || hasBit(this.#stars, at)) {
        runs.push([]);
      }
      if (typeof position === "number") {
        runs.at(-1)?.push(position);
      }
    });
    return runs.filter((run) => run.length > 0).map((run) => Uint8Array.from(run));
  }

  matches(text: Uint8Array, work: Work | undefined = this.#work): boolean {
    return this.matchesPart(text, 0, text.length, work);
  }

  matchesPart(
    text: Uint8Array,
    start: number,
    end: number,
    work: Work | undefined = this.#work,
  ): boolean {
    const positions = this.#positions.length;
    const length = end - start;
    if (length < positions) {
      return false;
    }
    work?.spend(Math.floor((length * this.#reached.length) / wordsPerWorkUnit));
    for (let at = 0; at < this.#prefixLength; at++) {
      if (text[start + at] !== this.#positions[at]) {
        return false;
      }
    }
    if (this.#prefixLength === positions) {
      return this.#isPrefix || length === positions;
    }
    const reached = this.#reached.fill(0);
    setBit(reached, this.#prefixLength);
    for (let at = start + this.#prefixLength; at < end; at++) {
      if (hasBit(this.#stars, positions) && hasBit(reached, positions)) {
        return true;
      }
      if (!this.#advance(text[at] as number)) {
        return false;
      }
    }
    return hasBit(reached, positions);
  }

  /** Returns whether the text can still match. */
  #advance(byte: number): boolean {
    this.#accepted ??= acceptedBytes(this.#positions, this.#reached.length);
    const words = this.#reached.length;
    let carried = 0;
    let any = 0;
    for (let word = 0; word < words; word++) {
      const before = this.#reached[word] as number;
      const taken = before & (this.#accepted[byte * words + word] as number);
      const after = (taken << 1) | carried | (before & (this.#stars[word] as number));
      this.#reached[word] = after;
      carried = taken >>> 31;
      any |= after;
    }
    return any !== 0;
  }
}

/** The class whose first character stands at `from`; `end` is where its bracket closes. */
function parseClass(pattern: Uint8Array, from: number): { position: Position; end: number } {
  const isNegated = pattern[from] === caret;
  const ranges: Range[] = [];
  let at = isNegated ? from + 1 : from;
  for (; at < pattern.length && pattern[at] !== bracketClose; at++) {
    const first = pattern[at] as number;
    if (first === backslash && at + 1 < pattern.length) {
      at++;
      ranges.push([pattern[at] as number, pattern[at] as number]);
    } else if (pattern[at + 1] === hyphen && at + 2 < pattern.length) {
      const last = pattern[at + 2] as number;
      ranges.push([Math.min(first, last), Math.max(first, last)]);
      at += 2;
    } else {
      ranges.push([first, first]);
    }
  }
  return { position: { ranges, isNegated }, end: at };
}

function acceptedBytes(positions: readonly Position[], words: number): Int32Array {
  const accepted = new Int32Array(256 * words);
  const isInClass = new Uint8Array(256);
  positions.forEach((position, at) => {
    if (typeof position === "number") {
      setBit(accepted, position * words * 32 + at);
      return;
    }
    isInClass.fill(0);
    position.ranges.forEach(([first, last]) => isInClass.fill(1, first, last + 1));
    for (let byte = 0; byte < 256; byte++) {
      if ((isInClass[byte] === 1) !== position.isNegated) {
        setBit(accepted, byte * words * 32 + at);
      }
    }
  });
  return accepted;
}

function setBit(words: Int32Array, bit: number): void {
  words[bit >>> 5] = (words[bit >>> 5] as number) | (1 << (bit & 31));
}

function hasBit(words: Int32Array, bit: number): boolean {
  return (((words[bit >>> 5] as number) >>> (bit & 31)) & 1) === 1;
}
