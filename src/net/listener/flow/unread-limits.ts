// How long, and how many bytes, clients of any protocol may leave unread.

export interface UnreadLimits {
  /** A client that takes nothing for this long, with `stalledBytes` or more waiting, is closed. */
  readonly stalledTimeoutMs: number;
  readonly stalledBytes: number;
  /** The same with anything waiting. */
  readonly stalledAnyTimeoutMs: number;
  /** While the budget for buffers is full, clients that have not kept pace so long are closed. */
  readonly shedStalledMs: number;
}

export const unreadLimits: UnreadLimits = {
  /** @limit all: Time for which a client may leave 1 MiB or more unread. It is disconnected. */
  stalledTimeoutMs: 20_000,
  stalledBytes: 1024 * 1024,
  /** @limit all: Time for which a client may leave anything unread. It is disconnected. */
  stalledAnyTimeoutMs: 120_000,
  shedStalledMs: 10_000,
};
