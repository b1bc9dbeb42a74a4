// Automatic compaction by the leader (--auto-compaction-mode, --auto-compaction-retention), as in
// etcd.
//
// - periodic: keeps the history of the last `retentionMs`. The interval is the retention, or an
//   hour if that is shorter. The current revision is recorded ten times per interval. Once per
//   interval the store is compacted to the newest record that is at least as old as the retention.
// - revision: keeps the last `retentionRevisions` revisions and checks every five minutes.

import { system } from "../../base/index.ts";
import type { Clock, Logger, Timer } from "../../base/index.ts";
import { CompactionRequest } from "../../wire/index.ts";
import type { NodeHandle } from "../handle.ts";

export type AutoCompactionPolicy =
  | { readonly kind: "periodic"; readonly retentionMs: number }
  | { readonly kind: "revision"; readonly retentionRevisions: number };

const hourMs = 3_600_000;
const revisionCheckMs = 300_000;
const samplesPerInterval = 10;

interface Sample {
  readonly atMs: number;
  readonly revision: number;
}

type CompactedNode = Pick<NodeHandle, "status" | "propose">;

export class AutoCompaction {
  readonly #policy: AutoCompactionPolicy;
  readonly #handle: CompactedNode;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #timer: Timer | undefined;
  #samples: Sample[] = [];
  #compactedAtMs = Number.NEGATIVE_INFINITY;

  constructor(policy: AutoCompactionPolicy, handle: CompactedNode, clock: Clock, logger: Logger) {
    this.#policy = policy;
    this.#handle = handle;
    this.#clock = clock;
    this.#logger = logger;
  }

  start(): void {
    const policy = this.#policy;
    const everyMs =
      policy.kind === "revision" ? revisionCheckMs : intervalMs(policy) / samplesPerInterval;
    this.#timer = this.#clock.after(everyMs, () => {
      this.start();
      this.#check();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    const { revision, isLeader } = this.#handle.status();
    if (this.#policy.kind === "revision") {
      this.#compact(isLeader, revision - this.#policy.retentionRevisions);
      return;
    }
    const nowMs = this.#clock.monotonicMs();
    this.#samples.push({ atMs: nowMs, revision });
    const retainedFromMs = nowMs - this.#policy.retentionMs;
    const old = this.#samples.filter((sample) => sample.atMs <= retainedFromMs);
    const newest = old.at(-1);
    if (newest !== undefined && nowMs - this.#compactedAtMs >= intervalMs(this.#policy)) {
      this.#compactedAtMs = nowMs;
      this.#samples = this.#samples.slice(old.length);
      this.#compact(isLeader, newest.revision);
    }
  }

  #compact(isLeader: boolean, revision: number): void {
    if (!isLeader || revision <= this.#handle.status().compactedRevision || revision <= 1) {
      return;
    }
    const request = CompactionRequest.encode({ revision, physical: false });
    this.#handle.propose("compaction", request, system).then(
      () => this.#logger.info({ revision }, "compacted automatically"),
      (error: unknown) =>
        this.#logger.warn({ err: error, revision }, "automatic compaction failed"),
    );
  }
}

function intervalMs(policy: { readonly retentionMs: number }): number {
  return Math.min(policy.retentionMs, hourMs);
}
