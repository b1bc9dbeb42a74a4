// Shares the budget for large range replies that are built in chunks among connections. A reply
// that finds no memory left waits and keeps what it has.
//
// One reply may always continue, even beyond the limit; otherwise one larger than the limit could
// never finish. It is the oldest reply of one connection, and connections are served round-robin.
// Complete replies belong to the transport, which has limits of its own.

import { errorTable, grpcStatus } from "../../../base/index.ts";
import { type CallContext, RpcError } from "../../../net/http2/index.ts";
import { budgets, ByteBudget } from "../../../net/listener/index.ts";

export interface RangeLimits {
  /** Held by all unfinished replies, bytes. */
  readonly memberBytesMax: number;
  /** Held by those of one connection, bytes. */
  readonly connectionBytesMax: number;
  /** Unfinished replies beyond which another one is refused. */
  readonly memberRepliesMax: number;
  readonly connectionRepliesMax: number;
}

export const rangeLimits: RangeLimits = {
  memberBytesMax: budgets.largeRanges.bytesMax,
  connectionBytesMax: budgets.largeRanges.connectionBytesMax,
  /** @limit etcd: Long ranges in progress on a member. `too many requests`. */
  memberRepliesMax: 4_096,
  // As many as it may have calls by default: its client then holds further ones back.
  /** @limit etcd: Long ranges in progress on a connection. `too many requests`. */
  connectionRepliesMax: 1_024,
};

/** Reserved for the next chunk of a reply, bytes. */
const reservedBytes = 1024 * 1024;

/** Those of a connection, the oldest first. */
class Replies extends Set<ReplyMemory> {
  isFirst(reply: ReplyMemory): boolean {
    return this.values().next().value === reply;
  }
}

export class RangeBudget {
  readonly #limits: RangeLimits;
  /** In round-robin order. */
  readonly #connections = new Map<string, Replies>();
  readonly #budget: ByteBudget;
  #replies = 0;

  constructor(limits: RangeLimits) {
    this.#limits = limits;
    this.#budget = new ByteBudget({ bytesMax: limits.memberBytesMax });
  }

  /** Held and reserved now. */
  get heldBytes(): number {
    return this.#budget.bytes;
  }

  /** Begins a reply, which its holder closes. Throws when too many are unfinished. */
  open(call: CallContext): ReplyMemory {
    const { address } = call.peer;
    const { memberRepliesMax, connectionRepliesMax } = this.#limits;
    const siblings = this.#connections.get(address) ?? new Replies();
    if (this.#replies >= memberRepliesMax || siblings.size >= connectionRepliesMax) {
      throw new RpcError(grpcStatus.resourceExhausted, errorTable.tooManyRequests.text);
    }
    const reply = new ReplyMemory(this, address);
    this.#connections.set(address, siblings);
    siblings.add(reply);
    this.#replies++;
    call.onCancel(() => reply.resume());
    return reply;
  }

  /** For replies: whether one may take another chunk now. */
  hasCapacityFor(reply: ReplyMemory): boolean {
    const siblings = this.#connections.get(reply.connection) as Replies;
    const leftBytes = this.#limits.connectionBytesMax - this.#budget.bytesOf(reply.connection);
    const isFirst = siblings.isFirst(reply);
    const isNext = isFirst && this.#connections.values().next().value === siblings;
    const fits = reservedBytes <= this.#budget.freeBytes;
    return isNext || (fits && (isFirst || reservedBytes <= leftBytes));
  }

  /** For replies: one holds so much more, or less. */
  changed(reply: ReplyMemory, bytes: number): void {
    this.#budget.charge(reply.connection, bytes);
    if (bytes < 0) {
      this.#wake();
    }
  }

  /** For replies: one that holds nothing any more is over. */
  closed(reply: ReplyMemory): void {
    const { connection } = reply;
    const siblings = this.#connections.get(connection) as Replies;
    const wasFirst = siblings.isFirst(reply);
    siblings.delete(reply);
    this.#replies--;
    if (wasFirst) {
      this.#connections.delete(connection);
    }
    if (siblings.size > 0) {
      this.#connections.set(connection, siblings);
    }
    this.#wake();
  }

  #wake(): void {
    for (const siblings of this.#connections.values()) {
      for (const reply of siblings) {
        if (reply.isWaiting && !this.hasCapacityFor(reply)) {
          break;
        }
        reply.resume();
      }
    }
  }
}

export class ReplyMemory {
  /** Names it among the connections of the member. */
  readonly connection: string;
  readonly #budget: RangeBudget;
  #bytes = 0;
  #resume: (() => void) | undefined;

  constructor(budget: RangeBudget, connection: string) {
    this.#budget = budget;
    this.connection = connection;
  }

  get isWaiting(): boolean {
    return this.#resume !== undefined;
  }

  /** Reserves memory for one more chunk if there is any now. */
  tryGrow(): boolean {
    const hasMemory = this.#budget.hasCapacityFor(this);
    if (hasMemory) {
      this.holds(this.#bytes + reservedBytes);
    }
    return hasMemory;
  }

  /** Reserves memory for one more chunk, waiting for it; at once when the call is cancelled. */
  async grow(): Promise<void> {
    if (!this.tryGrow()) {
      await new Promise<void>((resolve) => {
        this.#resume = resolve;
      });
    }
  }

  /** Ends the wait. */
  resume(): void {
    const resume = this.#resume;
    if (resume !== undefined) {
      this.#resume = undefined;
      this.holds(this.#bytes + reservedBytes);
      resume();
    }
  }

  /** What it holds now, in place of what was reserved. */
  holds(bytes: number): void {
    const difference = bytes - this.#bytes;
    this.#bytes = bytes;
    this.#budget.changed(this, difference);
  }

  close(): void {
    this.holds(0);
    this.#budget.closed(this);
  }
}
