// The cas of a value is the revision that wrote it, unless its client has chosen one. That may have
// 64 bits, so those beyond the safe integers are bigints.

import type { Cas } from "../../types/index.ts";
import type { MemcachedCommand } from "../../wire/index.ts";

type Comparison = Pick<MemcachedCommand, "cas" | "largeCas">;

/** How a command tells the cas that it compares with. */
export function comparisonWith(cas: Cas): Comparison {
  return typeof cas === "bigint"
    ? { cas: Number.MAX_SAFE_INTEGER, largeCas: cas }
    : { cas, largeCas: 0n };
}

export function comparedCas({ cas, largeCas }: Comparison): Cas {
  return largeCas === 0n ? cas : largeCas;
}
