// Reads standard input line by line, and takes no more of it than was asked for.

import type { ReadStream } from "node:tty";
import { TextLines } from "../../base/text/text-file.ts";

const endOfText = "\u0003";
const endOfInput = "\u0004";

/** Buffers what follows a line for the next call. */
export class InputLines {
  readonly #stream: NodeJS.ReadStream;
  #chunks: AsyncIterator<Uint8Array> | undefined;
  readonly #lines = new TextLines();

  constructor(stream: NodeJS.ReadStream) {
    this.#stream = stream;
  }

  /** The next line without its end; undefined at the end. Throws TextError. */
  async next(): Promise<string | undefined> {
    for (;;) {
      const line = this.#lines.next();
      if (line !== undefined) {
        return line;
      }
      const chunk = await this.#read();
      if (chunk === undefined) {
        return this.#lines.end();
      }
      this.#lines.push(chunk);
    }
  }

  /** Everything that is left. */
  async rest(): Promise<Uint8Array> {
    const chunks: Uint8Array[] = [];
    for (let chunk = await this.#read(); chunk !== undefined; chunk = await this.#read()) {
      chunks.push(chunk);
    }
    return this.#lines.rest(chunks);
  }

  /**
   * Reads a line without echo; `ask` prints the prompt once echo is off. Undefined after Control-C.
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
    let chunk: Uint8Array | undefined = this.#lines.rest([]);
    for (; chunk !== undefined; chunk = await this.#read()) {
      const typed = Array.from(Buffer.from(chunk).toString());
      for (const [at, character] of typed.entries()) {
        if (character === endOfText) {
          return undefined;
        }
        if (character === "\n" || character === "\r" || character === endOfInput) {
          this.#lines.push(Buffer.from(typed.slice(at + 1).join("")));
          return text;
        }
        const erases = character === "\u007f" || character === "\b";
        text = erases ? Array.from(text).slice(0, -1).join("") : text + character;
      }
    }
    return text;
  }

  /** The next chunk; undefined at the end. */
  async #read(): Promise<Uint8Array | undefined> {
    this.#chunks ??= this.#stream.iterator({ destroyOnReturn: false })[Symbol.asyncIterator]();
    return (await this.#chunks.next()).value as Uint8Array | undefined;
  }
}
