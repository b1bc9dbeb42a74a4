// Calls with a stream of replies: KV.RangeStream, Maintenance.Snapshot and Election.Observe.

import { grpcStatus } from "../../base/index.ts";
import { cancelCall, type Channel } from "./channel.ts";
import { AuthRefusals, type Channels } from "./channels.ts";
import { ClientClosedError } from "./client-error.ts";

export interface StreamedCall {
  readonly path: string;
  readonly request: Uint8Array;
  readonly requireLeader: boolean;
  /** Where it must go; to whichever endpoint is in use, unless told. */
  readonly channel?: Channel;
}

/**
 * Every message of one stream, which is asked for again only if its token is refused. Rejects with
 * ClientError. Ends the call when it is left early.
 */
export async function* messagesOf(
  channels: Channels,
  call: StreamedCall,
): AsyncGenerator<Uint8Array, undefined> {
  const { path, request, requireLeader } = call;
  const refusals = new AuthRefusals();
  for (let hasBegun = false; ;) {
    const token = await channels.token();
    const channel = call.channel ?? (await channels.forStream());
    const stream = channel.source(path, request, { token, requireLeader });
    try {
      for await (const bytes of stream as AsyncIterable<Uint8Array>) {
        hasBegun = true;
        yield bytes;
      }
      return;
    } catch (cause) {
      if (channels.closed) {
        throw new ClientClosedError({ cause });
      }
      const error = channel.error(cause);
      if (error.status === grpcStatus.unavailable) {
        channels.leave(channel);
      }
      if (!channels.mayAskAgain(error, token, refusals) || hasBegun) {
        throw error;
      }
    } finally {
      cancelCall(stream);
    }
  }
}
