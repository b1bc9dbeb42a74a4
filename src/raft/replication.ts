// Log replication from the leader to the other members. Proposals accumulate; at the next `Ready`
// each member gets one append with all of them, so batches form without a delay.

import { assert, must } from "../base/index.ts";
import type { Entry, LogIndex, LogSlice, SnapshotMeta, Term } from "../base/index.ts";
import type { CoreState } from "./core-state.ts";
import type { Progress } from "./progress.ts";
import type { Tracker } from "./tracker.ts";

interface Batch {
  readonly entries: readonly Entry[];
  readonly bytes: number;
}

const emptyBatch: Batch = { entries: [], bytes: 0 };

export class Replication {
  readonly #core: CoreState;
  readonly #tracker: Tracker;
  /** The batch read last: members in step with each other share it. Valid within one flush. */
  #lastBatch: Batch | undefined;
  #lastFrom = 0;

  constructor(core: CoreState, tracker: Tracker) {
    this.#core = core;
    this.#tracker = tracker;
  }

  /** Sends every member what its state and window allow. */
  flush(): void {
    this.#lastBatch = undefined;
    for (const progress of this.#tracker.others) {
      this.sendTo(progress);
    }
    this.#lastBatch = undefined;
  }

  /** Sends one member its entries, or an empty append when only the commit index is new. */
  sendTo(progress: Progress): void {
    // With a full window the commit index can wait for the next entries.
    const commitDue = this.#core.log.commit > progress.commitSent && !progress.paused;
    let more = this.#sendOne(progress, commitDue || progress.emptyDue);
    while (more) {
      more = this.#sendOne(progress, false);
    }
  }

  /** Takes entries for a member that waits for a snapshot. */
  supply(progress: Progress, slice: LogSlice): void {
    const { previousIndex, entries } = slice;
    // Others might have been replaced since they were read.
    const areDropped = previousIndex + entries.length < this.#core.log.firstIndex;
    assert(entries.length > 0 && areDropped, "only entries that were dropped are supplied");
    progress.resume(slice);
  }

  /** True when an append with entries left and another may follow. */
  #sendOne(progress: Progress, allowEmpty: boolean): boolean {
    if (progress.state === "snapshot" || (progress.state === "probe" && progress.probeSent)) {
      return false;
    }
    const core = this.#core;
    const previousIndex = (progress.next - 1) as LogIndex;
    let previousTerm = core.log.termAt(previousIndex);
    if (previousTerm === undefined) {
      previousTerm = suppliedTermAt(progress, previousIndex);
    } else {
      progress.supplied = undefined;
    }
    if (previousTerm === undefined) {
      this.#sendSnapshot(progress);
      return false;
    }
    // A full window still lets an empty append through: its answer tells whether all was lost.
    const { entries, bytes } = progress.paused ? emptyBatch : this.#read(progress);
    if (entries.length === 0 && !allowEmpty) {
      return false;
    }
    core.sendNow.push({
      kind: "appendRequest",
      from: core.self,
      to: progress.id,
      term: core.term,
      previousIndex,
      previousTerm,
      entries,
      commit: core.log.commit,
      quiet: entries.length === 0 && progress.state === "replicate" && !progress.emptyDue,
    });
    progress.emptyDue = false;
    progress.commitSent = core.log.commit;
    progress.sent((previousIndex + entries.length) as LogIndex, entries.length, bytes);
    return entries.length > 0 && !progress.paused;
  }

  #read({ next: from, supplied }: Progress): Batch {
    if (supplied !== undefined) {
      return batchOf(supplied, from, this.#core.limits.messageSizeBytesMax);
    }
    if (this.#lastBatch !== undefined && this.#lastFrom === from) {
      return this.#lastBatch;
    }
    const entries = this.#core.log.slice(from, this.#core.limits.messageSizeBytesMax);
    let bytes = 0;
    for (const entry of entries) {
      bytes += entry.data.length;
    }
    this.#lastBatch = { entries, bytes };
    this.#lastFrom = from;
    return this.#lastBatch;
  }

  #sendSnapshot(progress: Progress): void {
    // A member that was silent gets none: it may be down, and a snapshot is costly to prepare.
    if (!this.#tracker.isActive(progress)) {
      return;
    }
    const core = this.#core;
    const snapshot = currentPosition(core);
    progress.becomeSnapshot(snapshot.index);
    core.sendNow.push({
      kind: "snapshotRequest",
      from: core.self,
      to: progress.id,
      term: core.term,
      snapshot,
    });
  }
}

/** Undefined outside of what was supplied, and when the member has acknowledged all of that. */
function suppliedTermAt({ supplied, match }: Progress, index: LogIndex): Term | undefined {
  if (supplied === undefined || match >= supplied.previousIndex + supplied.entries.length) {
    return undefined;
  }
  const { previousIndex, previousTerm, entries } = supplied;
  return index === previousIndex ? previousTerm : entries[index - previousIndex - 1]?.term;
}

/** Entries from `from` on: up to `bytesMax` of data, but at least one if there is any. */
function batchOf({ previousIndex, entries }: LogSlice, from: LogIndex, bytesMax: number): Batch {
  const first = from - previousIndex - 1;
  let end = first;
  let bytes = 0;
  for (; end < entries.length; end++) {
    const { length } = (entries[end] as Entry).data;
    if (end > first && bytes + length > bytesMax) {
      break;
    }
    bytes += length;
  }
  return { entries: entries.slice(first, end), bytes };
}

/** Where the applied state stands: what a snapshot of it would be, at the least. */
function currentPosition(core: CoreState): SnapshotMeta {
  const index = Math.max(core.log.applied, core.confIndex) as LogIndex;
  return { index, term: must(core.log.termAt(index)), conf: core.conf };
}
