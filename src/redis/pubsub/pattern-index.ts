// Finds the patterns that match a channel without trying all of them: applications subscribe to one
// for each user or room. They are grouped by the plain text before their first wildcard, and within
// that by the one behind their last.

import { latin1 } from "../commands/arguments.ts";
import { Glob } from "../glob.ts";

/** Of the text that a group shares. Each length that is in use costs a lookup. */
const affixBytesMax = 128;

/** Groups by how a text begins, or by how it ends. */
class Groups<Group> {
  readonly #groups = new Map<string, Group>();
  /** How many affixes have each length. */
  readonly #lengths = new Map<number, number>();

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  get lengths(): Iterable<number> {
    return this.#lengths.keys();
  }

  get(affix: string): Group | undefined {
    return this.#groups.get(affix);
  }

  add(affix: string, group: Group): Group {
    this.#groups.set(affix, group);
    this.#lengths.set(affix.length, (this.#lengths.get(affix.length) ?? 0) + 1);
    return group;
  }

  delete(affix: string): void {
    this.#groups.delete(affix);
    const count = (this.#lengths.get(affix.length) as number) - 1;
    if (count === 0) {
      this.#lengths.delete(affix.length);
    } else {
      this.#lengths.set(affix.length, count);
    }
  }
}

interface Entry {
  readonly pattern: string;
  readonly order: number;
  /** Made when it is first tried, since it takes a kilobyte or two. */
  glob: Glob | undefined;
}

/** By their patterns. */
type Entries = Map<string, Entry>;

/** Patterns have a character for each byte. */
export class PatternIndex {
  readonly #byPrefix = new Groups<Groups<Entries>>();
  #addedCount = 0;

  add(pattern: string): void {
    const [prefix, suffix] = affixesOf(pattern);
    const bySuffix = this.#byPrefix.get(prefix) ?? this.#byPrefix.add(prefix, new Groups());
    const entries = bySuffix.get(suffix) ?? bySuffix.add(suffix, new Map());
    if (!entries.has(pattern)) {
      entries.set(pattern, { pattern, order: this.#addedCount++, glob: undefined });
    }
  }

  delete(pattern: string): void {
    const [prefix, suffix] = affixesOf(pattern);
    const bySuffix = this.#byPrefix.get(prefix);
    const entries = bySuffix?.get(suffix);
    if (bySuffix !== undefined && entries?.delete(pattern) === true && entries.size === 0) {
      bySuffix.delete(suffix);
      if (bySuffix.isEmpty) {
        this.#byPrefix.delete(prefix);
      }
    }
  }

  /** In the order in which they were added. */
  matching(channel: Uint8Array): string[] {
    if (this.#byPrefix.isEmpty) {
      return [];
    }
    const text = latin1(channel);
    const found: Entry[] = [];
    for (const length of this.#byPrefix.lengths) {
      const bySuffix = length > text.length ? undefined : this.#byPrefix.get(text.slice(0, length));
      if (bySuffix !== undefined) {
        addMatching(found, bySuffix, channel, text);
      }
    }
    if (found.length > 1) {
      found.sort((one, other) => one.order - other.order);
    }
    return found.map(({ pattern }) => pattern);
  }
}

function addMatching(
  found: Entry[],
  bySuffix: Groups<Entries>,
  channel: Uint8Array,
  text: string,
): void {
  for (const length of bySuffix.lengths) {
    const start = text.length - length;
    const entries = start < 0 ? undefined : bySuffix.get(text.slice(start));
    for (const entry of entries?.values() ?? []) {
      entry.glob ??= new Glob(Buffer.from(entry.pattern, "latin1"));
      if (entry.glob.matches(channel)) {
        found.push(entry);
      }
    }
  }
}

/** What all channels that match begin and end with. */
function affixesOf(pattern: string): readonly [prefix: string, suffix: string] {
  const prefix = pattern.slice(0, affixBytesMax).split(/[*?[\\]/, 1)[0] as string;
  // A class that is not closed takes the rest of the pattern.
  const end = pattern.includes("[") ? "" : pattern.slice(-affixBytesMax);
  return [prefix, end.split(/[*?\\]/).at(-1) as string];
}
