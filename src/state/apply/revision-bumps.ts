// Bumps revisions after a restore or --force-new-cluster. Both lose writes whose numbers clients
// still hold: revisions, cas tokens, and the auth revision in signed tokens. The bump moves all of
// them beyond what was given out, so that none means two things (docs/decisions/revision-bump.md).
//
// It is requested on the disk and done by the first command of the next leader. So all members come
// to the same numbers, and those can follow the clock: a backup that is restored twice gets higher
// ones the second time.

import { CorruptionError, release03Level, toRevision } from "../../base/index.ts";
import type { LogIndex } from "../../base/index.ts";
import type { BatchOperation } from "../../storage/engine/engine.ts";
import { type RevisionBump, RevisionBumpRecord } from "../../wire/index.ts";
import type { CommandResult, CommitSink } from "./command.ts";
import type { AuthStore } from "../auth/index.ts";
import type { Store } from "../mvcc/contract.ts";
import type { FeatureLevel } from "./feature-level.ts";

export const revisionBumpKey: Uint8Array = Uint8Array.of(0x62);

/**
 * No bump goes beyond it. The store has 48 bits for a revision, and later writes need some of them.
 */
export const bumpedRevisionMax: number = 2 ** 48 - 2 ** 44;
/** More than a cluster writes on average. With it the clock reaches the maximum in 2068. */
const revisionsPerMs = 200;
const epochMs = 1_798_761_600_000; // 2027-01-01
/** For a clock that is of no use: about four months of writes at that rate. */
const bumpWithoutClock = 2_000_000_000_000;

/** A number beyond all that followed `current`, here and in clusters that were bumped before. */
function bumped(current: number, wallClockMs: number): number {
  const byClock = bumpWithoutClock + revisionsPerMs * Math.max(0, wallClockMs - epochMs);
  const wanted = byClock > current ? byClock : current + bumpWithoutClock;
  return Math.max(current + 1, Math.min(wanted, bumpedRevisionMax));
}

export class RevisionBumps {
  #record = RevisionBumpRecord.create({});
  #dirty = false;

  /** `stored` is what `revisionBumpKey` holds. Throws CorruptionError. */
  constructor(stored?: Uint8Array) {
    try {
      this.#record = stored === undefined ? this.#record : RevisionBumpRecord.decode(stored);
    } catch (error) {
      throw new CorruptionError("the record of the revision bump does not parse", { cause: error });
    }
  }

  /** The bump that is requested and not done yet. */
  get pending(): Omit<RevisionBump, "wallClockMs"> | undefined {
    const { requestedIndex, doneIndex, keepsRevision } = this.#record;
    return requestedIndex > doneIndex ? { requestedIndex, keepsRevision } : undefined;
  }

  /** Is added to a revision of the data store to make a cas token. */
  get casOffset(): number {
    return this.#record.casOffset;
  }

  /** For a stopped member whose log ends at `index`. */
  request(index: LogIndex, { keepsRevision }: { readonly keepsRevision: boolean }): void {
    this.#change({ requestedIndex: index, keepsRevision });
  }

  /** Several leaders may have proposed the same bump. */
  isDone(requestedIndex: number): boolean {
    return requestedIndex <= this.#record.doneIndex;
  }

  noteDone(requestedIndex: number, casOffset: number): void {
    this.#change({ doneIndex: requestedIndex, casOffset });
  }

  #change(change: Partial<RevisionBumpRecord>): void {
    this.#record = { ...this.#record, ...change };
    this.#dirty = true;
  }

  /** The record, if it changed since the last call. */
  collectDirty(): BatchOperation[] {
    if (!this.#dirty) {
      return [];
    }
    this.#dirty = false;
    return [{ kind: "put", key: revisionBumpKey, value: RevisionBumpRecord.encode(this.#record) }];
  }
}

interface BumpedParts {
  readonly store: Store;
  readonly data: { readonly revision: number };
  readonly auth: AuthStore;
  readonly features: FeatureLevel;
  readonly bumps: RevisionBumps;
}

export function bumpRevision(
  { store, data, auth, features, bumps }: BumpedParts,
  { requestedIndex, keepsRevision, wallClockMs }: RevisionBump,
  commits: CommitSink,
): CommandResult {
  if (bumps.isDone(requestedIndex)) {
    return { kind: "done", revision: store.revision };
  }
  // First, since it alone may miss records.
  if (!keepsRevision) {
    commits.push(store.skipTo(toRevision(bumped(store.revision, wallClockMs))));
  }
  auth.skipTo(bumped(auth.revision, wallClockMs));
  bumps.noteDone(requestedIndex, bumped(bumps.casOffset + data.revision, wallClockMs));
  // After --force-new-cluster the level may be lower. No other member has to agree.
  features.raise(release03Level);
  return { kind: keepsRevision ? "done" : "compaction", revision: store.revision };
}
