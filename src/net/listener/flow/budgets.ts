// How a member's memory for clients is shared out: every limit on the bytes of all clients
// together. Limits on a single connection or request are with their protocol.
//
// The rows bound different stages, and one request may count in several: while it arrives, while it
// waits for the log, and while its reply is unread. So they do not add up to the memory in use.

import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";

export const budgets = {
  /**
   * @limit all: Unread replies and incomplete requests of a member's clients. Large replies wait,
   * large requests are refused, and clients that do not read are disconnected.
   */
  buffered: { bytesMax: 256 * 1024 * 1024 },
  /**
   * They wait for `buffered`. By then clients that do not read are disconnected.
   * @limit all: Time for which a large reply waits for buffer space. The read fails.
   */
  largeReplies: { waitMsMax: 15_000 },
  /** The part of `buffered` that is read ahead for pipelining clients that wait for the member. */
  readAhead: { bytesMax: 16 * 1024 * 1024 },
  /** For each protocol: input that waits for a time slice. Beyond it the oldest is handled now. */
  input: { bytesMax: 32 * 1024 * 1024 },

  /** For each gRPC or HTTP server: requests over 64 KiB, until they are answered. Others wait. */
  httpRequests: { bytesMax: 32 * 1024 * 1024 },
  /**
   * For each pipelined protocol: requests over 128 KiB, until they are answered. Others wait.
   * Those over 1 MiB have a second budget of this size, since one of them may take seconds.
   * @limit all: Redis or Memcached requests over 128 KiB that a member reads at once. Others wait.
   */
  largeRequests: { bytesMax: 32 * 1024 * 1024, mustFit: true, heldMsMax: 5_000 },
  /**
   * For each pipelined protocol: unanswered batches of writes of 16 KiB or more. Their clients are
   * not read beyond it. New connections do not wait and might keep it full, hence the timeout.
   */
  writeBacklog: { bytesMax: 8 * 1024 * 1024, waitMsMax: 5_000 },

  /**
   * etcd's writes of 4 KiB or more on their way through the log; this leaves a leader capacity for
   * the other members. Without a quorum each round takes a whole request timeout.
   */
  proposedWrites: { bytesMax: 8 * 1024 * 1024, waitMsMax: 20_000 },
  /** @limit etcd: Writes of 4 KiB or more that wait to be proposed. `too many requests`. */
  queuedWrites: { bytesMax: 128 * 1024 * 1024 },
  /** Replies to etcd's large ranges while they are assembled. Beyond it they wait. */
  largeRanges: { bytesMax: 128 * 1024 * 1024, connectionBytesMax: 32 * 1024 * 1024 },
  /** One chunk of each RangeStream: many streams get smaller chunks. */
  rangeStreams: { bytesMax: 16 * 1024 * 1024 },

  /**
   * What connections keep between requests: watches, subscriptions, blocked commands, open streams.
   * Further ones are refused. Nearly all of it is on V8's heap, whose limit ends the process.
   */
  state: {
    bytesMax: Math.floor(
      Math.min(availableMemoryBytes() / 8, getHeapStatistics().heap_size_limit / 4),
    ),
  },
  /** Keys remembered for Redis' client-side caching. Beyond it the oldest are invalidated. */
  trackedKeys: { shareOfState: 1 / 8 },
  /** Messages that wait to be matched with subscribers. Beyond it that is done without a pause. */
  pendingMessages: { bytesMax: 64 * 1024 * 1024 },
  /** Messages that subscribers have not read. Beyond it those that hold most are disconnected. */
  unreadMessages: { shareOfState: 1 },
} as const;

/** Containers and services may have a limit of their own; it is 0 where there is none. */
export function availableMemoryBytes(): number {
  const limitBytes = process.constrainedMemory();
  return limitBytes > 0 ? Math.min(limitBytes, totalmem()) : totalmem();
}
