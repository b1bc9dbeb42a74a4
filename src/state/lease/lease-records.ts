// Encodes leases for the engine: one record each ("l" and the id), so a change writes one small
// record.

import { CorruptionError, idToHex, readU32, toLeaseId, writeU32 } from "../../base/index.ts";
import type { LeaseId } from "../../base/index.ts";
import { LeaseRecord } from "../../wire/index.ts";
import type { Lease } from "./lease-table.ts";

const prefix = 0x6c;

/** Every lease record. */
export const leaseRange = {
  from: Uint8Array.of(prefix),
  to: Uint8Array.of(prefix + 1),
} as const;

/**
 * Writes a lease's record. It is encoded only when the engine asks, so the bytes of thousands of
 * leases are never alive together. And it is a class: V8 would learn to allocate a literal in the
 * old generation, where it stays until the next full collection.
 */
export class LeasePut implements Lease {
  readonly kind = "put";
  readonly id: LeaseId;
  readonly grantedTtlSeconds: number;
  readonly remainingTtlSeconds: number;

  constructor({ id, grantedTtlSeconds, remainingTtlSeconds }: Lease) {
    this.id = id;
    this.grantedTtlSeconds = grantedTtlSeconds;
    this.remainingTtlSeconds = remainingTtlSeconds;
  }

  get key(): Uint8Array {
    return leaseKey(this.id);
  }

  get value(): Uint8Array {
    return LeaseRecord.encode(this);
  }
}

/** Deletes a lease's record, in the same manner. */
export class LeaseDeletion {
  readonly kind = "delete";
  readonly id: LeaseId;

  constructor(id: LeaseId) {
    this.id = id;
  }

  get key(): Uint8Array {
    return leaseKey(this.id);
  }
}

function leaseKey(id: LeaseId): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = prefix;
  writeU32(key, 1, Number(id >> 32n));
  writeU32(key, 5, Number(id & 0xffff_ffffn));
  return key;
}

/** Throws CorruptionError when the value does not belong to the key. */
export function decodeLease(key: Uint8Array, value: Uint8Array): Lease {
  const id = toLeaseId((BigInt(readU32(key, 1)) << 32n) | BigInt(readU32(key, 5)));
  let record: LeaseRecord;
  try {
    record = LeaseRecord.decode(value);
  } catch (error) {
    throw new CorruptionError(`lease ${idToHex(id)}: the record does not parse`, { cause: error });
  }
  if (record.id !== id || record.grantedTtlSeconds <= 0) {
    throw new CorruptionError(`lease ${idToHex(id)}: the record is not of this lease`);
  }
  return {
    id,
    grantedTtlSeconds: record.grantedTtlSeconds,
    remainingTtlSeconds: record.remainingTtlSeconds,
  };
}
