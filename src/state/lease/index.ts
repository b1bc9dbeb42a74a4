// lease: leases, which delete their keys when they expire.
//
// lessor.ts holds the replicated part, which changes only by commands: which leases exist, their
// TTL and, for those that nobody renews, the remaining time, called a checkpoint. lease-clock.ts
// holds the deadlines. Only the leader keeps them, in memory and on its monotonic clock, and
// rebuilds them when it is elected. The mvcc store knows which keys belong to a lease
// (`leaseKeys`).
//
// There may be half a million leases, so they are rows of numbers in typed arrays, not objects:
// some 40 bytes each on the leader and 22 elsewhere.
//
// A lease never ends earlier than its TTL after the last acknowledged renewal was requested, also
// when leaders change and members restart:
// - The leader renews only after a ReadIndex round that began after the request arrived.
// - A new leader first applies everything of earlier terms. Then it counts the whole TTL, or the
//   replicated remaining time, and an election timeout on top.
// - If the remaining time of a lease is in the log or on its way there, a renewal first resets it
//   by another entry. Only then is it acknowledged.
// - A lease that was reported as expired cannot be renewed.
// - Expiries and remaining times name the term of the leader that measured them. They have no
//   effect in an entry of another term. So those of a deposed leader cannot arrive after its
//   successor has renewed the lease.
//
// Limits: a lease may outlive its TTL by an election timeout and the interval of the checks. A
// change of the leader also adds the time since the remaining time was last replicated: a tenth of
// the TTL if the lease was never renewed, up to three quarters if its renewals have just stopped,
// and five minutes at most. TTLs are whole seconds up to 9e9.

export { lessorDefaults, Lessor } from "./lessor.ts";
export type { GrantOutcome, LessorOptions } from "./lessor.ts";
export type { Checkpoint, RenewOutcome } from "./lease-clock.ts";
export { leaseRange } from "./lease-records.ts";
export type { Lease } from "./lease-table.ts";
