// Assertions, which stay enabled in production. A failed assertion is a programming error and ends
// the process. Input from clients and peers is validated, never asserted.

export class AssertionError extends Error {
  override name = "AssertionError";
}

/**
 * Throws AssertionError when `condition` is false. A lazy message allocates a closure on each call,
 * so on a hot path test the condition first and assert false.
 */
export function assert(
  condition: boolean,
  message: string | (() => string) = "assertion failed",
): asserts condition {
  if (!condition) {
    throw new AssertionError(typeof message === "string" ? message : message());
  }
}

/** The value, asserted present. */
export function must<T>(value: T | undefined | null, message = "value must be present"): T {
  if (value === undefined || value === null) {
    throw new AssertionError(message);
  }
  return value;
}

/** Marks a branch that the type system proves impossible. */
export function unreachable(value: never): never {
  throw new AssertionError(`unreachable: ${JSON.stringify(value)}`);
}
