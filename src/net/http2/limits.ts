// The limits of the HTTP/2 server, each with the attack or accident that it guards against. They
// hold for one connection unless the name says otherwise. Those that an ordinary client can meet
// stand in docs/reference/limits.md.

import { type UnreadLimits, unreadLimits } from "../listener/index.ts";

/** Bytes queued on one stream beyond which `write` asks its handler to wait for `onDrain`. */
export const streamQueueBytesMax = 256 * 1024;

export interface ConnectionLimits extends UnreadLimits {
  /** From the first byte to the end of the client's preface and SETTINGS (slow starts). */
  readonly prefaceTimeoutMs: number;
  /** Without any stream. */
  readonly idleTimeoutMs: number;
  /** For the client to acknowledge SETTINGS. */
  readonly settingsAckTimeoutMs: number;
  /** For the rest of a frame, or of a header block, once begun (slow headers). */
  readonly partialFrameTimeoutMs: number;

  /** Compressed size of one header block (CONTINUATION flood). */
  readonly headerBlockBytesMax: number;
  /** Decoded size of one header block, 32 bytes a field included (HPACK bomb). */
  readonly headerListBytesMax: number;
  readonly headerFieldsMax: number;
  readonly continuationFramesMax: number;

  /** A call that its client resets sooner was not waited for. */
  readonly prematureResetMs: number;
  /** Such resets, and those that the client provokes, beyond one for each answer (Rapid Reset). */
  readonly resetsBurst: number;
  readonly resetsPerSecond: number;
  /** Frames that broke a stream, ever. */
  readonly streamErrorsMax: number;

  readonly settingsEntriesMax: number;
  readonly settingsFramesPerMinute: number;
  readonly pingFramesPerMinute: number;
  /** PING acknowledgements that the client has not read yet. */
  readonly pingAcksQueuedMax: number;
  /** PRIORITY, unknown frames, PING acknowledgements, and empty frames on closed streams. */
  readonly noiseFramesPerMinute: number;
  /** DATA frames without data on one stream. */
  readonly emptyDataFramesMax: number;
  /** WINDOW_UPDATE frames: so many at first, and more for each DATA frame sent. */
  readonly windowUpdatesBurst: number;
  readonly windowUpdatesPerDataFrame: number;

  /** Control frames that the client has not read yet. */
  readonly controlFramesQueuedMax: number;
  /** Bytes of frames behind a write that the socket has not taken: no more requests are read. */
  readonly framedBytesMax: number;
  /** Unary replies waiting for the client, in bytes, beyond which further such calls wait too. */
  readonly queuedBytesHold: number;
  /** Bytes waiting beyond which a large reply is postponed, or becomes RESOURCE_EXHAUSTED. */
  readonly queuedBytesMax: number;
  /** Bytes of incomplete large requests; further large ones wait for their window. */
  readonly assemblyBytesMax: number;
}

export const connectionLimits: ConnectionLimits = {
  ...unreadLimits,

  prefaceTimeoutMs: 10_000,
  /** @limit etcd: Time for which a connection may have no open call. It is closed. */
  idleTimeoutMs: 600_000,
  settingsAckTimeoutMs: 10_000,
  partialFrameTimeoutMs: 5_000,

  headerBlockBytesMax: 16 * 1024,
  headerListBytesMax: 16 * 1024,
  headerFieldsMax: 128,
  continuationFramesMax: 8,

  prematureResetMs: 10,
  /**
   * @limit etcd: Burst of calls that a client cancels within 10 ms of their start. The connection
   * is closed.
   */
  resetsBurst: 1_000,
  resetsPerSecond: 33,
  streamErrorsMax: 100,

  settingsEntriesMax: 32,
  settingsFramesPerMinute: 100,
  pingFramesPerMinute: 1_000,
  pingAcksQueuedMax: 10,
  noiseFramesPerMinute: 1_000,
  emptyDataFramesMax: 100,
  windowUpdatesBurst: 1_000,
  windowUpdatesPerDataFrame: 10,

  controlFramesQueuedMax: 1_000,
  framedBytesMax: 256 * 1024,
  queuedBytesHold: 8 * 1024 * 1024,
  /**
   * @limit etcd: Unread replies on a connection. Reads and watches wait; other large replies become
   * `RESOURCE_EXHAUSTED`.
   */
  queuedBytesMax: 64 * 1024 * 1024,
  assemblyBytesMax: 8 * 1024 * 1024,
};
