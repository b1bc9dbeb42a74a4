// A connection as seen by those that push messages to it: pub/sub, tracking and MONITOR.

import type { ProtocolVersion } from "./reply-writer.ts";

export interface PushTarget {
  readonly protocolVersion: ProtocolVersion;
  /** The size of the output buffer. */
  readonly unsentBytes: number;
  /** Nothing more can be sent. */
  readonly isEnding: boolean;
  /** Sends whole messages. Unless `isInPlace` they wait for the reply to a pending write. */
  send(encoded: Uint8Array, isInPlace?: boolean): void;
  /** Closes the connection after the pending reply. */
  end(): void;
  /** Closes it at once. A `cause` is logged. */
  drop(cause?: string): void;
}
