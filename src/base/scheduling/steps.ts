// Work that is done in steps: it yields from time to time, so its caller can let others run.
//
// Use it only for work that may take long. Creating nested generators costs several microseconds,
// as much as a whole put. On a hot path, do not create the generator function anew for each call
// either: what it captures then lives until the next full collection.

/** Pauses by `yield`, and has its result in the end. */
export type Steps<T> = Generator<undefined, T, undefined>;

/** Runs all steps at once. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) {
      return step.value;
    }
  }
}
