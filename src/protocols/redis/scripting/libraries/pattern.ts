// Lua's pattern matching with a bound on its work. Backtracking can take exponential time, and a
// script is never interrupted by a clock.

import { LuaError, LuaLimitError } from "../lua-error.ts";

const percent = 0x25;
const stepsPerReport = 1000;
/** A step takes as long as so many instructions of Lua. */
const stepWeight = 10;
/** Of a set, which is read anew for each byte of the text. */
const setBytesPerStep = 32;
const capturesMax = 32;
/** Patterns within each other, by which this calls itself. */
const depthMax = 200;

const code = (character: string): number => character.charCodeAt(0);
const [open, close, dot, caret, dollar, dash] = ["(", ")", ".", "^", "$", "-"].map(code) as [
  number,
  number,
  number,
  number,
  number,
  number,
];
const [bracket, bracketEnd, star, plus, question] = ["[", "]", "*", "+", "?"].map(code) as [
  number,
  number,
  number,
  number,
  number,
];

/** Classes by their letter in lower case; the upper case is the complement. */
const classes: ReadonlyMap<number, (byte: number) => boolean> = new Map(
  Object.entries({
    a: (byte: number) => isLetter(byte),
    c: (byte: number) => byte < 32 || byte === 127,
    d: (byte: number) => isDigit(byte),
    l: (byte: number) => byte >= 97 && byte <= 122,
    p: (byte: number) => byte > 32 && byte < 127 && !isLetter(byte) && !isDigit(byte),
    s: (byte: number) => byte === 32 || (byte >= 9 && byte <= 13),
    u: (byte: number) => byte >= 65 && byte <= 90,
    w: (byte: number) => isLetter(byte) || isDigit(byte),
    x: (byte: number) => isDigit(byte) || ((byte | 32) >= 97 && (byte | 32) <= 102),
    z: (byte: number) => byte === 0,
  }).map(([letter, test]) => [code(letter), test]),
);

function isDigit(byte: number): boolean {
  return byte >= 48 && byte <= 57;
}

function isLetter(byte: number): boolean {
  const lower = byte | 32;
  return lower >= 97 && lower <= 122;
}

/** By the letter of a class, and then by a byte: 1 if it is in that class. */
const members = Array.from({ length: 128 }, (_, letter) => {
  const test = isLetter(letter) ? classes.get(letter | 32) : undefined;
  return test && Uint8Array.from({ length: 256 }, (_, byte) => Number(test(byte) === letter >= 97));
});

function isInClass(byte: number, letter: number): boolean {
  const inClass = members[letter];
  return inClass === undefined ? byte === letter : inClass[byte] === 1;
}

/** `end` is -1 while the capture is open, and -2 for one of a position. */
export interface Capture {
  readonly start: number;
  end: number;
}

export const positionCapture = -2;

export class Matcher {
  readonly text: Uint8Array;
  readonly #pattern: Uint8Array;
  readonly #onSteps: (steps: number) => void;
  captures: Capture[] = [];
  #steps = 0;
  #depth = 0;

  /** `onSteps` is told how much work it is, and may throw. */
  constructor(text: Uint8Array, pattern: Uint8Array, onSteps: (steps: number) => void) {
    this.text = text;
    this.#pattern = pattern;
    this.#onSteps = onSteps;
  }

  /**
   * Where a match that begins at `at` ends; undefined for none. `from` is a place in the pattern.
   */
  matchAt(at: number, from: number): number | undefined {
    if (this.captures.length > 0) {
      this.captures = [];
    }
    this.#depth = 0;
    try {
      return this.#match(at, from);
    } finally {
      this.#report();
    }
  }

  #count(): void {
    if (++this.#steps === stepsPerReport) {
      this.#report();
    }
  }

  #countSet(lengthBytes: number): void {
    if (lengthBytes >= setBytesPerStep) {
      this.#onSteps((lengthBytes / setBytesPerStep) * stepWeight);
    }
  }

  #report(): void {
    const steps = this.#steps;
    this.#steps = 0;
    this.#onSteps(steps * stepWeight);
  }

  #match(start: number, from: number): number | undefined {
    if (++this.#depth > depthMax) {
      throw new LuaLimitError("pattern too complex");
    }
    const end = this.#matchFrom(start, from);
    this.#depth--;
    return end;
  }

  #matchFrom(start: number, from: number): number | undefined {
    const pattern = this.#pattern;
    let at = start;
    let place = from;
    for (;;) {
      this.#count();
      const first = pattern[place];
      const second = pattern[place + 1];
      if (first === undefined) {
        return at;
      }
      if (first === open) {
        return second === close
          ? this.#capture(at, place + 2, positionCapture)
          : this.#capture(at, place + 1, -1);
      }
      if (first === close) {
        return this.#closeCapture(at, place + 1);
      }
      if (first === dollar && second === undefined) {
        return at === this.text.length ? at : undefined;
      }
      if (first === percent && (second === 0x62 || second === 0x66 || isDigit(second ?? 0))) {
        const next = this.#special(at, place, second as number);
        if (next === undefined) {
          return undefined;
        }
        [at, place] = next;
        continue;
      }
      const itemEnd = this.#itemEnd(place);
      const repeat = pattern[itemEnd];
      // As in Redis, a repetition that takes nothing goes on without a call.
      const mayBeEmpty = repeat === star || repeat === dash;
      if (mayBeEmpty && !this.#fits(at, place, itemEnd)) {
        place = itemEnd + 1;
        continue;
      }
      if (repeat === star || repeat === plus) {
        return this.#most(at, place, itemEnd, repeat === plus ? 1 : 0);
      }
      if (repeat === dash) {
        return this.#least(at, place, itemEnd);
      }
      const fits = this.#fits(at, place, itemEnd);
      if (repeat === question) {
        const end = fits ? this.#match(at + 1, itemEnd + 1) : undefined;
        if (end !== undefined) {
          return end;
        }
        place = itemEnd + 1;
      } else if (fits) {
        at++;
        place = itemEnd;
      } else {
        return undefined;
      }
    }
  }

  /** %b, %f and %1; undefined when it does not match, else how to go on. */
  #special(at: number, place: number, kind: number): [at: number, place: number] | undefined {
    if (kind === 0x62) {
      const end = this.#balanced(at, place + 2);
      return end === undefined ? undefined : [end, place + 4];
    }
    if (kind === 0x66) {
      if (this.#pattern[place + 2] !== bracket) {
        throw new LuaError("missing '[' after '%f' in pattern");
      }
      const end = this.#itemEnd(place + 2);
      const before = this.text[at - 1] ?? 0;
      const isBorder =
        !this.#isInSet(before, place + 2, end) && this.#isInSet(this.text[at] ?? 0, place + 2, end);
      return isBorder ? [at, end] : undefined;
    }
    const capture = this.captures[kind - 49];
    if (capture === undefined || capture.end < 0) {
      throw new LuaError("invalid capture index");
    }
    const { start, end } = capture;
    for (let i = start; i < end; i++) {
      this.#count();
      if (this.text[at + i - start] !== this.text[i]) {
        return undefined;
      }
    }
    return [at + end - start, place + 2];
  }

  #balanced(at: number, place: number): number | undefined {
    const [begin, end] = [this.#pattern[place], this.#pattern[place + 1]];
    if (begin === undefined || end === undefined) {
      throw new LuaError("unbalanced pattern");
    }
    if (this.text[at] !== begin) {
      return undefined;
    }
    let depth = 1;
    for (let i = at + 1; i < this.text.length; i++) {
      this.#count();
      const byte = this.text[i];
      if (byte === end) {
        if (--depth === 0) {
          return i + 1;
        }
      } else if (byte === begin) {
        depth++;
      }
    }
    return undefined;
  }

  #capture(at: number, place: number, end: number): number | undefined {
    if (this.captures.length >= capturesMax) {
      throw new LuaError("too many captures");
    }
    this.captures.push({ start: at, end });
    const { length } = this.captures;
    const matched = this.#match(at, place);
    if (matched === undefined) {
      this.captures.length = length - 1;
    }
    return matched;
  }

  #closeCapture(at: number, place: number): number | undefined {
    const capture = this.captures.findLast(({ end }) => end === -1);
    if (capture === undefined) {
      throw new LuaError("invalid pattern capture");
    }
    capture.end = at;
    const matched = this.#match(at, place);
    if (matched === undefined) {
      capture.end = -1;
    }
    return matched;
  }

  /** As many as there are, then fewer. */
  #most(at: number, place: number, itemEnd: number, least: number): number | undefined {
    let count = 0;
    while (this.#fits(at + count, place, itemEnd)) {
      this.#count();
      count++;
    }
    for (; count >= least; count--) {
      const end = this.#match(at + count, itemEnd + 1);
      if (end !== undefined) {
        return end;
      }
    }
    return undefined;
  }

  /** As few as possible. */
  #least(start: number, place: number, itemEnd: number): number | undefined {
    for (let at = start; ; at++) {
      const end = this.#match(at, itemEnd + 1);
      if (end !== undefined || !this.#fits(at, place, itemEnd)) {
        return end;
      }
    }
  }

  /** Behind the single character, class or set at `place`. */
  #itemEnd(place: number): number {
    const pattern = this.#pattern;
    const first = pattern[place];
    if (first === percent) {
      if (pattern[place + 1] === undefined) {
        throw new LuaError("malformed pattern (ends with '%')");
      }
      return place + 2;
    }
    if (first !== bracket) {
      return place + 1;
    }
    let at = place + (pattern[place + 1] === caret ? 2 : 1);
    // An end at the very beginning is a member of the set.
    do {
      if (pattern[at] === undefined) {
        throw new LuaError("malformed pattern (missing ']')");
      }
      at += pattern[at] === percent ? 2 : 1;
    } while (pattern[at] !== bracketEnd);
    this.#countSet(at - place);
    return at + 1;
  }

  #fits(at: number, place: number, itemEnd: number): boolean {
    const byte = this.text[at];
    if (byte === undefined) {
      return false;
    }
    const first = this.#pattern[place] as number;
    if (first === dot) {
      return true;
    }
    if (first === percent) {
      return isInClass(byte, this.#pattern[place + 1] as number);
    }
    return first === bracket ? this.#isInSet(byte, place, itemEnd) : first === byte;
  }

  /** The set begins at `place` with its bracket and ends before `setEnd`. */
  #isInSet(byte: number, place: number, setEnd: number): boolean {
    const pattern = this.#pattern;
    this.#countSet(setEnd - place);
    const last = setEnd - 1;
    const isNegated = pattern[place + 1] === caret;
    let at = place + (isNegated ? 2 : 1);
    while (at < last) {
      const first = pattern[at] as number;
      if (first === percent) {
        if (isInClass(byte, pattern[at + 1] as number)) {
          return !isNegated;
        }
        at += 2;
      } else if (pattern[at + 1] === dash && at + 2 < last) {
        if (first <= byte && byte <= (pattern[at + 2] as number)) {
          return !isNegated;
        }
        at += 3;
      } else {
        if (first === byte) {
          return !isNegated;
        }
        at++;
      }
    }
    return isNegated;
  }
}
