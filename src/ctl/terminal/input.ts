// Reads standard input line by line, and takes no more of it than was asked for.

import type { ReadStream } from "node:tty";
import { decodeLine, Utf8Transcoder } from "../../base/index.ts";

const lineFeed = 0x0a;
const endOfText = "\u0003";
const endOfInput = "\u0004";

/** Keeps what came with a line and stands behind it for the next call. */
export class InputLines {
  readonly #stream: NodeJS.ReadStream;
  #chunks: AsyncIterator<Uint8Array> | undefined;
  #pending: Uint8Array = new Uint8Array(0);
  /** Once lines are asked for, standard input is a text file in whichever encoding. */
  #transcoder: Utf8Transcoder | undefined;
  #lines = 0;

  constructor(stream: NodeJS.ReadStream) {
    this.#stream = stream;
  }

  /** The next line without its end; undefined at the end. Throws TextFault. */
  async next(): Promise<string | undefined> {
    this.#transcoder ??= new Utf8Transcoder();
    for (;;) {
      const end = this.#pending.indexOf(lineFeed);
      if (end >= 0) {
        const line = this.#pending.subarray(0, end);
        this.#pending = this.#pending.subarray(end + 1);
        return decodeLine(line, ++this.#lines);
      }
      if (!(await this.#read((bytes) => bytes.includes(lineFeed)))) {
        const rest = this.#pending;
        this.#pending = new Uint8Array(0);
        return rest.length === 0 ? undefined : decodeLine(rest, ++this.#lines);
      }
    }
  }

  /** Everything that is left. */
  async rest(): Promise<Uint8Array> {
    await this.#read(() => false);
    const rest = this.#pending;
    this.#pending = new Uint8Array(0);
    return rest;
  }

  /**
   * A line that the terminal does not show; `ask` says what for, once nothing is shown any longer.
   * Undefined when Control-C is typed.
   */
  async secret(ask: () => void): Promise<string | undefined> {
    const terminal = this.#stream as ReadStream;
    if (!terminal.isTTY) {
      ask();
      return (await this.next()) ?? "";
    }
    terminal.setRawMode(true);
    try {
      ask();
      return await this.#typed();
    } finally {
      terminal.setRawMode(false);
    }
  }

  /** Lets the process end although the stream is still open. */
  release(): void {
    this.#stream.pause();
  }

  async #typed(): Promise<string | undefined> {
    let text = "";
    do {
      const typed = Array.from(Buffer.from(this.#pending).toString());
      this.#pending = new Uint8Array(0);
      for (const [at, character] of typed.entries()) {
        if (character === endOfText) {
          return undefined;
        }
        if (character === "\n" || character === "\r" || character === endOfInput) {
          this.#pending = Buffer.from(typed.slice(at + 1).join(""));
          return text;
        }
        const erases = character === "\u007f" || character === "\b";
        text = erases ? Array.from(text).slice(0, -1).join("") : text + character;
      }
    } while (await this.#read(() => true));
    return text;
  }

  /** Adds chunks to what is pending, up to one that `isEnough`; false at the end. */
  async #read(isEnough: (chunk: Uint8Array) => boolean): Promise<boolean> {
    this.#chunks ??= this.#stream.iterator({ destroyOnReturn: false })[Symbol.asyncIterator]();
    // Joined once: a value or a line may have a thousand chunks.
    const parts = [this.#pending];
    for (;;) {
      const { done, value } = await this.#chunks.next();
      const bytes = done === true ? new Uint8Array(0) : (value as Uint8Array);
      const decoder = this.#transcoder;
      const chunk = (done === true ? decoder?.end() : decoder?.push(bytes)) ?? bytes;
      parts.push(chunk);
      if (done === true || isEnough(chunk)) {
        this.#pending = Buffer.concat(parts);
        return done !== true;
      }
    }
  }
}
