// Encodes the small calls between members. A request about a lease is its id (8 bytes, big endian)
// and a flag. An answer is fixed numbers and, for time-to-live, keys. Malformed bytes throw
// DecodeError.

import { DecodeError, toLeaseId } from "../../base/index.ts";
import type { LeaseId, LogIndex } from "../../base/index.ts";
import type { LeaseTimeToLive } from "../handle.ts";
import { MessageWriter } from "./message-fields.ts";

export const forwardedCall = {
  leaseKeepAlive: 1,
  leaseTimeToLive: 2,
  memberChange: 3,
  hashKv: 4,
  keysRead: 5,
  hashData: 6,
  protocolNotification: 7,
  protocolRequest: 8,
  appliedIndex: 9,
  time: 10,
  auditEvents: 11,
} as const;

export interface ApplyProgress {
  readonly applied: LogIndex;
  /** Its longest recent checkpoint or read. */
  readonly slowestMs: number;
}

/** The body of `appliedIndex`. Without it, release 0.2 leaves `slowestMs` out. */
export const withSlowest: Uint8Array = Uint8Array.of(1);

export function encodeProgress({ applied, slowestMs }: ApplyProgress): Uint8Array {
  const bytes = new Uint8Array(12);
  const view = new DataView(bytes.buffer);
  view.setBigUint64(0, BigInt(applied));
  view.setUint32(8, Math.min(slowestMs, 0xffff_ffff));
  return bytes;
}

export function decodeProgress(bytes: Uint8Array): ApplyProgress {
  const { length } = bytes;
  const view = new DataView(bytes.buffer, bytes.byteOffset, length);
  if (length !== 12 || view.getBigUint64(0) > Number.MAX_SAFE_INTEGER) {
    throw new DecodeError("a member's progress has 12 bytes, and an index below 2^53");
  }
  return { applied: Number(view.getBigUint64(0)) as LogIndex, slowestMs: view.getUint32(8) };
}

export function encodeLeaseCall(id: LeaseId, wantKeys: boolean): Uint8Array {
  const sink = new MessageWriter(9);
  sink.id(id);
  sink.boolean(wantKeys);
  return sink.finish();
}

export function decodeLeaseCall(bytes: Uint8Array): { id: LeaseId; wantKeys: boolean } {
  if (bytes.length !== 9) {
    throw new DecodeError("a lease call has 9 bytes");
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return { id: toLeaseId(view.getBigUint64(0)), wantKeys: bytes[8] === 1 };
}

export function encodeTtl(seconds: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, seconds);
  return bytes;
}

export function decodeTtl(bytes: Uint8Array): number {
  if (bytes.length !== 8) {
    throw new DecodeError("a TTL answer has 8 bytes");
  }
  return secondsAt(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0);
}

/** Two doubles, then each key behind its length (4 bytes). */
export function encodeTimeToLive(answer: LeaseTimeToLive): Uint8Array {
  const length = answer.keys.reduce((sum, key) => sum + 4 + key.length, 16);
  const bytes = new Uint8Array(length);
  const view = new DataView(bytes.buffer);
  view.setFloat64(0, answer.ttlSeconds);
  view.setFloat64(8, answer.grantedTtlSeconds);
  let offset = 16;
  for (const key of answer.keys) {
    view.setUint32(offset, key.length);
    bytes.set(key, offset + 4);
    offset += 4 + key.length;
  }
  return bytes;
}

export function decodeTimeToLive(bytes: Uint8Array): LeaseTimeToLive {
  if (bytes.length < 16) {
    throw new DecodeError("a time-to-live answer has at least 16 bytes");
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const keys: Uint8Array[] = [];
  let offset = 16;
  while (offset < bytes.length) {
    const end = offset + 4 <= bytes.length ? offset + 4 + view.getUint32(offset) : Infinity;
    if (end > bytes.length) {
      throw new DecodeError("a time-to-live answer is cut off");
    }
    keys.push(bytes.subarray(offset + 4, end));
    offset = end;
  }
  return { ttlSeconds: secondsAt(view, 0), grantedTtlSeconds: secondsAt(view, 8), keys };
}

/** Whole seconds; -1 where there is no lease. */
function secondsAt(view: DataView, offset: number): number {
  const seconds = view.getFloat64(offset);
  if (!Number.isSafeInteger(seconds) || seconds < -1) {
    throw new DecodeError(`${seconds} is no time to live`);
  }
  return seconds;
}
