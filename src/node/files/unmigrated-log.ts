// Refuses a start on a log tail that only release 0.2 can apply (state/apply/release-0-2).

import { type Entry, release02Level } from "../../base/index.ts";
import { checkLogTail } from "../../state/apply/index.ts";
import { inspectDirectory, readPointer } from "../../storage/index.ts";
import { type OpenedState, openState, type StateOptions } from "../apply/replicated-state.ts";

/** Release 0.2 gave it to the directories between level 0 and its own. */
const intermediateFormat = 2;

/** Throws UnmigratedLogError. */
export function refuseUnmigratedLog({ state, applied }: OpenedState, log: readonly Entry[]): void {
  if (state.features.value < release02Level) {
    checkLogTail(
      log.filter(({ index }) => index > applied.index),
      state.features.value,
    );
  }
}

/** The same before the directory is opened, which would write to it. */
export async function refuseUnmigratedDirectory(
  path: string,
  options: StateOptions,
): Promise<void> {
  if ((await readPointer(path))?.format !== intermediateFormat) {
    return;
  }
  // Damage is for the start itself to report.
  const directory = await inspectDirectory(path, () => undefined);
  try {
    if (directory.state !== undefined && directory.log !== undefined) {
      refuseUnmigratedLog(await openState(directory.state.engine, options), directory.log.entries);
    }
  } finally {
    await directory.close();
  }
}
