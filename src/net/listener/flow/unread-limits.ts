// How long, and how many bytes, clients of any protocol may leave unread.

export interface UnreadLimits {
  /** A client that takes nothing for this long, with `stalledBytes` or more waiting, is closed. */
  readonly stalledTimeoutMs: number;
  readonly stalledBytes: number;
  /** The same with anything waiting. */
  readonly stalledAnyTimeoutMs: number;
  /**
   * Bytes that wait for all clients of a member together. Beyond it large replies that would have
   * to wait are refused, and clients that have not kept pace for `shedStalledMs` are closed.
   */
  readonly serverBufferedBytesMax: number;
  readonly shedStalledMs: number;
}

export const unreadLimits: UnreadLimits = {
  stalledTimeoutMs: 20_000,
  stalledBytes: 1024 * 1024,
  stalledAnyTimeoutMs: 120_000,
  serverBufferedBytesMax: 256 * 1024 * 1024,
  shedStalledMs: 10_000,
};
