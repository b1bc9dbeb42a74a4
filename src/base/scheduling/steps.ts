// Long work as a generator, which yields between chunks so that its caller can run other tasks.
//
// Use it only for work that may take long. Creating nested generators costs several microseconds,
// as much as a whole put. On a hot path, do not create the generator function anew for each call
// either: what it captures then lives until the next full collection.

/** Yields after each chunk of work, and returns the result. */
export type Steps<T> = Generator<undefined, T, undefined>;

/** Runs the work to its end without pausing. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) {
      return step.value;
    }
  }
}
