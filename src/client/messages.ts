// Calls with a stream of replies: KV.RangeStream, Maintenance.Snapshot and Election.Observe.

import { cancelCall, type Channel, type StreamOptions } from "./channel.ts";

/** Every message of one stream. Rejects with ClientError. Ends the call when it is left early. */
export async function* messagesOf(
  channel: Channel,
  path: string,
  request: Uint8Array,
  options: StreamOptions,
): AsyncGenerator<Uint8Array, undefined> {
  const stream = channel.source(path, request, options);
  try {
    for await (const bytes of stream as AsyncIterable<Uint8Array>) {
      yield bytes;
    }
  } catch (error) {
    throw channel.error(error);
  } finally {
    cancelCall(stream);
  }
}
