// The flags of a meta command: one letter each, some with a word glued to it.

import { type Cas, casOf } from "../../../state/keyspace/index.ts";
import { secondsOf, unsigned64Of } from "./numbers.ts";
import { textOf } from "./words.ts";

const flagsMax = 20;
const opaqueBytesMax = 32;
const base64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;

/** Letters that mean something; what they mean is told in the protocol's documentation. */
const known = new Set("bkqOcCEtTNIxvfshluRFMJDPL");

/** Answered with CLIENT_ERROR. */
export class FlagError extends Error {
  override name = "FlagError";
  /** Some commands tell all of these errors in the same words. */
  readonly isCommon: boolean;

  constructor(message: string, isCommon = true) {
    super(message);
    this.isCommon = isCommon;
  }
}

/** Undefined for what is not base64. */
export function decodedKey(word: Buffer): Buffer | undefined {
  const text = textOf(word);
  return base64.test(text) ? Buffer.from(text, "base64") : undefined;
}

const noBytes = Buffer.alloc(0);

export class MetaFlags {
  /** As the client gave them, in its order. */
  readonly words: readonly Buffer[];
  readonly #byLetter = new Map<string, Buffer>();

  /** Throws FlagError. */
  constructor(words: readonly Buffer[]) {
    this.words = words;
    if (words.length > flagsMax) {
      throw new FlagError("options flags are too long", false);
    }
    for (const word of words) {
      const letter = String.fromCharCode(word[0] as number);
      if (this.#byLetter.has(letter)) {
        throw new FlagError("duplicate flag");
      }
      if (!known.has(letter)) {
        throw new FlagError("invalid flag");
      }
      this.#byLetter.set(letter, word.subarray(1));
    }
    if ((this.#byLetter.get("O") ?? noBytes).length >= opaqueBytesMax) {
      throw new FlagError("opaque token too long", false);
    }
  }

  has(letter: string): boolean {
    return this.#byLetter.has(letter);
  }

  /** A time in seconds. */
  seconds(letter: string): number {
    return this.#number(letter, secondsOf, 0, "bad token in command line format");
  }

  /** To compare with; 0 without one. */
  cas(): Cas {
    return casOf(this.unsigned64("C", 0n, "bad token in command line format"));
  }

  /** For what is written; 0 without one. */
  chosenCas(): bigint {
    return this.unsigned64("E", 0n, "bad token in command line format");
  }

  unsigned64(letter: string, otherwise: bigint, error: string): bigint {
    return this.#number(letter, unsigned64Of, otherwise, error);
  }

  /** The letter that M tells; "" without it. */
  mode(): string {
    const word = this.#byLetter.get("M");
    if (word !== undefined && word.length !== 1) {
      throw new FlagError("incorrect length for M token");
    }
    return word === undefined ? "" : textOf(word);
  }

  /** The key that stands in a command, which may be in base64. */
  keyOf(word: Buffer): Buffer {
    const key = this.has("b") ? decodedKey(word) : word;
    if (key === undefined) {
      throw new FlagError("error decoding key");
    }
    return key;
  }

  #number<T>(letter: string, parse: (word: Buffer) => T | undefined, otherwise: T, error: string) {
    const word = this.#byLetter.get(letter);
    const value = word === undefined ? otherwise : parse(word);
    if (value === undefined) {
      throw new FlagError(error);
    }
    return value;
  }
}
