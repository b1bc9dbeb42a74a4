// Proposes the removal of this member's clients from the replicated wait queues.
//
// Removals are batched until the end of the event loop tick, and retried until they succeed: a
// stale position holds up its queue.

import { type Clock, type ErrorCode, QuorateError } from "../../../base/index.ts";
import type { RedisPlace, RedisTransaction } from "../../../wire/index.ts";
import { nameOf } from "../commands/blocking/wait-queues.ts";
import { errorReplyOf } from "../errors.ts";
import type { WaitPosition, WaitQueueLog } from "./contract.ts";

/** In one entry of the log. */
const positionsMax = 2_000;
const bytesMax = 256 * 1024;
const retryMs = 1_000;
/** A retry cannot help after these. */
const finalCodes = new Set<ErrorCode>(["stopped", "requestTooLarge"]);

type Propose = (request: Partial<Pick<RedisTransaction, "left" | "passed">>) => Promise<unknown>;

export class WaitQueueProposer implements WaitQueueLog {
  readonly #clock: Pick<Clock, "soon" | "after">;
  readonly #memberStart: () => string;
  readonly #propose: Propose;
  readonly #pending: RedisPlace[] = [];
  /** Each once, however often it is left during an outage. */
  readonly #failed = new Map<string, RedisPlace>();

  constructor(clock: Pick<Clock, "soon" | "after">, memberStart: () => string, propose: Propose) {
    this.#clock = clock;
    this.#memberStart = memberStart;
    this.#propose = propose;
  }

  get memberStart(): string {
    return this.#memberStart();
  }

  leave(positions: readonly WaitPosition[]): void {
    for (const { databaseIndex, key, purpose, ticket } of positions) {
      const position = { databaseIndex, key, purpose, ticket, member: this.memberStart };
      if (this.#pending.push(position) === 1) {
        this.#clock.soon(() => this.#flush());
      }
    }
  }

  skip(position: RedisPlace): void {
    // If it fails, the member that watches the queue asks again.
    this.#propose({ passed: [position] }).catch(errorReplyOf);
  }

  #flush(): void {
    while (this.#pending.length > 0) {
      let bytes = 0;
      const end = this.#pending.findIndex(({ key }) => (bytes += key.length) > bytesMax);
      const count = end < 0 ? positionsMax : Math.min(positionsMax, Math.max(1, end));
      const left = this.#pending.splice(0, count);
      this.#propose({ left }).catch((error: unknown) => {
        errorReplyOf(error);
        if (!(error instanceof QuorateError && finalCodes.has(error.code))) {
          this.#retryLater(left);
        }
      });
    }
  }

  #retryLater(positions: readonly RedisPlace[]): void {
    if (this.#failed.size === 0) {
      this.#clock.after(retryMs, () => {
        this.leave([...this.#failed.values()]);
        this.#failed.clear();
      });
    }
    positions.forEach((each) => this.#failed.set(`${each.ticket} ${nameOf(each)}`, each));
  }
}
