// Meters the CPU work of commands, like gas, so that one which would block the member or fill its
// memory can be ended. Counting records is not enough: one record may have megabytes or a hundred
// elements, and a script may use it again and again.
//
// The unit is a step, some 10 nanoseconds. All members must count the same for a command of the
// log, so nothing is counted that depends on a member's caches.

import { storedKeyBytesMax } from "../../base/index.ts";

/** To find an element or a key, and to hand it out. */
const stepsPerElement = 20;
const stepsPerComparison = 18;
/** Bytes that are compared, hashed or copied in a step. */
export const readBytesPerStep = 8;
/** Bytes that stay in memory until the command has ended count for more. */
const keptBytesPerStep = 4;

/** About a millisecond. */
const stepsPerReport = 100_000;

/** Thrown when a command exceeds its work limit. It is a result, not a fault. */
export class TooMuchWork extends Error {
  override name = "TooMuchWork";
}

export interface WorkLimits {
  readonly steps: number;
  /** The part of them that bytes may take. */
  readonly byteSteps: number;
  /** Elements that stay in memory, at about a hundred bytes each. */
  readonly heldElements: number;
}

export const noWorkLimits: WorkLimits = {
  steps: Number.POSITIVE_INFINITY,
  byteSteps: Number.POSITIVE_INFINITY,
  heldElements: Number.POSITIVE_INFINITY,
};

export class Work {
  /** Of all commands so far. */
  steps = 0;
  /** The one at which Redis commands are executed; 0 for all other work. */
  featureLevel = 0;
  #stepsMax = Number.POSITIVE_INFINITY;
  #byteSteps = 0;
  #byteStepsMax = Number.POSITIVE_INFINITY;
  #heldElements = 0;
  #heldElementsMax = Number.POSITIVE_INFINITY;
  readonly #onWork: (() => void) | undefined;
  #unreportedSteps = 0;

  /** `onWork` is as that of a `DataWriter`. */
  constructor(onWork?: () => void) {
    this.#onWork = onWork;
  }

  /**
   * Memcached's commands and background removal use the same structures, with fewer bounds. Redis
   * reads at level 0 count as those, but the store is empty then.
   */
  get isOfRedis(): boolean {
    return this.featureLevel > 0;
  }

  get isBounded(): boolean {
    return this.#stepsMax < Number.POSITIVE_INFINITY;
  }

  /** `read` throws for more. */
  get readableBytes(): number {
    const steps = Math.min(this.#stepsMax - this.steps, this.#byteStepsMax - this.#byteSteps);
    return (steps + 1) * readBytesPerStep;
  }

  /** `hold` throws for more. */
  get holdableElements(): number {
    return this.#heldElementsMax - this.#heldElements;
  }

  /** `compare` throws for so many. */
  get comparableElements(): number {
    return Math.ceil((this.#stepsMax - this.steps + 1) / stepsPerComparison);
  }

  /** Limits what follows. */
  allow({ steps, byteSteps, heldElements }: WorkLimits): void {
    this.#stepsMax = this.steps + steps;
    this.#byteStepsMax = this.#byteSteps + byteSteps;
    this.#heldElementsMax = this.#heldElements + heldElements;
  }

  /** Whether all commands so far have stayed below the limits together. */
  isBelow({ steps, byteSteps, heldElements }: WorkLimits): boolean {
    return this.steps < steps && this.#byteSteps < byteSteps && this.#heldElements < heldElements;
  }

  /** Throws TooMuchWork, as do the methods below. */
  spend(steps: number): void {
    this.steps += steps;
    if (this.steps > this.#stepsMax) {
      throw new TooMuchWork("a command takes too many steps");
    }
    this.report(steps);
  }

  #spendOn(elementSteps: number, byteSteps: number): void {
    this.#byteSteps += byteSteps;
    if (this.#byteSteps > this.#byteStepsMax) {
      throw new TooMuchWork("a command uses too many bytes");
    }
    this.spend(elementSteps + byteSteps);
  }

  /** So many elements stay in memory until the command has ended. */
  hold(elements: number): void {
    this.#heldElements += elements;
    if (this.#heldElements > this.#heldElementsMax) {
      throw new TooMuchWork("a command holds too many elements");
    }
  }

  /** Also for steps that have a bound of their own. */
  report(steps: number): void {
    this.#unreportedSteps += steps;
    if (this.#unreportedSteps >= stepsPerReport) {
      this.#unreportedSteps = 0;
      this.#onWork?.();
    }
  }

  /** So many elements are looked at, which have so many bytes together. */
  read(elements: number, bytes: number): void {
    this.#spendOn(elements * stepsPerElement, Math.floor(bytes / readBytesPerStep));
  }

  /** The same for elements that are only compared, where they lie. */
  compare(elements: number, bytes: number): void {
    this.#spendOn(elements * stepsPerComparison, Math.floor(bytes / readBytesPerStep));
  }

  /** As `read`, for what is made of far fewer bytes: of a dump, or of an entry of a stream. */
  unpack(elements: number, bytes: number): void {
    this.hold(elements);
    this.read(elements, bytes);
  }

  /** A key or name that is copied on the way. */
  readKey(key: Uint8Array | undefined): void {
    if (key !== undefined) {
      this.read(0, key.length);
    }
  }

  /** For a key or an element that may get a record. */
  checkKey(key: Uint8Array): void {
    if (key.length > storedKeyBytesMax && this.isBounded) {
      throw new TooMuchWork("a key is too long");
    }
  }

  /** As `read`, for what is written or becomes part of a reply. */
  keep(elements: number, bytes: number): void {
    this.hold(elements);
    this.#spendOn(elements * stepsPerElement, Math.floor(bytes / keptBytesPerStep));
  }
}
