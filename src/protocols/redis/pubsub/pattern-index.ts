// Finds the patterns that match a channel without trying all of them: applications subscribe to one
// for each user or room. They are grouped by the plain text before their first wildcard, and within
// that by the one behind their last. Where many have both in common, they are grouped once more, by
// a plain text between their wildcards.

import { latin1 } from "../commands/arguments/arguments.ts";
import { Glob } from "../glob.ts";

/** The longest text by which patterns are grouped. Each length in use costs a lookup. */
const affixBytesMax = 128;
/** Matching this many patterns takes as long as the lookups of one length for a channel. */
const matchesPerLength = 4;

/** Groups by a part of a text. */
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

  get lengthCount(): number {
    return this.#lengths.size;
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
  /** By which it is grouped; empty if it has none. */
  literal: string;
}

function globOf(entry: Entry): Glob {
  return (entry.glob ??= new Glob(Buffer.from(entry.pattern, "latin1")));
}

/** The patterns with the same literal prefix and suffix. */
class Entries {
  readonly byPattern = new Map<string, Entry>();
  /** Made when there are many. */
  #byLiteral: Groups<Set<Entry>> | undefined;

  add(entry: Entry): void {
    this.byPattern.set(entry.pattern, entry);
    if (this.#byLiteral !== undefined) {
      group(this.#byLiteral, entry);
    } else if (this.byPattern.size > matchesPerLength) {
      const byLiteral = new Groups<Set<Entry>>();
      this.byPattern.forEach((each) => group(byLiteral, each));
      this.#byLiteral = byLiteral;
    }
  }

  delete(pattern: string): void {
    const entry = this.byPattern.get(pattern);
    this.byPattern.delete(pattern);
    const others = entry && this.#byLiteral?.get(entry.literal);
    if (entry !== undefined && others?.delete(entry) === true && others.size === 0) {
      this.#byLiteral?.delete(entry.literal);
    }
  }

  /** The patterns that may match. */
  candidates(text: string): Iterable<Entry> {
    const byLiteral = this.#byLiteral;
    if (
      byLiteral === undefined ||
      this.byPattern.size <= matchesPerLength * byLiteral.lengthCount
    ) {
      return this.byPattern.values();
    }
    const found = new Set<Set<Entry>>();
    for (const length of byLiteral.lengths) {
      const lastStart = length === 0 ? 0 : text.length - length;
      for (let start = 0; start <= lastStart; start++) {
        const entries = byLiteral.get(text.slice(start, start + length));
        if (entries !== undefined) {
          found.add(entries);
        }
      }
    }
    return found.values().flatMap((entries) => entries);
  }
}

/** By the literal that the fewest others have, and of those by the longest. */
function group(byLiteral: Groups<Set<Entry>>, entry: Entry): void {
  const sizeOf = (literal: string): number => byLiteral.get(literal)?.size ?? 0;
  const [literal = ""] = globOf(entry)
    .literals()
    .map((bytes) => latin1(bytes.subarray(0, affixBytesMax)))
    .sort((one, other) => sizeOf(one) - sizeOf(other) || other.length - one.length);
  entry.literal = literal;
  (byLiteral.get(literal) ?? byLiteral.add(literal, new Set())).add(entry);
}

/** Patterns have a character for each byte. */
export class PatternIndex {
  readonly #byPrefix = new Groups<Groups<Entries>>();
  #addedCount = 0;

  add(pattern: string): void {
    const [prefix, suffix] = affixesOf(pattern);
    const bySuffix = this.#byPrefix.get(prefix) ?? this.#byPrefix.add(prefix, new Groups());
    const entries = bySuffix.get(suffix) ?? bySuffix.add(suffix, new Entries());
    if (!entries.byPattern.has(pattern)) {
      entries.add({ pattern, order: this.#addedCount++, glob: undefined, literal: "" });
    }
  }

  delete(pattern: string): void {
    const [prefix, suffix] = affixesOf(pattern);
    const bySuffix = this.#byPrefix.get(prefix);
    const entries = bySuffix?.get(suffix);
    entries?.delete(pattern);
    if (bySuffix !== undefined && entries?.byPattern.size === 0) {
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
    for (const entry of entries?.candidates(text) ?? []) {
      if (globOf(entry).matches(channel)) {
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
