// Parses the input of a redo and of its plan: the headers of the page groups, and the end of
// history.

import { CorruptionError, noLease } from "../../../base/index.ts";
import type { LeaseId } from "../../../base/index.ts";
import type { Row } from "../../../storage/engine/engine.ts";
import { decodeGroupHeader } from "../tree/directory.ts";
import type { Group } from "../tree/directory.ts";
import { HistoryBlock } from "../history/history-block.ts";
import { describeRecord, parseRecordKey } from "./record-keys.ts";
import { attachmentKey } from "../tree/attachments.ts";

export function parseGroup([key, value]: Row): Group {
  const name = parseRecordKey(key);
  if (name.kind !== "group") {
    throw new CorruptionError(`${describeRecord(key)} is no page group`);
  }
  return decodeGroupHeader(name.tree, name.group, value);
}

export function parseBlock([key, value]: Row): HistoryBlock {
  const name = parseRecordKey(key);
  const described = describeRecord(key);
  const block = HistoryBlock.parse(value, described);
  if (
    name.kind !== "block" ||
    name.revision !== block.firstRevision ||
    name.sub !== block.firstSub
  ) {
    throw new CorruptionError(`${described} holds other events`);
  }
  return block;
}

/** The attachment that `lease` has and `other` has not, if any. */
export function attachment(
  lease: LeaseId,
  other: LeaseId,
  key: Uint8Array,
): Uint8Array | undefined {
  return lease === noLease || lease === other ? undefined : attachmentKey(lease, key);
}
