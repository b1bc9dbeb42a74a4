// Asks all members for the hash of one of their stores at one revision. A member computes its hash
// in the background, so it is asked until the result is there. Hashes are comparable only if the
// compacted revisions are equal too.

import { DecodeError, toRevision } from "../../base/index.ts";
import type { Clock, MemberId, Revision } from "../../base/index.ts";
import type { PeerNetwork } from "../../peer/contract.ts";
import { MessageReader, MessageWriter } from "../peers/message-fields.ts";
import type { forwardedCall } from "../peers/forwarding.ts";
import type { HashResult } from "../handle.ts";

const askTimeoutMs = 5_000;
const askAgainMs = 500;
/** A member that has not hashed its store by then is left out, milliseconds. */
const answerWithinMs = 30 * 60_000;
/** How long a member keeps what it was asked for. */
const jobsMax = 4;
const answerKinds = ["pending", "done", "failed"] as const;

export interface HashExchangeNode {
  readonly self: MemberId;
  /** Of the store that is compared. */
  revision(): Revision;
  /** Computes it at low priority. */
  hash(revision: Revision): Promise<HashResult>;
}

export interface HashCall {
  readonly revision: Revision;
  /** Tells one check from another, which may find a store compacted or damaged since. */
  readonly check: number;
}

export type HashAnswer = "pending" | "failed" | Pick<HashResult, "hash" | "compactedRevision">;

interface Job extends HashCall {
  state: HashAnswer;
}

export interface MemberHash {
  readonly id: MemberId;
  readonly hash: number;
  readonly compactedRevision: Revision;
}

export class HashExchange {
  readonly #node: HashExchangeNode;
  readonly #network: PeerNetwork;
  readonly #clock: Clock;
  readonly #kind: typeof forwardedCall.hashKv | typeof forwardedCall.hashData;
  #jobs: Job[] = [];
  #stopped = false;

  /** `kind` is the call that asks for this store. */
  constructor(
    node: HashExchangeNode,
    network: PeerNetwork,
    clock: Clock,
    kind: typeof forwardedCall.hashKv | typeof forwardedCall.hashData,
  ) {
    this.#node = node;
    this.#network = network;
    this.#clock = clock;
    this.#kind = kind;
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Answers another member, or this one, at once: the hash at a revision, or "not yet". */
  answer(body: Uint8Array): Uint8Array {
    return encodeHashAnswer(this.#jobOf(decodeHashCall(body)).state);
  }

  /**
   * The hashes of those members whose store was compacted as far as this one's; the others are
   * away, or compacting just then. Stops waiting when `wanted` no longer holds.
   */
  async compare(
    members: readonly MemberId[],
    revision: Revision,
    wanted: () => boolean,
  ): Promise<MemberHash[]> {
    const call = encodeHashCall({ revision, check: Math.floor(this.#clock.wallMs()) });
    const answers = await Promise.all(members.map((id) => this.#ask(id, call, wanted)));
    const own = answers.find((answer) => answer?.id === this.#node.self);
    return answers.filter(
      (answer): answer is MemberHash =>
        answer !== undefined && answer.compactedRevision === own?.compactedRevision,
    );
  }

  /** What the check has asked for already, or a walk that begins now. */
  #jobOf({ revision, check }: HashCall): Job {
    const known = this.#jobs.find((job) => job.revision === revision && job.check === check);
    if (known !== undefined) {
      return known;
    }
    const job: Job = { revision, check, state: "pending" };
    if (revision > this.#node.revision()) {
      // Not applied here yet; whoever asks will ask again.
      return job;
    }
    this.#jobs = [...this.#jobs, job].slice(-jobsMax);
    this.#node.hash(revision).then(
      (result) => {
        job.state = result;
      },
      () => {
        job.state = "failed";
      },
    );
    return job;
  }

  async #ask(
    to: MemberId,
    call: Uint8Array,
    wanted: () => boolean,
  ): Promise<MemberHash | undefined> {
    const endMs = this.#clock.monotonicMs() + answerWithinMs;
    const request = (): Promise<Uint8Array> =>
      to === this.#node.self
        ? Promise.resolve(this.answer(call))
        : this.#network.request(to, this.#kind, call, askTimeoutMs);
    while (!this.#stopped && wanted() && this.#clock.monotonicMs() < endMs) {
      // A member without a valid answer cannot be compared.
      const answer = await request()
        .then(decodeHashAnswer)
        .catch(() => "failed" as const);
      if (answer === "failed") {
        return undefined;
      }
      if (answer !== "pending") {
        return { id: to, ...answer };
      }
      await new Promise<void>((resolve) => {
        this.#clock.after(askAgainMs, resolve);
      });
    }
    return undefined;
  }
}

/** Revision and the check's number, 8 bytes each. */
export function encodeHashCall({ revision, check }: HashCall): Uint8Array {
  const sink = new MessageWriter(16);
  sink.counter(revision);
  sink.counter(check);
  return sink.finish();
}

/** Throws DecodeError. */
export function decodeHashCall(bytes: Uint8Array): HashCall {
  const cursor = new MessageReader(bytes);
  const revision = toRevision(cursor.u64());
  const check = cursor.u64();
  cursor.end();
  return { revision, check };
}

/** What is known (1 byte), then the hash (4) and the compacted revision (8), or zeros. */
export function encodeHashAnswer(answer: HashAnswer): Uint8Array {
  const isDone = typeof answer !== "string";
  const sink = new MessageWriter(13);
  sink.u8(answerKinds.indexOf(isDone ? "done" : answer));
  sink.u32(isDone ? answer.hash : 0);
  sink.counter(isDone ? answer.compactedRevision : 0);
  return sink.finish();
}

/** Throws DecodeError. */
export function decodeHashAnswer(bytes: Uint8Array): HashAnswer {
  const cursor = new MessageReader(bytes);
  const kind = answerKinds[cursor.byte()];
  const hash = cursor.u32();
  const compactedRevision = toRevision(cursor.u64());
  cursor.end();
  if (kind === undefined) {
    throw new DecodeError("a hash answer of an unknown kind");
  }
  return kind === "done" ? { hash, compactedRevision } : kind;
}
