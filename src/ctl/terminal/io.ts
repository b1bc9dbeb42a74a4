// The standard streams, the terminal and the interrupt signal, as verbs use them.

import { fstatSync, writeFileSync } from "node:fs";
import type { Readable } from "node:stream";
import { TextError } from "../../base/text/text-file.ts";
import { CommandError, exitCodes, systemText } from "../command-line/failure.ts";
import type { Environment } from "../command-line/settings.ts";
import { InputLines } from "./input.ts";
import { screenOf, type Terminal } from "./terminal.ts";

/** Where output goes. Lines end with a line feed of their own. */
export interface Output {
  line(...parts: readonly (string | Uint8Array)[]): void;
  errorLine(text: string): void;
}

export interface Io extends Output {
  readonly terminal: Terminal;
  /** Standard output, as it is. */
  write(...parts: readonly (string | Uint8Array)[]): void;
  /** Standard error, as it is: progress and questions. */
  errorWrite(text: string): void;
  /** Resolves when standard output has drained; call it between batches. */
  flush(): Promise<void>;
  /** Standard input as a stream, for input that is too large to buffer. */
  stdinStream(): Readable;
  /** All of standard input. */
  readStdin(): Promise<Uint8Array>;
  /** The next line of standard input as text; undefined when there is none. */
  readLine(): Promise<string | undefined>;
  /** Prompts on the terminal without echo; without a terminal, reads a line of standard input. */
  askSecret(question: string): Promise<string>;
  /** Aborted at the first SIGINT or SIGTERM from now on; the next one ends the process. */
  interruption(): AbortSignal;
}

/** The streams of this process. */
export class ProcessIo implements Io {
  readonly terminal: Terminal;
  readonly #input = new InputLines(process.stdin);
  readonly #writesToFile = fstatSync(process.stdout.fd).isFile();
  #interruption: AbortSignal | undefined;

  constructor(environment: Environment) {
    this.terminal = {
      isInteractive: process.stdin.isTTY,
      output: screenOf(process.stdout, environment),
      errors: screenOf(process.stderr, environment),
    };
    // A reader such as `head` may close the pipe early, which is no failure.
    process.stdout.on("error", (error: NodeJS.ErrnoException) => {
      return error.code === "EPIPE" ? process.exit(0) : this.#failToWrite(error);
    });
    // Such an error cannot be reported, and must not change the exit code.
    process.stderr.on("error", () => undefined);
  }

  line(...parts: readonly (string | Uint8Array)[]): void {
    this.write(...parts, "\n");
  }

  errorLine(text: string): void {
    this.errorWrite(`${text}\n`);
  }

  write(...parts: readonly (string | Uint8Array)[]): void {
    const bytes = parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part));
    if (!this.#writesToFile) {
      process.stdout.write(Buffer.concat(bytes));
      return;
    }
    // The stream of Node.js drops the rest of a short write, as when the disk becomes full.
    try {
      writeFileSync(process.stdout.fd, Buffer.concat(bytes));
    } catch (error) {
      this.#failToWrite(error);
    }
  }

  #failToWrite(error: unknown): never {
    this.errorLine(`Error: standard output: ${systemText(error)}`);
    process.exit(exitCodes.io);
  }

  errorWrite(text: string): void {
    process.stderr.write(text);
  }

  flush(): Promise<void> {
    return process.stdout.writableNeedDrain
      ? new Promise((resolve) => process.stdout.once("drain", resolve))
      : Promise.resolve();
  }

  stdinStream(): Readable {
    return process.stdin;
  }

  readStdin(): Promise<Uint8Array> {
    return this.#input.rest();
  }

  async readLine(): Promise<string | undefined> {
    try {
      return await this.#input.next();
    } catch (error) {
      throw inputFailure(error, binaryHint);
    } finally {
      this.#input.release();
    }
  }

  async askSecret(question: string): Promise<string> {
    // On whichever stream a person sees.
    const { output, errors } = this.terminal;
    const show = (text: string): void =>
      errors.isTerminal && !output.isTerminal ? this.errorWrite(text) : this.write(text);
    try {
      const text = await this.#input.secret(() => show(question));
      return text ?? process.exit(130);
    } catch (error) {
      throw inputFailure(error);
    } finally {
      this.#input.release();
      show("\n");
    }
  }

  interruption(): AbortSignal {
    if (this.#interruption === undefined) {
      const controller = new AbortController();
      this.#interruption = controller.signal;
      for (const signal of ["SIGINT", "SIGTERM"] as const) {
        process.once(signal, () => controller.abort(signal));
      }
    }
    return this.#interruption;
  }
}

const binaryHint =
  'in txn and watch a byte that is no text is written as "\\xe4", in double quotes';

/** Converts a decoding error of standard input to a CommandError. */
function inputFailure(error: unknown, hint?: string): unknown {
  return error instanceof TextError
    ? new CommandError(exitCodes.invalidInput, `standard input, ${error.message}`, hint)
    : error;
}
