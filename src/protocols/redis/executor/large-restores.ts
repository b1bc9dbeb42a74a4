// RESTORE, where it is too much work for one entry of the log (docs/decisions/large-commands.md).
// The member unpacks the dump into a draft part by part, and has that replace the key.

import { utf8 } from "../../../base/index.ts";
import { TooMuchWork } from "../../../state/keyspace/index.ts";
import { badDump, wrongChecksum } from "../commands/keys/dump.ts";
import { tooLarge } from "../commands/limits.ts";
import { restoreDraftCommand, restorePartCommand } from "../commands/keys/restore-parts.ts";
import { RdbFormatError } from "../rdb/rdb-reader.ts";
import { partsOfDump } from "../rdb/dump-parts.ts";
import { contentOfDump, versionOfDump } from "../rdb/value.ts";
import { ErrorReply, type Reply } from "../resp/reply.ts";
import type { Run } from "./step-size.ts";

/** `args` are those of RESTORE. After an error the draft is left for the caller to drop. */
export async function restoreInParts(
  run: Run,
  args: readonly Uint8Array[],
  draftName: string,
  partBytesMax: number,
): Promise<Reply> {
  const [key, time, dump, ...options] = args as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
    ...Uint8Array[],
  ];
  const content = contentOfDump(dump);
  if (content === undefined) {
    return wrongChecksum;
  }
  const name = utf8(draftName);
  let deadlineMs = 0;
  try {
    for (const part of partsOfDump(content, versionOfDump(dump), partBytesMax)) {
      const reply = await run(restorePartCommand.name, [key, name, deadlineMs, ...part]);
      if (reply instanceof ErrorReply) {
        return reply;
      }
      deadlineMs = reply as number;
    }
  } catch (error) {
    if (error instanceof RdbFormatError || error instanceof TooMuchWork) {
      return error instanceof RdbFormatError ? badDump : tooLarge;
    }
    throw error;
  }
  return deadlineMs === 0
    ? badDump
    : run(restoreDraftCommand.name, [key, time, name, deadlineMs, ...options]);
}
