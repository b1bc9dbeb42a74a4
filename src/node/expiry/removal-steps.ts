// Decides how many removal commands the leader has in flight. With only one, each commit would
// remove a fixed amount, whatever clients add in it.

/** Other entries wait for this many at most. */
const stepsMax = 8;
/** The records that one command usually removes at least. */
const stepRecords = 200;

export class RemovalSteps {
  /** The timestamp of each command in flight. */
  #inFlightMs: number[] = [];

  /** How many to append now, with that debt (removal-debt.ts). */
  countFor(debtRecords: number): number {
    const wanted = Math.min(stepsMax, 1 + Math.floor(debtRecords / stepRecords));
    return Math.max(0, wanted - this.#inFlightMs.length);
  }

  appended(clockMs: number): void {
    this.#inFlightMs.push(clockMs);
  }

  /** Steps that were refused have no result. They are over once a later clock is applied. */
  applied(clockMs: number): void {
    this.#inFlightMs = this.#inFlightMs.filter((atMs) => atMs >= clockMs);
    if (this.#inFlightMs[0] === clockMs) {
      this.#inFlightMs.shift();
    }
  }
}
