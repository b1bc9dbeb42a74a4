// Finds the `caller` of a log line, as etcd's logs have it: the file and line of the source that
// wrote it. The commands are bundled, so a stack trace names a line of a bundle. The build writes a
// table of all log calls (scripts/bundle.ts); it is read with the first line.

import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** By the place in a bundle, as "file.js:line:column". */
let sources: Readonly<Record<string, string>> | undefined;

/**
 * File and line of the code that has called `method`, a method of the logger, such as
 * "logger.ts:12". Undefined if that code was not bundled, as in tests.
 */
export function callerOf(method: (...args: never[]) => void): string | undefined {
  const framesMax = Error.stackTraceLimit;
  const trace: { readonly stack?: string } = {};
  Error.stackTraceLimit = 1;
  Error.captureStackTrace(trace, method);
  Error.stackTraceLimit = framesMax;
  const [place = ""] = /[^/\\]+:\d+:\d+(?=\)?$)/.exec(trace.stack ?? "") ?? [];
  sources ??= readSources();
  return sources[place];
}

/** The table is beside the script that was started, dist/cli/quorate.cjs. */
function readSources(): Readonly<Record<string, string>> {
  try {
    const path = join(dirname(process.argv[1] ?? ""), "callers.json");
    return JSON.parse(readFileSync(path, "utf8")) as Readonly<Record<string, string>>;
  } catch {
    // A log line without its caller is better than none.
    return {};
  }
}
