// membership: the members of the cluster.
//
// It changes only by committed log entries: membership changes (quoratepb.ConfChange), and the name
// and client URLs that a started member publishes. The raft core owns the voting configuration. A
// copy is stored here in the same record as the members, so the two agree after a restart.
//
// Rules: the id of a removed member is never used again. A promotion is an ADD_VOTER without URLs
// for a learner. The proposer calls `check` on the applied state. Since the core allows only one
// pending change, a change that passed still fits when it is applied.
//
// Ids are derived in members/ids.ts, which needs SHA-1.

export {
  decodeMembership,
  emptyOrigin,
  unknownOrigin,
  isPublished,
  Membership,
  membershipKey,
} from "./membership.ts";
export type { Member, MembershipState } from "./membership.ts";
