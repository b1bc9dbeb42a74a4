// Sums up a state in constant time, so that a replay of the log can be compared with the member.

import type { StateMark } from "../../wire/index.ts";
import type { ReplicatedState } from "../apply/replicated-state.ts";

export function markOf({ store, auth, lessor, data }: ReplicatedState): StateMark {
  return {
    revision: store.revision,
    authRevision: auth.revision,
    leaseCount: lessor.size,
    dataRevision: data.revision,
    dataDigest: (data.history === undefined && data.records.digestAt(data.revision)) || 0,
  };
}

/** The names of the figures that differ. */
export function differencesOf(a: StateMark, b: StateMark): string[] {
  const hasDigests = a.dataDigest !== 0 && b.dataDigest !== 0;
  return (Object.keys(a) as (keyof StateMark)[]).filter(
    (name) => a[name] !== b[name] && (name !== "dataDigest" || hasDigests),
  );
}
