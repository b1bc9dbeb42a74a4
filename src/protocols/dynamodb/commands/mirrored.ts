// Keeps clients from writing to tables while make-mirror does, which would overwrite what they were
// promised (docs/decisions/replicas.md).

import {
  type DataReader,
  hasDatabase,
  readReplica,
  tablesBit,
} from "../../../state/keyspace/index.ts";
import { TableError } from "../../../state/tables/index.ts";

export interface MirrorMark {
  readonly isOfMirror?: true;
}

export function areMirrored(reader: DataReader): boolean {
  const replica = readReplica(reader);
  return replica !== undefined && replica.owner !== "" && hasDatabase(replica, tablesBit);
}

/** Nor may a mirror write once clients do. */
export function refusalOf({ isOfMirror }: MirrorMark, isMirrored: boolean): TableError | undefined {
  if (isMirrored === (isOfMirror === true)) {
    return undefined;
  }
  const text = isMirrored
    ? "The tables are read-only while they mirror another cluster. Stop quoratectl make-mirror, or send REPLICAOF NO ONE"
    : "the replica was ended by REPLICAOF NO ONE";
  return new TableError("ValidationException", text);
}
