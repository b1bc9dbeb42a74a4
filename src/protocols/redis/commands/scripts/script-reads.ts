// Which keys the scripts of an execution have read, for clients that cache their replies. Most
// scripts have no such client, so calls are kept as they are, and searched for keys on request.

import { totalLength } from "../../../../base/index.ts";
import { type CommandSpec, keysOf } from "../spec.ts";

const keptBytesMax = 4 * 1024 * 1024;
/** What an argument takes beside its bytes, about. */
const argumentOverheadBytes = 100;

interface Call {
  readonly command: CommandSpec;
  readonly args: readonly Uint8Array[];
}

export class ScriptReads {
  /** By the index of the script among the commands. */
  readonly #ended: (readonly Call[] | "tooMany" | undefined)[] = [];
  #current: Call[] | "tooMany" | undefined;
  #sizeBytes = 0;

  add(command: CommandSpec, args: readonly Uint8Array[]): void {
    this.#sizeBytes += totalLength(args) + args.length * argumentOverheadBytes;
    this.#current = this.#sizeBytes > keptBytesMax ? "tooMany" : (this.#current ?? []);
    if (this.#current !== "tooMany") {
      this.#current.push({ command, args });
    }
  }

  /** What was added since the last call belongs to the command at `index`. */
  end(index: number): void {
    this.#ended[index] = this.#current;
    this.#current = undefined;
  }

  /** Undefined if it has called no command that only reads. */
  keysOf(index: number): readonly Uint8Array[] | "tooMany" | undefined {
    const calls = this.#ended[index];
    return typeof calls === "object"
      ? calls.flatMap(({ command, args }) => keysOf(command, args))
      : calls;
  }
}
