// Identifies records in the engine that the store no longer refers to.

import { parseRecordKey } from "./record-keys.ts";
import type { StoreState } from "../state.ts";

/** As `Store.isOrphan`. For a page it reads the whole directory. */
export function isOrphan({ keys, leases, history, pager }: StoreState, key: Uint8Array): boolean {
  const name = parseRecordKey(key);
  const { historyPrefix, pagePrefix } = pager.records;
  if (name.kind === "block" && key[0] === historyPrefix) {
    const { revision, sub } = name;
    const entry = history.floorEntry(revision, sub);
    const isIndexed = entry?.revision === revision && entry.sub === sub;
    const newest = [...history.pending, history.tail];
    return (
      !isIndexed &&
      !newest.some((block) => block.firstRevision === revision && block.firstSub === sub)
    );
  }
  if ((name.kind === "page" || name.kind === "patch") && key[0] === pagePrefix) {
    const groups = [keys, leases, history.tree].flatMap((tree) => tree.groups);
    groups.filter(({ refs }) => refs === undefined).forEach((group) => pager.wantGroup(group));
    pager.throwIfMissing();
    return !groups.some(({ refs }) => refs?.some(({ id }) => id === name.page));
  }
  return false;
}
