// Compacts old revisions when the store nears its quota, so that writes continue
// (--quota-compaction-retention).
//
// - The leader compacts, by the usual command. Below the high watermark it removes only half of the
//   history that may go, and looks again after a pause. So as much history stays as fits. Above it,
//   everything goes that may.
// - What was current less than the retention ago stays readable, and watches can begin there. The
//   kube-apiserver relies on as much: it compacts by itself what is older than five minutes, and
//   its paginated lists and watches begin again when they are older.
// - Each member notes how far the store had come when, so that a new leader knows it too. After a
//   restart nothing is compacted until the retention has passed once.
// - What is left when that is not enough is data, or too recent. Then the quota stops the writes,
//   and they continue when compaction has freed space.

import { isUnavailable } from "../../base/index.ts";
import type { Logger } from "../../base/index.ts";
import { CompactionRequest } from "../../wire/index.ts";
import type { CommandKind, CommandResult } from "../handle.ts";

/** Shares of the quota. Both are at or below the first one that is warned of. */
const lowWatermark = 0.75;
const highWatermark = 0.8;
/** Compaction has freed space on the way to the high watermark after this, milliseconds. */
const stepPauseMs = 2_000;
const samplesPerRetention = 10;

export interface QuotaCompactionNode {
  isLeader(): boolean;
  /** What the quota is for. */
  sizeInUseBytes(): number;
  /** The newest revision, and the one up to which history is gone. */
  history(): { readonly revision: number; readonly compactedRevision: number };
  propose(kind: CommandKind, encoded: Uint8Array): Promise<CommandResult>;
}

interface Sample {
  readonly atMs: number;
  readonly revision: number;
}

export class QuotaCompaction {
  readonly #node: QuotaCompactionNode;
  readonly #quotaBytes: number;
  readonly #retentionMs: number;
  readonly #logger: Logger;
  /** The first one is the newest that is older than the retention, once there is one. */
  #notes: Sample[] = [];
  #notBeforeMs = 0;
  #isProposed = false;

  constructor(node: QuotaCompactionNode, quotaBytes: number, retentionMs: number, logger: Logger) {
    this.#node = node;
    this.#quotaBytes = quotaBytes;
    this.#retentionMs = retentionMs;
    this.#logger = logger;
  }

  /** Called several times a second. */
  tick(nowMs: number): void {
    const { revision, compactedRevision } = this.#node.history();
    const removable = this.#removableRevision(nowMs, revision);
    const share = this.#node.sizeInUseBytes() / this.#quotaBytes;
    if (share < lowWatermark || removable <= Math.max(compactedRevision, 1) || this.#isProposed) {
      return;
    }
    if (!this.#node.isLeader()) {
      return;
    }
    if (share >= highWatermark) {
      this.#compact(removable);
    } else if (nowMs >= this.#notBeforeMs) {
      this.#notBeforeMs = nowMs + stepPauseMs;
      this.#compact(removable - Math.floor((removable - Math.max(compactedRevision, 0)) / 2));
    }
  }

  /** The newest revision up to which history is older than the retention; 0 for none. */
  #removableRevision(nowMs: number, revision: number): number {
    const notes = this.#notes;
    const newest = notes.at(-1);
    if (newest === undefined || nowMs - newest.atMs >= this.#retentionMs / samplesPerRetention) {
      notes.push({ atMs: nowMs, revision });
    }
    const oldEnough = notes.filter(({ atMs }) => nowMs - atMs >= this.#retentionMs).length;
    notes.splice(0, oldEnough - 1);
    return oldEnough > 0 ? (notes[0]?.revision ?? 0) : 0;
  }

  #compact(revision: number): void {
    this.#isProposed = true;
    const request = CompactionRequest.encode({ revision, physical: false });
    this.#node.propose("compaction", request).then(
      (result) => {
        this.#isProposed = false;
        // An error is that somebody else has compacted meanwhile.
        if (result.kind !== "error") {
          const fields = {
            revision,
            sizeInUse: this.#node.sizeInUseBytes(),
            quota: this.#quotaBytes,
          };
          this.#logger.info(fields, "compacted old revisions, since the store nears its quota");
        }
      },
      (error: unknown) => {
        this.#isProposed = false;
        if (!isUnavailable(error)) {
          this.#logger.warn({ err: error, revision }, "could not compact old revisions");
        }
      },
    );
  }
}
