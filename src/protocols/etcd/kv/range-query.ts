// Limits how much of a range the store reads at once.

import type { RangeQuery } from "../../../node/handle.ts";
import { toRangeQuery } from "../../../wire/index.ts";
import type { RangeRequest } from "../../../wire/index.ts";

/** One chunk of a range, bytes of pairs. */
const rangeChunkBytes = 1024 * 1024;
/** The same of keys alone, which take as long for each. */
const keysChunkBytes = 128 * 1024;

/** Pages of keys that have come or gone since an old revision, visited in one chunk to count. */
const countedPagesMax = 128;

/** The store's query of a request that passed `checkRange`, for its first chunk. */
export function rangeQuery(request: RangeRequest): RangeQuery {
  return toRangeQuery(request, chunkBytesOf(request.keysOnly), countedPagesMax);
}

/** `sizeBytesMax` of one chunk. */
export function chunkBytesOf(keysOnly: boolean): number {
  return keysOnly ? keysChunkBytes : rangeChunkBytes;
}
