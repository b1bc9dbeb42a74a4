// Counts the work of loading the scripts of one transaction: compiling them, executing their
// libraries, and copying the resulting state for each call.
//
// Members must count alike, whatever their engines have cached. So this counts for an engine whose
// cache is empty when the transaction begins.

/** What an engine keeps at least, of the states that it has used last. */
export const cachedStatesBytesMax: number = 32 * 1024 * 1024;
/** Ordinary scripts stay below these two, so they do not make a pipeline yield sooner. */
const freeWork = 2_000_000;
const freeCopyBytes = 512 * 1024;
const copiedBytesPerWorkUnit = 64;

/** A state of Lua with a script or library in it. */
export interface LoadedState {
  readonly key: string;
  /** To make it. */
  readonly steps: number;
  readonly sizeBytes: number;
}

export class ScriptLoads {
  readonly #cachedKeys = new Set<string>();
  #cachedBytes = 0;
  #steps = 0;

  get steps(): number {
    return Math.max(0, this.#steps - freeWork);
  }

  addUse({ key, steps, sizeBytes }: LoadedState): void {
    this.#steps += Math.floor(Math.max(0, sizeBytes - freeCopyBytes) / copiedBytesPerWorkUnit);
    if (this.#cachedKeys.has(key)) {
      return;
    }
    this.#steps += steps;
    this.#cachedKeys.add(key);
    this.#cachedBytes += sizeBytes;
    if (this.#cachedBytes > cachedStatesBytesMax) {
      this.#cachedKeys.clear();
      this.#cachedBytes = 0;
    }
  }

  /** What does not compile or load is never cached. */
  addFailure(steps: number): void {
    this.#steps += steps;
  }
}
