// Limits the memory for large answers that are assembled piece by piece, per member and per
// connection. An answer that finds no memory left waits and keeps what it has.
//
// One answer may always continue, even beyond the limit; otherwise an answer larger than the limit
// could never finish. It is the oldest answer of one connection, and connections take turns.
// Complete answers belong to the transport, which has limits of its own.

import { errorTable, grpcStatus } from "../../../base/index.ts";
import { type CallContext, RpcError } from "../../../net/http2/index.ts";
import { budgets, ByteBudget } from "../../../net/listener/index.ts";

export interface AnswerLimits {
  /** Held by all unfinished answers, bytes. */
  readonly memberBytesMax: number;
  /** Held by those of one connection, bytes. */
  readonly connectionBytesMax: number;
  /** Unfinished answers beyond which another one is refused. */
  readonly memberAnswersMax: number;
  readonly connectionAnswersMax: number;
}

export const answerLimits: AnswerLimits = {
  memberBytesMax: budgets.largeRanges.bytesMax,
  connectionBytesMax: budgets.largeRanges.connectionBytesMax,
  /** @limit etcd: Long ranges in progress on a member. `too many requests`. */
  memberAnswersMax: 4_096,
  // As many as it may have calls by default: its client then holds further ones back.
  /** @limit etcd: Long ranges in progress on a connection. `too many requests`. */
  connectionAnswersMax: 1_024,
};

/** Reserved for the next piece of an answer, bytes. */
const reservedBytes = 1024 * 1024;

/** Those of a connection, the oldest first. */
class Answers extends Set<UnfinishedAnswer> {
  isFirst(answer: UnfinishedAnswer): boolean {
    return this.values().next().value === answer;
  }
}

export class AnswerBudget {
  readonly #limits: AnswerLimits;
  /** In the order of their turns. */
  readonly #connections = new Map<string, Answers>();
  readonly #budget: ByteBudget;
  #answers = 0;

  constructor(limits: AnswerLimits) {
    this.#limits = limits;
    this.#budget = new ByteBudget({ bytesMax: limits.memberBytesMax });
  }

  /** Held and reserved now. */
  get heldBytes(): number {
    return this.#budget.bytes;
  }

  /** Begins an answer, which its holder closes. Throws when too many are unfinished. */
  open(call: CallContext): UnfinishedAnswer {
    const { address } = call.peer;
    const { memberAnswersMax, connectionAnswersMax } = this.#limits;
    const siblings = this.#connections.get(address) ?? new Answers();
    if (this.#answers >= memberAnswersMax || siblings.size >= connectionAnswersMax) {
      throw new RpcError(grpcStatus.resourceExhausted, errorTable.tooManyRequests.text);
    }
    const answer = new UnfinishedAnswer(this, address);
    this.#connections.set(address, siblings);
    siblings.add(answer);
    this.#answers++;
    call.onCancel(() => answer.goOn());
    return answer;
  }

  /** For answers: whether one may take another piece now. */
  hasRoomFor(answer: UnfinishedAnswer): boolean {
    const siblings = this.#connections.get(answer.connection) as Answers;
    const leftBytes = this.#limits.connectionBytesMax - this.#budget.bytesOf(answer.connection);
    const isFirst = siblings.isFirst(answer);
    const isNext = isFirst && this.#connections.values().next().value === siblings;
    const fits = reservedBytes <= this.#budget.freeBytes;
    return isNext || (fits && (isFirst || reservedBytes <= leftBytes));
  }

  /** For answers: one holds so much more, or less. */
  changed(answer: UnfinishedAnswer, bytes: number): void {
    this.#budget.charge(answer.connection, bytes);
    if (bytes < 0) {
      this.#wake();
    }
  }

  /** For answers: one that holds nothing any more is over. */
  closed(answer: UnfinishedAnswer): void {
    const { connection } = answer;
    const siblings = this.#connections.get(connection) as Answers;
    const wasFirst = siblings.isFirst(answer);
    siblings.delete(answer);
    this.#answers--;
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
      for (const answer of siblings) {
        if (answer.isWaiting && !this.hasRoomFor(answer)) {
          break;
        }
        answer.goOn();
      }
    }
  }
}

export class UnfinishedAnswer {
  /** Names it among the connections of the member. */
  readonly connection: string;
  readonly #budget: AnswerBudget;
  #bytes = 0;
  #goOn: (() => void) | undefined;

  constructor(budget: AnswerBudget, connection: string) {
    this.#budget = budget;
    this.connection = connection;
  }

  get isWaiting(): boolean {
    return this.#goOn !== undefined;
  }

  /** Reserves memory for one more piece if there is any now. */
  tryGrow(): boolean {
    const hasRoom = this.#budget.hasRoomFor(this);
    if (hasRoom) {
      this.holds(this.#bytes + reservedBytes);
    }
    return hasRoom;
  }

  /** Reserves memory for one more piece, waiting for it; at once when the call is cancelled. */
  async grow(): Promise<void> {
    if (!this.tryGrow()) {
      await new Promise<void>((resolve) => {
        this.#goOn = resolve;
      });
    }
  }

  /** Ends the wait. */
  goOn(): void {
    const resume = this.#goOn;
    if (resume !== undefined) {
      this.#goOn = undefined;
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
