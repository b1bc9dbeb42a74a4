// ReadIndex (dissertation 6.4): a leader proves that it still leads by hearing from a majority
// after the read arrived. The read may then be served once the commit index of that moment is
// applied.
//
// On the leader, `ReadRounds` lets all waiting reads share one round. Reads that arrive during a
// round join the next. Rounds are numbered within one leadership, and an acknowledgement counts
// only in its term. So a late answer to an earlier round can never confirm a later one, which would
// allow a stale read (etcd's issue 20418).
//
// On other members, `ReadForwarder` bundles reads into one request to the leader. Its number was
// never used by this member before, not even before a restart. If a request is lost or the leader
// changes, its reads are given up, and the caller asks again with a new request.

import { noMember } from "../base/index.ts";
import type { LogIndex, MemberId, Rng } from "../base/index.ts";
import { remoteReadsMax } from "./config.ts";

/** A read waiting on the leader: `from` is 0n for the leader's own. */
export interface WaitingRead {
  readonly context: number;
  readonly from: MemberId;
}

interface Round {
  readonly number: number;
  readonly index: LogIndex;
  readonly reads: readonly WaitingRead[];
}

export class ReadRounds {
  #waiting: WaitingRead[] = [];
  #remoteCount = 0;
  #current: Round | undefined;
  #lastNumber = 0;

  /** False when too many remote reads wait already. */
  add(read: WaitingRead): boolean {
    if (read.from !== noMember) {
      if (this.#remoteCount >= remoteReadsMax) {
        return false;
      }
      this.#remoteCount++;
    }
    this.#waiting.push(read);
    return true;
  }

  /** A round could start: some read waits and no round is under way. */
  get isDue(): boolean {
    return this.#current === undefined && this.#waiting.length > 0;
  }

  /** The round under way; 0 for none. */
  get current(): number {
    return this.#current?.number ?? 0;
  }

  /** The newest round ever started. */
  get lastNumber(): number {
    return this.#lastNumber;
  }

  /** Numbers a heartbeat that no read waits for. Its answer confirms earlier rounds as well. */
  nextNumber(): number {
    return ++this.#lastNumber;
  }

  /** Starts a round for everything that waits, at the commit index of now. */
  start(commit: LogIndex): number {
    this.#lastNumber++;
    this.#current = { number: this.#lastNumber, index: commit, reads: this.#waiting };
    this.#waiting = [];
    return this.#lastNumber;
  }

  /** Ends the round under way; its reads may be answered with its index. */
  finish(): { index: LogIndex; reads: readonly WaitingRead[] } {
    const round = this.#current as Round;
    this.#current = undefined;
    for (const read of round.reads) {
      if (read.from !== noMember) {
        this.#remoteCount--;
      }
    }
    return round;
  }

  /** The contexts of the leader's own reads, all given up. */
  dropOwn(into: number[]): void {
    for (const read of [...(this.#current?.reads ?? []), ...this.#waiting]) {
      if (read.from === noMember) {
        into.push(read.context);
      }
    }
  }
}

/** Not `push(...)`: there may be more than the stack takes. */
function pushAll(into: number[], contexts: readonly number[]): void {
  for (const context of contexts) {
    into.push(context);
  }
}

interface SentReads {
  readonly contexts: readonly number[];
  ageTicks: number;
}

/** Requests sent by one start of a member before its numbers could meet those of another. */
const requestsPerStart = 2 ** 21;
/** An answer may queue behind seconds of entries. Its caller is free to ask again sooner. */
const responseTimeoutFactor = 8;

export class ReadForwarder {
  #waiting: number[] = [];
  #waitingTicks = 0;
  /** By request number; insertion order is age. */
  readonly #sent = new Map<number, SentReads>();
  #nextRequest: number;

  constructor(rng: Rng) {
    // 32 random bits on top, 21 of counting below.
    this.#nextRequest = rng.next() * requestsPerStart;
  }

  add(context: number): void {
    this.#waiting.push(context);
  }

  get isDue(): boolean {
    return this.#waiting.length > 0;
  }

  /** Bundles what waits under a new request number. */
  take(): number {
    const request = this.#nextRequest;
    this.#nextRequest = request + 1 > Number.MAX_SAFE_INTEGER ? 0 : request + 1;
    this.#sent.set(request, { contexts: this.#waiting, ageTicks: 0 });
    this.#waiting = [];
    this.#waitingTicks = 0;
    return request;
  }

  /** The contexts that `request` stood for; undefined when it was given up or never made. */
  answered(request: number): readonly number[] | undefined {
    const sent = this.#sent.get(request);
    this.#sent.delete(request);
    return sent?.contexts;
  }

  /** Gives up every request that was sent. */
  dropSent(into: number[]): void {
    for (const sent of this.#sent.values()) {
      pushAll(into, sent.contexts);
    }
    this.#sent.clear();
  }

  /** Takes back what was not sent: this member leads now and answers by itself. */
  takeWaiting(): readonly number[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingTicks = 0;
    return waiting;
  }

  /** Gives up reads that found no leader for `timeoutTicks`, and requests that got no answer. */
  tick(timeoutTicks: number, into: number[]): void {
    for (const [request, sent] of this.#sent) {
      sent.ageTicks++;
      if (sent.ageTicks >= responseTimeoutFactor * timeoutTicks) {
        pushAll(into, sent.contexts);
        this.#sent.delete(request);
      }
    }
    if (this.#waiting.length === 0) {
      return;
    }
    this.#waitingTicks++;
    if (this.#waitingTicks >= timeoutTicks) {
      pushAll(into, this.#waiting);
      this.#waiting = [];
      this.#waitingTicks = 0;
    }
  }
}
