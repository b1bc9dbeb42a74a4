// Decides how many removal commands the leader has in flight. With only one, each commit would
// remove a fixed amount, whatever clients add in it.

/** Other entries wait for so many at most. */
const stepsMax = 8;
/** What a step removes, as a rule at least. */
const stepRecords = 200;

export class RemovalSteps {
  /** The clock in each that is not applied yet. */
  #underWayMs: number[] = [];

  /** How many to append now, with that debt (removal-debt.ts). */
  countFor(debtRecords: number): number {
    const wanted = Math.min(stepsMax, 1 + Math.floor(debtRecords / stepRecords));
    return Math.max(0, wanted - this.#underWayMs.length);
  }

  appended(clockMs: number): void {
    this.#underWayMs.push(clockMs);
  }

  /** Steps that were refused have no result. They are over once a later clock is applied. */
  applied(clockMs: number): void {
    this.#underWayMs = this.#underWayMs.filter((atMs) => atMs >= clockMs);
    if (this.#underWayMs[0] === clockMs) {
      this.#underWayMs.shift();
    }
  }
}
