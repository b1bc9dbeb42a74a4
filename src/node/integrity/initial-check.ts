// Compares a store of this member with those of the others before it serves clients (etcd's
// InitialCorruptCheck). It already takes part in consensus, since its log is not in doubt.
//
// The member refuses to serve if a majority of all members has another hash, or if hashes differ
// and none has a majority. If another member's store differs, this is only logged, and the periodic
// check raises the alarm. As in etcd, members that cannot be compared are left out, because they
// are away or compacting.

import { CorruptionError, idToHex, noMember, toMemberId } from "../../base/index.ts";
import type { Clock, Logger, MemberId } from "../../base/index.ts";
import { suspectsOf } from "./corruption-check.ts";
import type { ComparedStore } from "./compared-stores.ts";

/** How often members that could not be compared are asked again, at a newer revision. */
const attemptsMax = 5;
const askAgainMs = 1_000;

export interface InitialCheckNode {
  readonly self: MemberId;
  members(): readonly MemberId[];
}

export async function checkInitialHashes(
  node: InitialCheckNode,
  { title, hashes, nextRevision }: ComparedStore,
  clock: Clock,
  logger: Logger,
): Promise<void> {
  const members = node.members();
  if (members.length === 1) {
    return;
  }
  logger.info({ store: title, members: members.length }, "starting initial corruption check");
  for (let attempt = 1; ; attempt++) {
    const revision = nextRevision();
    const found = await hashes.compare(members, revision, () => true);
    const suspects = suspectsOf(
      found.map(({ id, hash }) => [id, { hash }] as const),
      members.length,
    );
    const byMember = found.map(({ id, hash }) => `${idToHex(id)}: ${hash}`);
    if (suspects.includes(node.self) || suspects.includes(toMemberId(noMember))) {
      throw new CorruptionError(
        `${idToHex(node.self)} found data inconsistency with peers: the hashes of the ` +
          `${title} at revision ${revision} are ${byMember.join(", ")}`,
      );
    }
    if (suspects.length > 0) {
      const fields = { store: title, revision, hashes: byMember, suspects: suspects.map(idToHex) };
      logger.error(fields, "another member's store differs from the majority's");
    }
    if (found.length === members.length) {
      logger.info({ store: title, revision }, "initial corruption checking passed; no corruption");
      return;
    }
    if (attempt === attemptsMax) {
      const fields = { store: title, revision, compared: found.length, members: members.length };
      logger.warn(fields, "initial corruption check: some members could not be compared");
      return;
    }
    await new Promise<void>((resolve) => {
      clock.after(askAgainMs, resolve);
    });
  }
}
