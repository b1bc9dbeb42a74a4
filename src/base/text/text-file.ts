// Decodes a user's text file: UTF-8, or UTF-16 with a byte order mark. Invalid bytes are an error.

import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { concatBytes, emptyBytes, utf8 } from "../bytes.ts";

/** The message gives the cause; whoever catches it adds the file's name. */
export class TextError extends Error {
  override name = "TextError";
}

type Decoder = InstanceType<typeof TextDecoder>;

const notText = "it is neither UTF-8 nor UTF-16 with a byte order mark; save it as UTF-8";
const lineFeed = 0x0a;

function decoderFor(head: Uint8Array): Decoder {
  return new TextDecoder(getBOMEncoding(head) ?? "utf-8", { fatal: true });
}

/** Throws TextError. */
export function decodeTextFile(file: Uint8Array): string {
  try {
    return decoderFor(file).decode(file);
  } catch {
    throw new TextError(notText);
  }
}

/**
 * Splits a file that arrives in chunks into lines. It decodes one line at a time, since binary data
 * may follow on standard input. Methods throw TextError, with the number of the line.
 */
export class TextLines {
  #decoder: Decoder | undefined;
  #unread: Uint8Array = emptyBytes;
  /** The start of a line whose end has not arrived. */
  #partial = "";
  #number = 1;

  /** Adds the next chunk, once `next` has returned undefined. */
  push(chunk: Uint8Array): void {
    this.#unread = chunk;
  }

  /** The next line without its line feed; undefined if it is not complete. */
  next(): string | undefined {
    while (this.#unread.length > 0) {
      const bytes = this.#unread;
      const end = bytes.indexOf(lineFeed) + 1 || bytes.length;
      this.#decoder ??= decoderFor(bytes);
      this.#unread = bytes.subarray(end);
      const [text = "", following] = this.#decode(bytes.subarray(0, end), true).split("\n");
      const line = this.#partial + text;
      this.#partial = following ?? line;
      if (following !== undefined) {
        this.#number++;
        return line;
      }
    }
    return undefined;
  }

  /** At the end of the file: the last line, unless a line feed ended it. */
  end(): string | undefined {
    return this.#decodeLast(emptyBytes) || undefined;
  }

  /** What follows the lines that were read, with `tail`: UTF-16 transcoded, anything else as is. */
  rest(tail: readonly Uint8Array[]): Uint8Array {
    const bytes = concatBytes([this.#unread, ...tail]);
    this.#unread = emptyBytes;
    return this.#decoder?.encoding.startsWith("utf-16") ? utf8(this.#decodeLast(bytes)) : bytes;
  }

  #decodeLast(bytes: Uint8Array): string {
    const text = this.#partial + this.#decode(bytes, false);
    this.#partial = "";
    return text;
  }

  #decode(bytes: Uint8Array, stream: boolean): string {
    try {
      return this.#decoder?.decode(bytes, { stream }) ?? "";
    } catch {
      throw new TextError(`line ${this.#number}: ${notText}`);
    }
  }
}
