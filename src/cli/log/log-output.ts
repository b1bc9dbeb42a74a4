// Writes log lines to a file or pipe, and never fails or waits for a reader. pino's own destination
// does both: a stuck log collector would stop the member, and a full disk end it.

import { writeSync } from "node:fs";
import { Fifo } from "../../base/index.ts";

const waitingBytesMax = 1024 * 1024;
const retryMs = 100;
/** The last lines tell why the process ends. */
const exitWaitMs = 1_000;

export class LogOutput {
  readonly #file: number;
  readonly #onDropped: (count: number) => void;
  readonly #waiting = new Fifo<Buffer>();
  #waitingBytes = 0;
  /** Of the first line that waits. */
  #writtenBytes = 0;
  #dropped = 0;
  #retry: NodeJS.Timeout | undefined;

  /** A pipe must be non-blocking. `onDropped` is called once lines can be written again. */
  constructor(file: number, onDropped: (count: number) => void) {
    this.#file = file;
    this.#onDropped = onDropped;
  }

  write(line: string): void {
    if (this.#waitingBytes >= waitingBytesMax) {
      this.#dropped++;
      return;
    }
    const bytes = Buffer.from(line);
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    if (this.#retry === undefined && this.#flush() !== "written") {
      this.#retry = setInterval(this.#tryAgain, retryMs).unref();
      process.once("exit", this.#flushAtExit);
    }
  }

  readonly #tryAgain = (): void => {
    if (this.#flush() !== "written") {
      return;
    }
    clearInterval(this.#retry);
    this.#retry = undefined;
    process.off("exit", this.#flushAtExit);
    const dropped = this.#dropped;
    this.#dropped = 0;
    if (dropped > 0) {
      this.#onDropped(dropped);
    }
  };

  readonly #flushAtExit = (): void => {
    const endMs = performance.now() + exitWaitMs;
    const neverSet = new Int32Array(new SharedArrayBuffer(4));
    while (this.#flush() === "blocked" && performance.now() < endMs) {
      Atomics.wait(neverSet, 0, 0, 1);
    }
  };

  #flush(): "written" | "blocked" | "failed" {
    try {
      for (let line = this.#waiting.peek(); line !== undefined; line = this.#waiting.peek()) {
        this.#writtenBytes += writeSync(this.#file, line, this.#writtenBytes);
        if (this.#writtenBytes === line.length) {
          this.#waiting.shift();
          this.#waitingBytes -= line.length;
          this.#writtenBytes = 0;
        }
      }
      return "written";
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === "EAGAIN" ? "blocked" : "failed";
    }
  }
}
