// Decides for which members the leader keeps its log on disk, and reads it for them
// (docs/architecture/consensus.md).
//
// A member that gets a snapshot needs all that is written meanwhile. Without that it would need
// another snapshot, and so on for as long as clients write.

import { idToHex } from "../../base/index.ts";
import type { Logger, LogIndex, LogSlice, MemberId } from "../../base/index.ts";
import type { RaftStatus } from "../../raft/index.ts";
import type { LogArchive } from "../../storage/wal/wal-contract.ts";

/** A byte of the log takes about this many times as long to apply as one of a snapshot. */
const replayCost = 8;
/** Kept after a snapshot beyond the size of the store: even a small one takes time to install. */
const recoveryBytesMin = 256 * 1024 * 1024;

export interface LaggingMembersNode {
  raft(): Pick<RaftStatus, "firstIndex" | "lastIndex" | "progress">;
  /** About what a snapshot would take. */
  stateBytes(): number;
}

interface ReadAhead {
  readonly index: LogIndex;
  readonly slice: Promise<LogSlice | undefined> | undefined;
}

export class LaggingMembers {
  readonly #node: LaggingMembersNode;
  readonly #archive: LogArchive | undefined;
  readonly #logger: Logger;
  /** Members that have not caught up since their snapshot began, and its least index. */
  readonly #recovering = new Map<MemberId, LogIndex>();
  /** Members that have not caught up since they got entries from the disk. */
  readonly #reading = new Set<MemberId>();
  readonly #ahead = new Map<MemberId, ReadAhead>();
  /** The end of the log at the last tick. */
  #lastIndex: number = Number.POSITIVE_INFINITY;

  constructor(node: LaggingMembersNode, archive: LogArchive | undefined, logger: Logger) {
    this.#node = node;
    this.#archive = archive;
    this.#logger = logger;
  }

  /** Called several times a second. */
  tick(): void {
    const { progress, firstIndex, lastIndex } = this.#node.raft();
    // A member that has this index is less than a tick behind, and needs only what is in memory.
    const currentIndex = Math.max(this.#lastIndex, firstIndex - 1);
    for (const id of new Set([...this.#recovering.keys(), ...this.#reading])) {
      const match = progress.get(id)?.match;
      if (match === undefined || match >= currentIndex) {
        this.#recovering.delete(id);
        if (this.#reading.delete(id) && match !== undefined) {
          this.#logger.info({ member: idToHex(id) }, "a member has caught up");
        }
      }
    }
    for (const id of this.#ahead.keys()) {
      if (!this.#reading.has(id) || progress.get(id)?.recentlyActive !== true) {
        this.#ahead.delete(id);
      }
    }
    this.#lastIndex = lastIndex;
    this.#keep();
  }

  /** The next entries for a member that the core has none for; undefined if it needs a snapshot. */
  read(id: MemberId): Promise<LogSlice | undefined> | undefined {
    const { progress, lastIndex } = this.#node.raft();
    const index = ((progress.get(id)?.next ?? 1) - 1) as LogIndex;
    const ahead = this.#ahead.get(id);
    this.#ahead.delete(id);
    if (!this.#mayCatchUp(id, index)) {
      return undefined;
    }
    if (!this.#reading.has(id)) {
      this.#reading.add(id);
      const fields = { to: idToHex(id), entries: lastIndex - index };
      this.#logger.info(fields, "sending log entries from the disk");
    }
    // What was still in memory when it was read ahead may have been dropped since.
    return ahead?.index === index
      ? ahead.slice?.then((slice) => slice ?? this.#readAfter(index))
      : this.#readAfter(index);
  }

  /** Reads what follows a slice while that is on its way. Rejects as `read` would. */
  async readAhead(id: MemberId, { previousIndex, entries }: LogSlice): Promise<void> {
    const index = (previousIndex + entries.length) as LogIndex;
    const slice = this.#readAfter(index);
    this.#ahead.set(id, { index, slice });
    await slice;
  }

  /** A snapshot begins that stands at `index` or later. */
  beginSnapshot(id: MemberId, index: LogIndex): void {
    const before = this.#recovering.get(id);
    if (before !== undefined && (this.#node.raft().progress.get(id)?.match ?? 0) >= before) {
      this.#logger.warn(
        { member: idToHex(id) },
        "a member needs another snapshot: it is slower than the writes, or this disk has no room " +
          "for the log that it needs",
      );
    }
    this.#recovering.set(id, index);
    this.#keep();
  }

  #readAfter(index: LogIndex): Promise<LogSlice | undefined> | undefined {
    return this.#archive?.readAfter(index, (this.#node.raft().firstIndex - 1) as LogIndex);
  }

  #keep(): void {
    let least: LogIndex | undefined;
    for (const [id, { match, next }] of this.#node.raft().progress) {
      // One that has not answered this leader is taken to stand where it is asked.
      const index = Math.max(match || next - 1, this.#recovering.get(id) ?? 0) as LogIndex;
      if ((least === undefined || index < least) && this.#mayCatchUp(id, index)) {
        least = index;
      }
    }
    this.#archive?.keepAfter(least);
  }

  /** Whether the entries after `index` are there, and better for the member than a snapshot. */
  #mayCatchUp(id: MemberId, index: LogIndex): boolean {
    const stateBytes = this.#node.stateBytes();
    const bytesMax = this.#recovering.has(id)
      ? stateBytes + recoveryBytesMin
      : stateBytes / replayCost;
    return (this.#archive?.bytesAfter(index) ?? Number.POSITIVE_INFINITY) <= bytesMax;
  }
}
