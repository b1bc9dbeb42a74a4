// All commands. One is found by the bytes of its name, in upper or lower case, without making a
// string of them.

import { optionOf } from "../commands/arguments/arguments.ts";
import type { Command } from "../commands/command.ts";
import { keysOf } from "../commands/rights.ts";
import type { CommandEntry, CommandLookup, SessionCommand, Subcommand } from "./command.ts";

interface Slot {
  readonly name: Uint8Array;
  readonly entry: CommandEntry;
}

/** First key, last key and step of a command without keys. */
export const noKeys = [0, 0, 0] as const;
const bucketCount = 1_024;
/** Longer names do not exist. */
const hashedBytesMax = 32;

export class CommandTable implements CommandLookup {
  readonly entries: readonly CommandEntry[];
  readonly #buckets: readonly Slot[][] = Array.from({ length: bucketCount }, () => []);
  /** What was found last; the parser gives the same bytes for the same name. */
  #lastName: Uint8Array | undefined;
  #last: CommandEntry | undefined;

  constructor(onData: Iterable<Command>, onSession: Iterable<SessionCommand>) {
    this.entries = [
      ...[...onData].map((command) => entryOf(command, undefined, command)),
      ...[...onSession].map((command) => entryOf(command, command, undefined)),
    ];
    for (const entry of this.entries) {
      const name = Buffer.from(entry.name, "latin1");
      this.#buckets[bucketOf(name)]?.push({ name, entry });
    }
  }

  get(name: Uint8Array): CommandEntry | undefined {
    if (name !== this.#lastName) {
      this.#last = this.#find(name);
      this.#lastName = name;
    }
    return this.#last;
  }

  #find(name: Uint8Array): CommandEntry | undefined {
    for (const slot of this.#buckets[bucketOf(name)] as readonly Slot[]) {
      if (isSame(slot.name, name)) {
        return slot.entry;
      }
    }
    return undefined;
  }
}

/** The subcommand of a command on the session that `args` choose, if there is one. */
export function subcommandOf(
  { onSession }: CommandEntry,
  args: readonly Uint8Array[],
): Subcommand | undefined {
  const chosen = optionOf(args[0]).toLowerCase();
  return onSession?.subcommands?.find((each) => each.name === chosen);
}

/** The keys among `args`, whose number must fit the command. */
export function keysAmong(entry: CommandEntry, args: readonly Uint8Array[]): readonly Uint8Array[] {
  const keys = subcommandOf(entry, args)?.keys ?? entry.onSession?.keys ?? noKeys;
  return keysOf(entry.onData ?? { keys }, args);
}

function entryOf(
  { name, arity }: Command | SessionCommand,
  onSession: SessionCommand | undefined,
  onData: Command | undefined,
): CommandEntry {
  const own = onSession?.subcommands?.map((each) => [each.name.toUpperCase(), each.arity] as const);
  const subcommands = onData?.subcommands ?? (own && Object.fromEntries(own));
  return { name, arity, subcommands, onSession, onData };
}

function lower(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte;
}

function bucketOf(name: Uint8Array): number {
  let hash = name.length;
  const length = Math.min(name.length, hashedBytesMax);
  for (let i = 0; i < length; i++) {
    hash = (Math.imul(hash, 31) + lower(name[i] as number)) | 0;
  }
  return hash & (bucketCount - 1);
}

function isSame(known: Uint8Array, name: Uint8Array): boolean {
  if (known.length !== name.length) {
    return false;
  }
  for (let i = 0; i < known.length; i++) {
    if (known[i] !== lower(name[i] as number)) {
      return false;
    }
  }
  return true;
}
