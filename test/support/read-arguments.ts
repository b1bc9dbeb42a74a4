// Parses a script's arguments: a mistake prints one line and exits with code 2, without a stack.

/** What `read` makes of the command line. What it throws ends the process. */
export function readArguments<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(2);
  }
}
