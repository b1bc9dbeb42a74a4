// The record of databases that quoratectl keeps as a replica of another server
// (docs/decisions/replicas.md).

import { fromUtf8Exactly, utf8 } from "../../base/index.ts";
import type { DataReader, DataWriter } from "./data-store.ts";
import { replicaKey } from "./records.ts";

export interface Replica {
  /** The process that writes it. Empty once that has ended: then any write ends the replica. */
  readonly owner: string;
  /** A bit for each database, and `tablesBit`. */
  readonly databases: number;
  /** Of the owner's last transaction. */
  readonly sequence: number;
  /** Where the owner is in its source. Only it can read this. */
  readonly position: string;
  /** The time of the source there, by the clock of the state; 0 if expiry need not wait for it. */
  readonly heldMs: number;
}

/** All tables belong to the replica too. */
export const tablesBit = 24;

/** @limit redis: Time that `import --follow` may be behind its source. It copies anew. */
export const replicaLagMsMax = 86_400_000;

export function readReplica(reader: DataReader): Replica | undefined {
  const record = reader.value(replicaKey);
  return record && (JSON.parse(fromUtf8Exactly(record)) as Replica);
}

export function writeReplica(writer: DataWriter, replica: Replica | undefined): void {
  if (replica === undefined) {
    writer.delete(replicaKey);
  } else {
    writer.put(replicaKey, utf8(JSON.stringify(replica)));
  }
}

export function hasDatabase({ databases }: Pick<Replica, "databases">, index: number): boolean {
  return (databases & (1 << index)) !== 0;
}

/** Keys may have been removed that the source had renewed. */
export function isOutdated({ heldMs }: Replica, clockMs: number): boolean {
  return heldMs > 0 && heldMs < clockMs - replicaLagMsMax;
}

/** Keys that have expired since are hidden, but stay: their source may have renewed them. */
export function removalClockMs(reader: DataReader, clockMs: number): number {
  const replica = readReplica(reader);
  const isHeld = replica !== undefined && replica.heldMs > 0 && !isOutdated(replica, clockMs);
  return isHeld ? Math.min(clockMs, replica.heldMs) : clockMs;
}
