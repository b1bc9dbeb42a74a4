// The log in memory: the entries since the last compaction, and how far each stage has come.
//
//   base <= handedOut <= commit <= last          base: the last entry that is no longer here
//   applied <= handedOut <= durable <= last      durable: on this member's disk
//
// Rules: indexes are contiguous, and terms never decrease. An entry at or below `commit` is never
// replaced. Each entry is handed out for applying once, in order, when it is committed and durable
// here.

import { assert, must } from "../../base/index.ts";
import type { Entry, EntryKind, LogIndex, SnapshotMeta, Term } from "../../base/index.ts";
import type { RaftInitialState } from "../config.ts";
import { LogEntries } from "./log-entries.ts";

const noEntries: readonly Entry[] = [];

/**
 * Of two configuration changes the first is committed, as a leader appends none before it has
 * applied the one before. The stored commit index may lag behind that: a torn write keeps entries
 * and loses it. A member that then counted votes by a configuration two changes old could win them
 * beside the leader of the newest one. 0 when there are no two.
 */
function indexOfChangeBeforeLast(entries: readonly Entry[]): number {
  const last = entries.findLastIndex(({ kind }) => kind === "confChange");
  const before = entries.slice(0, Math.max(0, last)).findLast(({ kind }) => kind === "confChange");
  return before?.index ?? 0;
}

export class RaftLog {
  #entries: LogEntries;
  #baseTerm: Term;
  #commit: LogIndex;
  #handedOut: LogIndex;
  #applied: LogIndex;
  #durable: LogIndex;
  /** The last entry of the write in flight, lowered when the log is cut below it. */
  #writing: LogIndex;
  /** A received snapshot that no write carries yet, and the one in the write in flight. */
  #snapshotUnsaved: SnapshotMeta | undefined;
  #snapshotWriting: SnapshotMeta | undefined;

  constructor(initial: RaftInitialState) {
    const { snapshot, entries, applied, hardState } = initial;
    const base = snapshot?.index ?? (0 as LogIndex);
    this.#baseTerm = snapshot?.term ?? (0 as Term);
    this.#entries = new LogEntries(base);
    this.#commit = base;
    for (const entry of entries) {
      this.#push(entry);
    }
    const last = this.lastIndex;
    assert(
      applied >= base && applied <= last,
      () => `applied ${applied} outside the log ${base}..${last}`,
    );
    this.#entries.settle(applied);
    // The stored commit is a hint: a torn tail may have taken entries that it counted.
    this.#commit = Math.max(
      applied,
      Math.min(hardState.commit, last),
      indexOfChangeBeforeLast(entries),
    ) as LogIndex;
    this.#handedOut = applied;
    this.#applied = applied;
    this.#durable = last;
    this.#writing = last;
  }

  get commit(): LogIndex {
    return this.#commit;
  }
  get applied(): LogIndex {
    return this.#applied;
  }
  get handedOut(): LogIndex {
    return this.#handedOut;
  }
  get durable(): LogIndex {
    return this.#durable;
  }
  /** The first index whose entry is here. */
  get firstIndex(): LogIndex {
    return (this.#entries.base + 1) as LogIndex;
  }
  get lastIndex(): LogIndex {
    return this.#entries.last;
  }
  get lastTerm(): Term {
    return this.#entries.termAt(this.lastIndex) ?? this.#baseTerm;
  }
  /** Size of the entries in memory, with their overhead. */
  get sizeBytes(): number {
    return this.#entries.sizeBytes;
  }
  /** The same of those that are not applied. */
  get unappliedBytes(): number {
    return this.#entries.unsettledBytes;
  }
  /** Entries are waiting for a write. */
  get hasUnsaved(): boolean {
    return this.lastIndex > this.#writing || this.#snapshotUnsaved !== undefined;
  }
  /** A received snapshot that waits for a write. */
  get unsavedSnapshot(): SnapshotMeta | undefined {
    return this.#snapshotUnsaved;
  }
  /** A received snapshot is not installed yet. */
  get hasPendingSnapshot(): boolean {
    return this.#snapshotUnsaved !== undefined || this.#snapshotWriting !== undefined;
  }

  /** The term at `index`; undefined below the base or beyond the end. */
  termAt(index: number): Term | undefined {
    return index === this.#entries.base ? this.#baseTerm : this.#entries.termAt(index);
  }

  entryAt(index: number): Entry | undefined {
    return this.#entries.entryAt(index);
  }

  /** Appends one entry, as the leader. */
  append(term: Term, kind: EntryKind, data: Uint8Array): Entry {
    const entry: Entry = { index: (this.lastIndex + 1) as LogIndex, term, kind, data };
    this.#push(entry);
    return entry;
  }

  /**
   * Stores what a leader sent after an entry that was found here: entries already present are
   * left alone (a late append must not cut the log), the first conflict cuts it. They lie beyond
   * the commit index.
   */
  store(entries: readonly Entry[]): void {
    let start = 0;
    const last = this.lastIndex;
    while (start < entries.length) {
      const entry = entries[start] as Entry;
      if (entry.index > last || this.termAt(entry.index) !== entry.term) {
        break;
      }
      start++;
    }
    const first = entries[start];
    if (first === undefined) {
      return;
    }
    if (first.index <= last) {
      this.#cutFrom(first.index);
    }
    for (let i = start; i < entries.length; i++) {
      this.#push(entries[i] as Entry);
    }
  }

  /** Raises the commit index; false when it was there already. */
  commitTo(index: LogIndex): boolean {
    if (index <= this.#commit) {
      return false;
    }
    assert(index <= this.lastIndex, "commit beyond the log");
    this.#commit = index;
    return true;
  }

  /**
   * The last index at or below `index` whose term is at or below `term`: where two logs may agree
   * at the latest. Binary search, since terms never fall. Below the base nothing is known: the
   * answer is then the nearest index that this log cannot deny.
   */
  lastIndexAtTerm(index: number, term: number): LogIndex {
    const { base, last } = this.#entries;
    if (index < base) {
      return index as LogIndex;
    }
    let low = 0;
    let high = Math.min(index, last) - base;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (must(this.#entries.termAt(base + middle)) <= term) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return (low === 0 && this.#baseTerm > term ? base - 1 : base + low) as LogIndex;
  }

  /** Entries from `from` on: up to `bytesMax` of data but at least one, none beyond `through`. */
  slice(from: LogIndex, bytesMax: number, through: LogIndex = this.lastIndex): readonly Entry[] {
    if (from > through) {
      return noEntries;
    }
    const entries = this.#entries;
    assert(from > entries.base && through <= entries.last, "slice outside the log");
    let bytes = entries.dataBytes(from, from);
    let end: number = from;
    while (end < through) {
      bytes += entries.dataBytes(end + 1, end + 1);
      if (bytes > bytesMax) {
        break;
      }
      end++;
    }
    return entries.slice(from, end);
  }

  /** Whether `takeCommitted` would return something. */
  get hasCommitted(): boolean {
    return this.#handedOut < this.#commit && this.#handedOut < this.#durable;
  }

  /** The next entries to apply, up to `bytesMax` of data but at least one. */
  takeCommitted(bytesMax: number): readonly Entry[] {
    if (!this.hasCommitted) {
      return noEntries;
    }
    const through = Math.min(this.#commit, this.#durable) as LogIndex;
    const entries = this.slice((this.#handedOut + 1) as LogIndex, bytesMax, through);
    this.#handedOut = (this.#handedOut + entries.length) as LogIndex;
    return entries;
  }

  /** What the next write must carry; marks it as being written. */
  takeUnsaved(): { entries: readonly Entry[]; snapshot: SnapshotMeta | undefined } {
    assert(this.#writing === this.#durable, "a write is already out");
    const entries = this.slice((this.#durable + 1) as LogIndex, Number.POSITIVE_INFINITY);
    const snapshot = this.#snapshotUnsaved;
    this.#writing = this.lastIndex;
    this.#snapshotWriting = snapshot;
    this.#snapshotUnsaved = undefined;
    return { entries, snapshot };
  }

  /** The write is durable. What was cut from the log meanwhile does not count. */
  saved(): void {
    assert(this.#writing >= this.#durable, "durable must not fall");
    this.#durable = this.#writing;
    if (this.#snapshotWriting !== undefined) {
      this.appliedTo(this.#snapshotWriting.index);
      this.#snapshotWriting = undefined;
    }
  }

  appliedTo(index: LogIndex): void {
    assert(index <= this.#handedOut, () => `applied ${index} was not handed out`);
    if (index > this.#applied) {
      this.#applied = index;
      this.#entries.settle(index);
    }
  }

  /** The least index from which on the entries here take at most `bytesMax`. */
  firstWithin(bytesMax: number): LogIndex {
    return this.#entries.firstWithin(bytesMax) as LogIndex;
  }

  /** Forgets the entries before `keepFrom`. */
  compactTo(keepFrom: LogIndex): void {
    assert(keepFrom <= this.#applied + 1, "compaction beyond the applied index");
    const last = keepFrom - 1;
    if (last > this.#entries.base) {
      this.#baseTerm = must(this.#entries.termAt(last));
      this.#entries.dropTo(last);
    }
  }

  /** Replaces everything by a snapshot beyond the commit index. */
  restore(snapshot: SnapshotMeta): void {
    assert(snapshot.index > this.#commit, "a snapshot must be ahead of the commit index");
    assert(this.#applied === this.#handedOut, "a snapshot must not overtake applying");
    this.#entries = new LogEntries(snapshot.index);
    this.#baseTerm = snapshot.term;
    this.#commit = snapshot.index;
    this.#handedOut = snapshot.index;
    this.#durable = snapshot.index;
    this.#writing = snapshot.index;
    this.#snapshotUnsaved = snapshot;
  }

  /** Whether an unapplied entry up to `through` changes the membership. */
  hasUnappliedConfChange(through: LogIndex): boolean {
    for (let index = this.#applied + 1; index <= through; index++) {
      if (this.entryAt(index)?.kind === "confChange") {
        return true;
      }
    }
    return false;
  }

  /** Data bytes of the entries from `from` to `through`. */
  dataBytes(from: number, through: number): number {
    return this.#entries.dataBytes(from, through);
  }

  #push(entry: Entry): void {
    assert(entry.index === this.lastIndex + 1 && entry.term >= this.lastTerm, "log not contiguous");
    this.#entries.push(entry);
  }

  #cutFrom(index: LogIndex): void {
    assert(index > this.#commit, "a committed entry must not be cut");
    this.#entries.cutFrom(index);
    const last = (index - 1) as LogIndex;
    this.#durable = Math.min(this.#durable, last) as LogIndex;
    this.#writing = Math.min(this.#writing, last) as LogIndex;
  }
}
