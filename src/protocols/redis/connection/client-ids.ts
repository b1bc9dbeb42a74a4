// The ids of clients begin with digits of their member's id. Behind one address a client may name
// an id to another member than that which gave it, where it must not be somebody else's.

import type { MemberId } from "../../../base/index.ts";

const idPrefixes = 1_000_000n;
export const idsPerPrefix = 1_000_000_000;

/** The ids of a member's clients follow it. */
export function clientIdBaseOf(memberId: MemberId): number {
  return Number(memberId % idPrefixes) * idsPerPrefix;
}
