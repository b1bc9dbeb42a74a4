// Detects a steady stream of writes, to which compaction yields.
//
// Under steady writes a member looks idle whenever its clients wait for the disk or for other
// members. But each write would then wait behind a step several times on its way. So steady writes
// of etcd's keys count as being busy, up to half of the quota. Those of other keys do not: their
// compaction follows them all the time, so there is no quieter time to leave it to.

const windowMs = 100;
const steadyRevisionsPerSecondMin = 200;
/** Of the quota: with more in use, space matters more than latency. */
const yieldingShareMax = 1 / 2;

interface WrittenStore {
  readonly revision: number;
  readonly sizeInUseBytes: number;
}

export class SteadyWrites {
  readonly #yieldingBytesMax: number;
  #sinceMs = Number.NEGATIVE_INFINITY;
  #revision = 0;
  #areSteady = false;

  constructor(quotaBytes: number) {
    this.#yieldingBytesMax =
      quotaBytes > 0 ? quotaBytes * yieldingShareMax : Number.POSITIVE_INFINITY;
  }

  /** Whether they have priority over compaction, judged by the last whole window. */
  havePriority({ revision, sizeInUseBytes }: WrittenStore, nowMs: number): boolean {
    const elapsedMs = nowMs - this.#sinceMs;
    if (elapsedMs >= windowMs) {
      const perSecond = ((revision - this.#revision) * 1000) / elapsedMs;
      this.#areSteady = perSecond >= steadyRevisionsPerSecondMin;
      this.#sinceMs = nowMs;
      this.#revision = revision;
    }
    return this.#areSteady && sizeInUseBytes <= this.#yieldingBytesMax;
  }
}
