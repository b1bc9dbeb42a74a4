// The fast path for reading a string that has at most a deadline.

import { checkDeadline, type ExpiryHorizon } from "../expiry/expiry-horizon.ts";
import { deadlineFlag } from "../key-record.ts";
import { readDeadline } from "../expiry/stored-deadline.ts";

/** Of a record that has more than a string and its deadline. */
export const notPlain = "notPlain";

/** The string in a record, as its `KeyEntry` has it; undefined once it has expired. */
export function plainText(
  record: Uint8Array,
  expiredMs: number,
  horizon: ExpiryHorizon | undefined,
): Uint8Array | undefined | typeof notPlain {
  const flags = record[0];
  if (flags === 0) {
    return record.subarray(1);
  }
  if (flags !== deadlineFlag || record.length < 9) {
    return notPlain;
  }
  const deadlineMs = readDeadline(record, 1);
  if (deadlineMs <= expiredMs) {
    return undefined;
  }
  checkDeadline(deadlineMs, horizon);
  return record.subarray(9);
}
