// Computes unary replies within the memory budget. A large reply that does not fit is dropped, and
// recomputed when it reaches the head of the wait queue.

import { grpcStatus, type TimeSlices } from "../../../base/index.ts";
import type { UnaryHandler } from "../../../net/http2/contract.ts";
import {
  type BufferedTotal,
  countedBytesMin,
  type LargeReplies,
  noMemoryForReplyText,
} from "../../../net/listener/index.ts";
import type { GatewayCall } from "./gateway-call.ts";
import { JsonReply } from "./json-reply.ts";

/** Encoding so much takes no longer than reading a request, so it needs no time slice. */
const tinyBytesMax = 2 * 1024;

export interface ReplyMemory {
  readonly buffered: BufferedTotal;
  readonly largeReplies: LargeReplies;
}

/** The whole text, or a reply of several pieces for which memory is reserved. */
export type UnaryReply = string | JsonReply;

export class UnaryReplies {
  readonly #memory: ReplyMemory;
  readonly #slices: TimeSlices;

  constructor(memory: ReplyMemory, slices: TimeSlices) {
    this.#memory = memory;
    this.#slices = slices;
  }

  /** A reply that has waited for `promisedBytes` does not queue again, unless it has grown much. */
  async get(
    call: GatewayCall,
    type: string,
    handle: UnaryHandler,
    request: Uint8Array,
    promisedBytes = 0,
  ): Promise<UnaryReply> {
    const reply = new JsonReply(type, await handle(request, call));
    const { sizeBytes } = reply;
    const repeat = call.takeRepeat();
    if (sizeBytes <= countedBytesMin) {
      const isNow = sizeBytes <= tinyBytesMax || this.#slices.admits();
      if (isNow ? reply.isAtLastPiece() : await this.#isOnePiece(reply)) {
        return reply.takePiece();
      }
    }
    const { buffered, largeReplies } = this.#memory;
    if (sizeBytes <= 2 * promisedBytes || largeReplies.reserve(sizeBytes)) {
      return reply;
    }
    if (repeat === undefined || promisedBytes > 0) {
      return buffered.isFull ? refuse() : reply;
    }
    const again = (): Promise<UnaryReply> =>
      call.cancelled ? refuse() : this.get(call, type, ...repeat, sizeBytes);
    return largeReplies.retryWhenFree(sizeBytes, again, refuse);
  }

  #isOnePiece(reply: JsonReply): Promise<boolean> {
    return new Promise((resolve) => {
      const encode = async (): Promise<boolean> => reply.isAtLastPiece();
      this.#slices.enqueue(() => resolve(encode()));
    });
  }
}

class NoCapacityError extends Error {
  override name = "NoCapacityError";
  readonly status = grpcStatus.unavailable;
}

function refuse(): never {
  throw new NoCapacityError(noMemoryForReplyText);
}
