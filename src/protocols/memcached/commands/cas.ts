// The cas of a value is the revision that wrote it plus an offset (apply/revision-bumps.ts), unless
// its client has chosen one. That may have 64 bits, so a command has two fields for the cas that
// it compares with.

import type { Cas } from "../../../state/keyspace/index.ts";
import type { MemcachedCommand } from "../../../wire/index.ts";

/** For the field `cas`. */
export function safeCasOf(cas: Cas): number {
  return typeof cas === "bigint" ? Number.MAX_SAFE_INTEGER : cas;
}

/** For the field `largeCas`. */
export function largeCasOf(cas: Cas): bigint {
  return typeof cas === "bigint" ? cas : 0n;
}

export function comparedCas({ cas, largeCas }: MemcachedCommand): Cas {
  return largeCas === 0n ? cas : largeCas;
}
