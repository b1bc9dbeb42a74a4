// Reading text files as people and their tools save them: configuration, exports, PEM, scripts.
//
// UTF-8 and UTF-16 are read, with a byte-order mark or without. Text in any other encoding is
// refused with the line that shows it, since a guess could change the text unnoticed.

import { concatBytes, emptyBytes, utf8 } from "../bytes.ts";

/** A file that is no text. The message names the line and the cause, and leaves the file out. */
export class TextFault extends Error {
  override name = "TextFault";
}

type Encoding = "utf-8" | "utf-16le" | "utf-16be";

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lineFeed = 0x0a;
/** Stands in the transcoded text for what was not valid. UTF-8 never contains it. */
const invalidByte = Uint8Array.of(0xff);
/** First bytes after which the next ones decide on the encoding. */
const markStarts: readonly (number | undefined)[] = [0xef, 0xff, 0xfe, 0x00];
/** With the flag u it matches only a surrogate without its partner. */
const loneSurrogate = /\p{Surrogate}/u;

/**
 * Turns a text file into UTF-8 without a byte-order mark, piece by piece. Bytes that are not valid
 * pass through as such, so that `decodeLine` can name their line.
 */
export class Utf8Transcoder {
  #encoding: Encoding | undefined;
  /** Bytes that cannot be decoded before more come. */
  #held: Uint8Array = emptyBytes;

  /** What `piece` adds to the text. Throws TextFault for UTF-32. */
  push(piece: Uint8Array): Uint8Array {
    const bytes = this.#held.length === 0 ? piece : concatBytes([this.#held, piece]);
    if (this.#encoding === undefined && bytes.length < 4 && markStarts.includes(bytes[0])) {
      this.#held = bytes;
      return emptyBytes;
    }
    return this.#decode(bytes);
  }

  /** The rest of the text, once the file has ended. */
  end(): Uint8Array {
    const text = this.#encoding === undefined ? this.#decode(this.#held) : emptyBytes;
    return this.#held.length === 0 ? text : concatBytes([text, invalidByte]);
  }

  #decode(bytes: Uint8Array): Uint8Array {
    this.#held = emptyBytes;
    let text = bytes;
    if (this.#encoding === undefined && bytes.length > 0) {
      const { encoding, markBytes } = encodingOf(bytes);
      this.#encoding = encoding;
      text = bytes.subarray(markBytes);
    }
    return this.#encoding === "utf-16le" || this.#encoding === "utf-16be"
      ? this.#decodeUtf16(text, this.#encoding === "utf-16le")
      : text;
  }

  #decodeUtf16(bytes: Uint8Array, isLittleEndian: boolean): Uint8Array {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    let text = "";
    let end = bytes.length - (bytes.length % 2);
    // The second half of a pair may come with the next piece.
    const last = end === 0 ? 0 : view.getUint16(end - 2, isLittleEndian);
    end -= last >= 0xd800 && last < 0xdc00 ? 2 : 0;
    for (let at = 0; at < end; at += 2) {
      text += String.fromCharCode(view.getUint16(at, isLittleEndian));
    }
    this.#held = bytes.slice(end);
    const parts = text.split(loneSurrogate).map(utf8);
    return concatBytes(parts.flatMap((part, index) => (index === 0 ? part : [invalidByte, part])));
  }
}

/** By the mark, or by the zeros around a first character of ASCII, as YAML 1.2 has it (5.2). */
function encodingOf(bytes: Uint8Array): { encoding: Encoding; markBytes: number } {
  const [first, second, third, fourth] = bytes;
  const isMarked16 = (first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff);
  const isWide = (isMarked16 || second === 0) && third === 0 && fourth === 0;
  if (isWide || (first === 0 && second === 0)) {
    throw new TextFault("it is UTF-32 text; save it as UTF-8");
  }
  if (isMarked16) {
    return { encoding: first === 0xff ? "utf-16le" : "utf-16be", markBytes: 2 };
  }
  if (first === 0 || second === 0) {
    return { encoding: first === 0 ? "utf-16be" : "utf-16le", markBytes: 0 };
  }
  const isMarked8 = first === 0xef && second === 0xbb && third === 0xbf;
  return { encoding: "utf-8", markBytes: isMarked8 ? 3 : 0 };
}

/** The bytes of a text file as UTF-8 without a byte-order mark. Throws TextFault for UTF-32. */
export function toUtf8(file: Uint8Array): Uint8Array {
  const transcoder = new Utf8Transcoder();
  const text = transcoder.push(file);
  const rest = transcoder.end();
  return rest.length === 0 ? text : concatBytes([text, rest]);
}

/** A line of UTF-8 as text. Throws TextFault; lines are counted from 1. */
export function decodeLine(line: Uint8Array, number: number): string {
  try {
    return strict.decode(line);
  } catch {
    throw new TextFault(
      `line ${number}: it is not Unicode text (perhaps Windows-1252 or Latin-1); save it as UTF-8`,
    );
  }
}

/** The text of a whole file. A carriage return alone ends a line too. Throws TextFault. */
export function decodeTextFile(file: Uint8Array): string {
  const bytes = toUtf8(file);
  try {
    return strict.decode(bytes).replaceAll(/\r(?!\n)/g, "\n");
  } catch {
    return linesOf(bytes)
      .map((line, index) => decodeLine(line, index + 1))
      .join("\n");
  }
}

function linesOf(bytes: Uint8Array): Uint8Array[] {
  const lines: Uint8Array[] = [];
  for (let start = 0; start <= bytes.length;) {
    const found = bytes.indexOf(lineFeed, start);
    const end = found < 0 ? bytes.length : found;
    lines.push(bytes.subarray(start, end));
    start = end + 1;
  }
  return lines;
}

/** The lines of a text file that is read in pieces, without their ends. */
export class TextLines {
  readonly #transcoder = new Utf8Transcoder();
  /** The parts of a line whose end has not come yet. */
  #open: Uint8Array[] = [];
  #number = 0;

  /** The lines that end in `piece`. Throws TextFault. */
  *push(piece: Uint8Array): Generator<string, void> {
    let text = this.#transcoder.push(piece);
    for (let end = text.indexOf(lineFeed); end >= 0; end = text.indexOf(lineFeed)) {
      this.#open.push(text.subarray(0, end));
      text = text.subarray(end + 1);
      yield* this.#take();
    }
    if (text.length > 0) {
      this.#open.push(text);
    }
  }

  /** The last line, when no line feed ended it. Throws TextFault. */
  *end(): Generator<string, void> {
    this.#open.push(this.#transcoder.end());
    if (this.#open.some((part) => part.length > 0)) {
      yield* this.#take();
    }
  }

  /** One line, or several that only carriage returns separate. */
  #take(): string[] {
    const line = this.#open.length === 1 ? this.#open[0] : concatBytes(this.#open);
    this.#open = [];
    const text = decodeLine(line ?? emptyBytes, this.#number + 1);
    const lines = text.replace(/\r$/, "").split("\r");
    this.#number += lines.length;
    return lines;
  }
}
