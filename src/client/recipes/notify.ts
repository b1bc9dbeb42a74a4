// Calls listeners.

/** An exception in a listener must not end what it listens to, so it becomes a warning. */
export function notifyAll<Arguments extends readonly unknown[]>(
  listeners: Iterable<(...values: Arguments) => void>,
  ...values: Arguments
): void {
  for (const listener of [...listeners]) {
    try {
      listener(...values);
    } catch (error) {
      process.emitWarning(error instanceof Error ? error : String(error));
    }
  }
}
