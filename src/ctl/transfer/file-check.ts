// Refuses a file that is meant for another command.

import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";
import { adviceForFile, type FileKind, fileHeadBytes } from "../../base/index.ts";
import { CommandError, exitCodes } from "../command-line/failure.ts";

/** `path` must not be a pipe. Rejects with CommandError. */
export async function checkFileKind(
  path: string,
  expected: FileKind,
  name: string = path,
): Promise<void> {
  const head = await buffer(createReadStream(path, { start: 0, end: fileHeadBytes - 1 }));
  const advice = adviceForFile(head, expected);
  if (advice !== undefined) {
    throw new CommandError(exitCodes.invalidInput, `${name}: ${advice}`);
  }
}
