// Encodes the header and events of a watch response once for all watches that receive the same
// events. A revision may have very many events, and reaches a watch in one response; so a long one
// is encoded in chunks, with other work in between.

import { concatBytes } from "../../../base/index.ts";
import type { WatchEvent } from "../../../node/handle.ts";
import { pushWatchEvent } from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";

/** A body up to this size is one piece, copied once for all its watches, bytes. */
const joinedBodyBytesMax = 32 * 1024;
/** Events that are encoded in one chunk. */
const chunkEventsMax = 1_000;
/** Fewer of them where they are large, since they are copied, bytes. */
const chunkBytesMax = 1024 * 1024;

export interface Body {
  readonly events: readonly WatchEvent[];
  readonly revision: number;
  readonly header: Uint8Array;
  /** The events, as WatchResponse.events. */
  readonly parts: readonly Uint8Array[];
  readonly sizeBytes: number;
}

/** For all watches of all streams: the node hands the same array to those with the same events. */
export class BodyEncoder {
  readonly #api: ApiContext;
  #last: Body | undefined;
  readonly #long = new WeakMap<readonly WatchEvent[], Promise<Body>>();

  constructor(api: ApiContext) {
    this.#api = api;
  }

  encode(events: readonly WatchEvent[], revision: number): Body | Promise<Body> {
    if (events.length > chunkEventsMax) {
      const body = this.#long.get(events) ?? this.#encodeInChunks(events, revision);
      this.#long.set(events, body);
      return body;
    }
    const last = this.#last;
    if (last !== undefined && last.events === events && last.revision === revision) {
      return last;
    }
    const parts: Uint8Array[] = [];
    const sizeBytes = pushEvents(parts, events);
    const body = {
      events,
      revision,
      header: this.#api.headerField(revision),
      parts: sizeBytes <= joinedBodyBytesMax ? [concatBytes(parts)] : parts,
      sizeBytes,
    };
    this.#last = body;
    return body;
  }

  async #encodeInChunks(events: readonly WatchEvent[], revision: number): Promise<Body> {
    const header = this.#api.headerField(revision);
    const parts: Uint8Array[] = [];
    let sizeBytes = 0;
    for (let at = 0; at < events.length;) {
      await this.#api.yieldToLoop();
      const some: Uint8Array[] = [];
      const [end, endBytes] = [
        Math.min(events.length, at + chunkEventsMax),
        sizeBytes + chunkBytesMax,
      ];
      while (at < end && sizeBytes < endBytes) {
        const { event, previous } = events[at++] as WatchEvent;
        sizeBytes += pushWatchEvent(some, event.message, previous);
      }
      parts.push(concatBytes(some));
    }
    return { events, revision, header, parts, sizeBytes };
  }
}

function pushEvents(parts: Uint8Array[], events: readonly WatchEvent[]): number {
  let sizeBytes = 0;
  for (const { event, previous } of events) {
    sizeBytes += pushWatchEvent(parts, event.message, previous);
  }
  return sizeBytes;
}
