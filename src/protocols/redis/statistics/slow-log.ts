// SLOWLOG: the latest slow commands of this member's clients.
//
// If the disks are slow, or very many commands arrive at once, nearly every command is slow, and
// those that are answered together have waited together. So of many that are answered in one tick
// of the event loop only the slowest of each name is logged: the one that held the others up is not
// lost among them. An entry keeps short copies, and becomes a reply on demand.

import { type Clock, concatBytes, utf8 } from "../../../base/index.ts";
import type { Reply } from "../resp/reply.ts";

const argumentsMax = 32;
const argumentBytesMax = 128;
/** Beyond this many in one tick only the slowest of each name is kept. */
const tickCommandsMax = 8;

export interface SlowCommand {
  /** In lower case. */
  readonly name: string;
  /** As the client wrote it; undefined where that is not known. */
  readonly typedName: Uint8Array | undefined;
  /** Without the name. */
  readonly args: readonly Uint8Array[];
  readonly seconds: number;
  readonly microseconds: number;
  readonly address: string;
  readonly clientName: string;
}

interface Entry extends Omit<SlowCommand, "name" | "typedName" | "args"> {
  readonly id: number;
  /** The number of arguments, the name included. */
  readonly count: number;
  /** The beginnings of the arguments that are kept, in one copy. */
  readonly bytes: Uint8Array;
  /** The full length of each kept argument. */
  readonly lengths: readonly number[];
}

export class SlowLog {
  /** Negative for none. */
  thresholdMicroseconds = 10_000;
  readonly #clock: Pick<Clock, "soon">;
  #entriesMax = 128;
  /** The newest last. */
  #entries: Entry[] = [];
  /** The commands of this tick: the first ones, and the slowest of each name among the others. */
  #pending: SlowCommand[] = [];
  readonly #slowest = new Map<string, SlowCommand>();
  #nextId = 0;

  constructor(clock: Pick<Clock, "soon">) {
    this.#clock = clock;
  }

  get length(): number {
    this.#flush();
    return this.#entries.length;
  }

  set entriesMax(entriesMax: number) {
    this.#entriesMax = entriesMax;
    this.#flush();
  }

  wants(name: string, microseconds: number): boolean {
    return (
      this.thresholdMicroseconds >= 0 &&
      microseconds >= this.thresholdMicroseconds &&
      (this.#pending.length < tickCommandsMax ||
        microseconds > (this.#slowest.get(name)?.microseconds ?? -1))
    );
  }

  add(command: SlowCommand): void {
    if (this.#pending.length === 0) {
      this.#clock.soon(() => this.#flush());
    }
    if (this.#pending.length < tickCommandsMax) {
      this.#pending.push(command);
    } else {
      this.#slowest.set(command.name, command);
    }
  }

  /** The newest first. */
  first(count: number): Reply {
    const { length } = this;
    return this.#entries
      .slice(Math.max(0, length - count))
      .reverse()
      .map(replyOf);
  }

  reset(): void {
    this.#flush();
    this.#entries = [];
  }

  #flush(): void {
    for (const command of [...this.#pending, ...this.#slowest.values()]) {
      this.#entries.push(entryOf(this.#nextId++, command));
    }
    this.#pending = [];
    this.#slowest.clear();
    this.#entries.splice(0, Math.max(0, this.#entries.length - this.#entriesMax));
  }
}

function entryOf(id: number, { name, typedName, args, ...rest }: SlowCommand): Entry {
  const all = [typedName ?? utf8(name), ...args];
  const shown = all.length > argumentsMax ? all.slice(0, argumentsMax - 1) : all;
  return {
    id,
    ...rest,
    bytes: concatBytes(
      shown.map((arg) => (arg.length > argumentBytesMax ? arg.subarray(0, argumentBytesMax) : arg)),
    ),
    count: all.length,
    lengths: shown.map(({ length }) => length),
  };
}

function replyOf(entry: Entry): Reply {
  const { id, seconds, microseconds, bytes, count, lengths, address, clientName } = entry;
  let at = 0;
  const words = lengths.map((length) => {
    const arg = bytes.subarray(at, at + Math.min(length, argumentBytesMax));
    at += arg.length;
    const left = length - arg.length;
    return left === 0 ? arg : Buffer.concat([arg, utf8(`... (${left} more bytes)`)]);
  });
  if (lengths.length < count) {
    words.push(utf8(`... (${count - lengths.length} more arguments)`));
  }
  return [id, seconds, Math.round(microseconds), words, utf8(address), utf8(clientName)];
}
