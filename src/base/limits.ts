// Limits that several folders share or that flags override. All others are beside the code that
// they limit.

/** Envelope allowed on top of a request, bytes (etcd's grpcOverheadBytes). */
export const requestOverheadBytes = 512 * 1024;
/**
 * Longest key, bytes. Offsets within a page of the index have 24 bits (tree/page.ts), and until a
 * page is split other entries lie beside that of such a key.
 * @limit all: Length of a key, hash field or set member. The write is refused.
 */
export const storedKeyBytesMax: number = 15 * 1024 * 1024;
/** Operations in one branch of a txn (etcd --max-txn-ops). */
export const txnOpsDefault = 128;
/** Longest lease, seconds (etcd MaxLeaseTTL). */
export const leaseTtlSecondsMax = 9_000_000_000;
/**
 * Committed but not applied entries beyond which proposals wait or are refused (etcd's
 * maxGapBetweenApplyAndCommitIndex).
 */
export const applyBacklogEntriesMax = 5_000;
/** How long others wait for a member that computes: more than the largest Redis command takes. */
export const busyMsMax = 120_000;
/** The default minimum of a member's memory for caches, bytes. */
export const memoryBudgetBytesDefault = 256 * 1024 * 1024;
/** Longest delay of Node.js' timers, some 25 days. A longer one would fire at once. */
export const timerMsMax = 2 ** 31 - 1;
