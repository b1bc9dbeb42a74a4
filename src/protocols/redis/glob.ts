// Patterns as Redis has them, for keys and channels: `*`, `?`, `[a-c]`, `[^x]`, and `\` before a
// character that means itself.
//
// All ways to match are followed at the same time, as bits of a number (or of several, for a
// pattern of more than 31 characters). So no pattern takes longer than its length times that of the
// text.

import type { Work } from "../../state/keyspace/index.ts";
import { ErrorReply } from "./resp/reply.ts";

type Range = readonly [first: number, last: number];

/** What may stand at one place of the text: one byte, or some. */
type Place = number | { readonly ranges: readonly Range[]; readonly isNegated: boolean };

const star = 0x2a;
const questionMark = 0x3f;
const backslash = 0x5c;
const bracketOpen = 0x5b;
const bracketClose = 0x5d;
const caret = 0x5e;
const hyphen = 0x2d;

/** For each byte of a pattern: its place is noted for up to 256 values. */
const stepsPerPatternByte = 128;
/** Of `#reached`, for a byte of the text. */
const wordsPerStep = 4;

const anyByte: Place = { ranges: [], isNegated: true };

/**
 * Of a pattern whose work nobody counts: it takes 32 times as much memory, on every member.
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
  readonly #places: Place[] = [];
  /** How many places at the beginning have one byte each, with no star before them. */
  readonly #prefixLength: number;
  /** Nothing but stars stand behind those, as in most patterns. */
  readonly #isPrefix: boolean;
  /** Bit n: a star stands before place n. */
  readonly #stars: Int32Array;
  /** Bit n: the places before n match what was read of the text. */
  readonly #reached: Int32Array;
  /** For each byte, at which places it may stand. */
  #accepted: Int32Array | undefined;
  readonly #work: Work | undefined;

  /** `work` is that of the command on data which uses it. */
  constructor(pattern: Uint8Array, work?: Work) {
    this.#work = work;
    work?.spend(pattern.length * stepsPerPatternByte);
    const stars = new Set<number>();
    for (let at = 0; at < pattern.length; at++) {
      const byte = pattern[at] as number;
      if (byte === star) {
        stars.add(this.#places.length);
      } else if (byte === questionMark) {
        this.#places.push(anyByte);
      } else if (byte === bracketOpen) {
        const { place, end } = parseClass(pattern, at + 1);
        this.#places.push(place);
        at = end;
      } else {
        at += byte === backslash && at + 1 < pattern.length ? 1 : 0;
        this.#places.push(pattern[at] as number);
      }
    }
    const words = (this.#places.length >>> 5) + 1;
    this.#stars = new Int32Array(words);
    stars.forEach((place) => setBit(this.#stars, place));
    this.#reached = new Int32Array(words);
    const open = this.#places.findIndex((place, at) => typeof place !== "number" || stars.has(at));
    this.#prefixLength = open < 0 ? this.#places.length : open;
    this.#isPrefix = open < 0 && stars.size > 0;
    this.literal =
      open < 0 && stars.size === 0 ? Uint8Array.from(this.#places as number[]) : undefined;
  }

  /** The runs of plain bytes, each of which stands in every text that matches. */
  literals(): Uint8Array[] {
    const runs: number[][] = [[]];
    this.#places.forEach((place, at) => {
      if (typeof place !== "number" || hasBit(this.#stars, at)) {
        runs.push([]);
      }
      if (typeof place === "number") {
        runs.at(-1)?.push(place);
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
    const places = this.#places.length;
    const length = end - start;
    if (length < places) {
      return false;
    }
    work?.spend(Math.floor((length * this.#reached.length) / wordsPerStep));
    for (let at = 0; at < this.#prefixLength; at++) {
      if (text[start + at] !== this.#places[at]) {
        return false;
      }
    }
    if (this.#prefixLength === places) {
      return this.#isPrefix || length === places;
    }
    const reached = this.#reached.fill(0);
    setBit(reached, this.#prefixLength);
    for (let at = start + this.#prefixLength; at < end; at++) {
      if (hasBit(this.#stars, places) && hasBit(reached, places)) {
        return true;
      }
      if (!this.#step(text[at] as number)) {
        return false;
      }
    }
    return hasBit(reached, places);
  }

  /** Returns whether the text can still match. */
  #step(byte: number): boolean {
    this.#accepted ??= acceptedBytes(this.#places, this.#reached.length);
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
function parseClass(pattern: Uint8Array, from: number): { place: Place; end: number } {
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
  return { place: { ranges, isNegated }, end: at };
}

function acceptedBytes(places: readonly Place[], words: number): Int32Array {
  const accepted = new Int32Array(256 * words);
  const isInClass = new Uint8Array(256);
  places.forEach((place, at) => {
    if (typeof place === "number") {
      setBit(accepted, place * words * 32 + at);
      return;
    }
    isInClass.fill(0);
    place.ranges.forEach(([first, last]) => isInClass.fill(1, first, last + 1));
    for (let byte = 0; byte < 256; byte++) {
      if ((isInClass[byte] === 1) !== place.isNegated) {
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
