// Looks a command up by the bytes of its name, in upper or lower case, without making a string of
// them.

import type { CommandSpec } from "../commands/spec.ts";
import type { CommandEntry, CommandLookup } from "./command.ts";

interface Slot {
  readonly name: Uint8Array;
  readonly entry: CommandEntry;
}

const bucketCount = 1_024;
/** Longer names do not exist. */
const hashedBytesMax = 32;

export class CommandTable implements CommandLookup {
  readonly entries: readonly CommandEntry[];
  readonly specs: ReadonlyMap<string, CommandSpec>;
  readonly #buckets: readonly Slot[][] = Array.from({ length: bucketCount }, () => []);
  /** What was found last; the parser gives the same bytes for the same name. */
  #lastName: Uint8Array | undefined;
  #last: CommandEntry | undefined;

  constructor(entries: readonly CommandEntry[]) {
    this.entries = entries;
    const all = entries.flatMap(({ spec }) => [spec, ...(spec.subcommands?.values() ?? [])]);
    this.specs = new Map(all.map((spec) => [spec.fullName, spec]));
    for (const entry of entries) {
      const name = Buffer.from(entry.spec.name, "latin1");
      this.#buckets[bucketOf(name)]?.push({ name, entry });
    }
  }

  named(name: string): CommandSpec {
    return this.specs.get(name) as CommandSpec;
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
