// The dependencies that all links of a member share.

import type { Clock, ClusterId, Logger, MemberId, Rng } from "../base/index.ts";
import type { PeerHandlers, PeerMetrics } from "./contract.ts";
import { protocolVersion } from "./framing.ts";
import type { Hello, LinkPurpose } from "./framing.ts";
import { dial, type OpenSocket, RefusedError } from "./handshake.ts";
import type { PeerTransport } from "./transport.ts";

export interface LinkContext {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly metrics: PeerMetrics;
  readonly handlers: PeerHandlers;
  readonly keys: { keyFor(to: MemberId): Uint8Array | undefined; askedBy(to: MemberId): void };
  /** Bytes came from `from`, on whatever link. */
  heardFrom(from: MemberId): void;
}

export function helloTo(context: LinkContext, to: MemberId, purpose: LinkPurpose): Hello {
  const { clusterId, memberId: from } = context;
  return { version: protocolVersion, purpose, clusterId, from, to, key: context.keys.keyFor(to) };
}

/** As `dial`, and once more with a key if `to` turns out to want one (dialback.ts). */
export async function dialMember(
  context: LinkContext,
  to: MemberId,
  url: string,
  purpose: LinkPurpose,
  signal: AbortSignal,
): Promise<OpenSocket> {
  const hello = helloTo(context, to, purpose);
  try {
    return await dial(context.transport, url, hello, context.clock, signal);
  } catch (error) {
    if (
      hello.key === undefined &&
      error instanceof RefusedError &&
      error.refusal === "unverified"
    ) {
      context.keys.askedBy(to);
      return dialMember(context, to, url, purpose, signal);
    }
    throw error;
  }
}
