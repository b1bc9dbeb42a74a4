// Proposals and reads that a member forwards to the leader, collected until the next `Ready`. They
// can be lost without notice. While leadership is being transferred, proposals from other members
// are held here too: the transfer may fail, and release 0.2 does not repeat them at level 0.
// After one election timeout without a leader they are dropped.

import type { MemberId, Rng, Term } from "../base/index.ts";
import type { RaftLimits } from "./config.ts";
import type { Message } from "./message.ts";
import { ReadForwarder } from "./read-index.ts";

/** Where a flush goes. */
export interface ForwardTarget {
  readonly self: MemberId;
  readonly leader: MemberId;
  readonly term: Term;
  readonly limits: RaftLimits;
  readonly sendNow: Message[];
}

export class Forwards {
  readonly reads: ReadForwarder;
  #proposals: Uint8Array[] = [];
  #proposalBytes = 0;
  #proposalTicks = 0;

  constructor(rng: Rng) {
    this.reads = new ReadForwarder(rng);
  }

  get isDue(): boolean {
    return this.#proposals.length > 0 || this.reads.isDue;
  }

  /** False when it would be too much at once. */
  addProposal(data: Uint8Array, bytesMax: number): boolean {
    const bytes = this.#proposalBytes + data.length;
    if (bytes > bytesMax && this.#proposals.length > 0) {
      return false;
    }
    this.#proposals.push(data);
    this.#proposalBytes = bytes;
    return true;
  }

  /** Takes back what was not sent: this member leads now. */
  takeProposals(): readonly Uint8Array[] {
    const proposals = this.#proposals;
    this.#proposals = [];
    this.#proposalBytes = 0;
    this.#proposalTicks = 0;
    return proposals;
  }

  /** Gives up what found no leader for `timeoutTicks`; returns how many proposals that loses. */
  tick(timeoutTicks: number, readsDropped: number[]): number {
    this.reads.tick(timeoutTicks, readsDropped);
    if (this.#proposals.length === 0) {
      return 0;
    }
    this.#proposalTicks++;
    return this.#proposalTicks < timeoutTicks ? 0 : this.takeProposals().length;
  }

  flush(target: ForwardTarget): void {
    if (this.#proposals.length > 0) {
      this.#flushProposals(target);
    }
    if (this.reads.isDue) {
      const { self: from, leader: to, term } = target;
      const context = this.reads.take();
      target.sendNow.push({ kind: "readIndexRequest", from, to, term, context });
    }
  }

  #flushProposals(target: ForwardTarget): void {
    const { self: from, leader: to, term, limits, sendNow } = target;
    let proposals: Uint8Array[] = [];
    let bytes = 0;
    for (const data of this.takeProposals()) {
      if (proposals.length > 0 && bytes + data.length > limits.messageSizeBytesMax) {
        sendNow.push({ kind: "proposeForward", from, to, term, proposals });
        proposals = [];
        bytes = 0;
      }
      proposals.push(data);
      bytes += data.length;
    }
    sendNow.push({ kind: "proposeForward", from, to, term, proposals });
  }
}
