// Lets large requests take turns, so that many at once neither fill the memory nor are refused.
//
// One is admitted before most of it is read, and counts until it is answered. The others wait in
// the buffers of the system, which slows their clients down.

import { type Clock, type Timer, WaitingSet, type WaitMeter } from "../../../base/index.ts";

/** Of all that are admitted. On its way to the store a request is copied some times. */
const admittedBytesMax = 32 * 1024 * 1024;
/** A client that sends slowly, or stops half-way, holds up others no longer. */
const countedMsMax = 5_000;

export class Admission {
  isGranted = false;
  readonly sizeBytes: number;
  readonly onGranted: () => void;
  timer: Timer | undefined;

  constructor(sizeBytes: number, onGranted: () => void) {
    this.sizeBytes = sizeBytes;
    this.onGranted = onGranted;
  }
}

export class LargeRequests {
  readonly #clock: Pick<Clock, "after" | "soon">;
  readonly #waiting: WaitingSet<Admission>;
  #admittedBytes = 0;

  constructor(clock: Pick<Clock, "after" | "soon">, meter?: WaitMeter) {
    this.#waiting = new WaitingSet(meter);
    this.#clock = clock;
  }

  get hasWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** `onGranted` is called unless it is granted at once. `release` must follow in any case. */
  ask(sizeBytes: number, onGranted: () => void): Admission {
    const admission = new Admission(sizeBytes, onGranted);
    if (!this.hasWaiting && this.#hasRoomFor(admission)) {
      this.#grant(admission);
    } else {
      this.#waiting.add(admission);
    }
    return admission;
  }

  release(admission: Admission): void {
    this.#waiting.delete(admission);
    if (admission.timer !== undefined) {
      admission.timer.cancel();
      admission.timer = undefined;
      this.#admittedBytes -= admission.sizeBytes;
    }
    for (const next of this.#waiting) {
      if (!this.#hasRoomFor(next)) {
        return;
      }
      this.#waiting.delete(next);
      this.#grant(next);
      this.#clock.soon(next.onGranted);
    }
  }

  #hasRoomFor({ sizeBytes }: Admission): boolean {
    return this.#admittedBytes === 0 || this.#admittedBytes + sizeBytes <= admittedBytesMax;
  }

  #grant(admission: Admission): void {
    admission.isGranted = true;
    admission.timer = this.#clock.after(countedMsMax, () => this.release(admission));
    this.#admittedBytes += admission.sizeBytes;
  }
}
