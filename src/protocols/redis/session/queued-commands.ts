// The commands that a client has sent since MULTI. Those of a long transaction are packed while it
// is open, since the objects of a short argument take twenty times its size.

import { concatBytes, totalLength } from "../../../base/index.ts";
import type { CommandSpec } from "../commands/spec.ts";
import type { Answer } from "../resp/answer.ts";
import { argumentOverheadBytes, requestBytesMax } from "../resp/request-parser.ts";

/**
 * Each member has objects for all of them while it executes the transaction.
 * @limit redis: Commands and arguments of a transaction. It is refused.
 */
const wordsMax = 5_000_000;
/** So many words are packed together. */
const packedWords = 4_096;
/** What a word takes then beside its bytes, about. */
const packedWordBytes = 6;

export interface QueuedCommand {
  readonly spec: CommandSpec;
  readonly name: string;
  readonly args: readonly Uint8Array[];
  /** Undefined for a data command, which goes to the executor. */
  readonly execute: (() => Answer | Promise<Answer>) | undefined;
}

/** Data commands. */
class PackedCommands {
  readonly #specs: readonly CommandSpec[];
  readonly #argCounts: Uint32Array;
  readonly #argLengths: Uint32Array;
  readonly #bytes: Uint8Array;

  constructor(commands: readonly QueuedCommand[]) {
    const all = commands.flatMap(({ args }) => args);
    this.#specs = commands.map(({ spec }) => spec);
    this.#argCounts = new Uint32Array(commands.map(({ args }) => args.length));
    this.#argLengths = new Uint32Array(all.map(({ length }) => length));
    this.#bytes = concatBytes(all);
  }

  unpack(): QueuedCommand[] {
    let [argAt, end] = [0, 0];
    return this.#specs.map((spec, at) => {
      const args: Uint8Array[] = [];
      for (let left = this.#argCounts[at] as number; left > 0; left--) {
        args.push(this.#bytes.subarray(end, (end += this.#argLengths[argAt++] as number)));
      }
      return { spec, name: spec.name, args, execute: undefined };
    });
  }
}

export class QueuedCommands implements Iterable<QueuedCommand> {
  /** A command was refused, so EXEC does nothing. */
  isBroken = false;
  count = 0;
  /** What they take in memory. */
  sizeBytes = 0;
  #wordCount = 0;
  #queued: (QueuedCommand | PackedCommands)[] = [];
  /** The data commands at the end of the queue that are not packed, and their words. */
  #looseCount = 0;
  #looseWords = 0;

  get isTooLarge(): boolean {
    return this.sizeBytes > requestBytesMax || this.#wordCount > wordsMax;
  }

  /** Whether it takes far more memory while it is executed. */
  get isLong(): boolean {
    return this.#wordCount > 16 * packedWords;
  }

  add(command: QueuedCommand): void {
    const words = 1 + command.args.length;
    this.#queued.push(command);
    this.count++;
    this.#wordCount += words;
    this.sizeBytes += totalLength(command.args) + words * argumentOverheadBytes;
    const isOnData = command.execute === undefined;
    this.#looseCount = isOnData ? this.#looseCount + 1 : 0;
    this.#looseWords = isOnData ? this.#looseWords + words : 0;
    if (this.#looseWords >= packedWords) {
      const loose = this.#queued.splice(-this.#looseCount) as QueuedCommand[];
      this.#queued.push(new PackedCommands(loose));
      this.sizeBytes -= this.#looseWords * (argumentOverheadBytes - packedWordBytes);
      this.#looseCount = this.#looseWords = 0;
    }
  }

  /** Breaks it, and gives its memory back. */
  discard(): void {
    this.isBroken = true;
    this.#queued = [];
    this.count = this.sizeBytes = this.#wordCount = 0;
  }

  /** Packed commands come as new objects each time. */
  *[Symbol.iterator](): Generator<QueuedCommand, void, undefined> {
    for (const each of this.#queued) {
      if (each instanceof PackedCommands) {
        yield* each.unpack();
      } else {
        yield each;
      }
    }
  }
}
