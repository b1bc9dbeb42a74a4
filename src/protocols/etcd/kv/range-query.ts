// Limits how much of a range the store reads in one step.

import type { RangeQuery } from "../../../node/handle.ts";
import { toRangeQuery } from "../../../wire/index.ts";
import type { RangeRequest } from "../../../wire/index.ts";

/** What is read of a range in one go, bytes of pairs. */
const rangePieceBytes = 1024 * 1024;
/** The same of keys alone, which take as long for each. */
const keysPieceBytes = 128 * 1024;

/** Pages of keys that have come or gone since an old revision, looked at in one go to count. */
const countedPagesMax = 128;

/** The store's query of a request that passed `checkRange`, as far as it is read in one go. */
export function rangeQuery(request: RangeRequest): RangeQuery {
  return toRangeQuery(request, pieceBytesOf(request.keysOnly), countedPagesMax);
}

/** `sizeBytesMax` of one go. */
export function pieceBytesOf(keysOnly: boolean): number {
  return keysOnly ? keysPieceBytes : rangePieceBytes;
}
