// Refuses a start on a log tail that only release 0.2 can apply (state/apply/release-0-2).

import { type Entry, release02Level } from "../../base/index.ts";
import { checkLogTail } from "../../state/apply/index.ts";
import { currentFormat, inspectDirectory, readPointer } from "../../storage/index.ts";
import { type OpenedState, openState, type StateOptions } from "../apply/replicated-state.ts";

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
  // Release 0.2 wrote earlier formats below its own level. So this happens at most once.
  const { format = currentFormat } = (await readPointer(path)) ?? {};
  if (format === currentFormat) {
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
