// Proposes a pending revision bump (apply/revision-bumps.ts) as the first command of a leader's
// term, so that no write gets a revision from before it.

import type { Term } from "../../base/index.ts";
import type { RevisionBumps } from "../../state/apply/index.ts";
import type { RaftStatus } from "../../raft/index.ts";
import { RevisionBump } from "../../wire/index.ts";

interface BumpingCore {
  readonly machine: { readonly state: { readonly bumps: RevisionBumps } };
  readonly driver: { readonly raft: { status(): RaftStatus } };
  append(kind: "revisionBump", encoded: Uint8Array): boolean;
}

/** The result is to be called in each turn of the loop, and before any command is proposed. */
export function bumpProposer(core: BumpingCore, wallMs: () => number): () => void {
  let proposedTerm: Term | undefined;
  return () => {
    const { pending } = core.machine.state.bumps;
    if (pending === undefined) {
      return;
    }
    const { role, term } = core.driver.raft.status();
    if (role === "leader" && term !== proposedTerm) {
      const bump = RevisionBump.encode({ ...pending, wallClockMs: Math.floor(wallMs()) });
      proposedTerm = core.append("revisionBump", bump) ? term : undefined;
    }
  };
}
