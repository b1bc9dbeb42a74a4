// Executes the commands that change leases. When a lease ends its keys are deleted with it.

import { toLeaseId } from "../../base/index.ts";
import type { LeaseId, Steps } from "../../base/index.ts";
import type {
  LeaseCheckpoints,
  LeaseExpiry,
  LeaseGrantRequest,
  LeaseRevokeRequest,
} from "../../wire/index.ts";
import type { CommandResult, CommitSink } from "./command.ts";
import type { Position, ReplicatedParts } from "./definition.ts";
import { committed } from "./txn.ts";

export function grantLease(
  { lessor, store }: ReplicatedParts,
  request: LeaseGrantRequest,
): CommandResult {
  const id = toLeaseId(request.id);
  const outcome = lessor.grant(id, request.ttl);
  return outcome.kind === "refused"
    ? { kind: "error", code: outcome.code }
    : { kind: "leaseGrant", revision: store.revision, id, ttlSeconds: outcome.ttlSeconds };
}

export function* revokeLease(
  parts: ReplicatedParts,
  request: LeaseRevokeRequest,
  commits: CommitSink,
): Steps<CommandResult> {
  const id = toLeaseId(request.id);
  if (!parts.lessor.has(id)) {
    return { kind: "error", code: "leaseNotFound" };
  }
  yield* endLease(parts, id, commits);
  return { kind: "leaseRevoke", revision: parts.store.revision };
}

/** Deletes all keys of the lease in one revision, in key order; then the lease. */
function* endLease(
  { store, lessor }: ReplicatedParts,
  id: LeaseId,
  commits: CommitSink,
): Steps<void> {
  committed(
    yield* store.transactInSteps((transaction) => transaction.deleteLeaseKeys(id)),
    commits,
  );
  lessor.revoke(id);
}

/**
 * Void in another term than that of the leader who saw the leases expire: its successor may have
 * renewed them. A lease that is gone was revoked in the meantime, or by an execution of this very
 * command that was aborted to load records.
 */
export function* expireLeases(
  parts: ReplicatedParts,
  { term, ids }: LeaseExpiry,
  commits: CommitSink,
  position: Position,
): Steps<CommandResult> {
  if (term === position.term) {
    for (const wireId of ids) {
      const id = toLeaseId(wireId);
      if (parts.lessor.has(id)) {
        yield* endLease(parts, id, commits);
      }
    }
  }
  return { kind: "done", revision: parts.store.revision };
}

/** Void in another term, for the same reason. */
export function checkpointLeases(
  { lessor, store }: ReplicatedParts,
  { term, checkpoints }: LeaseCheckpoints,
  _commits: CommitSink,
  position: Position,
): CommandResult {
  if (term === position.term) {
    for (const { id, remainingTtl } of checkpoints) {
      lessor.checkpoint(toLeaseId(id), remainingTtl);
    }
  }
  return { kind: "done", revision: store.revision };
}
