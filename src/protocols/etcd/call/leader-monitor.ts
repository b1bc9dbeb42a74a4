// Ends the streams of clients that require a leader (metadata `hasleader: true`) when there is
// none.
//
// While there is no leader, new calls are refused at once. Open streams are closed only after
// three election timeouts without a leader, so that a normal election does not interrupt them.
// Both rules are etcd's. Watches also end when this member's disk hangs: they would fall just as
// silent.

import { noMember, QuorateError, type Timer } from "../../../base/index.ts";
import { RpcError } from "../../../net/http2/index.ts";
import type { ApiContext } from "./context.ts";
import type { InterceptedStream } from "./intercepted-stream.ts";

const roundsWithoutLeaderMax = 3;

export class LeaderMonitor {
  readonly #api: ApiContext;
  /** With whether each needs the disk. */
  readonly #streams = new Map<InterceptedStream, boolean>();
  #roundsWithoutLeader = 0;
  #timer: Timer | undefined;

  constructor(api: ApiContext) {
    this.#api = api;
  }

  get hasLeader(): boolean {
    return this.#api.handle.standing.leader !== noMember;
  }

  /** Ends the stream when the leader is gone for long, or when a disk that it needs hangs. */
  watch(stream: InterceptedStream, needsDisk: boolean): void {
    stream.onOver(() => {
      this.#streams.delete(stream);
      this.#stopWhenIdle();
    });
    this.#streams.set(stream, needsDisk);
    this.#timer ??= this.#nextRound();
  }

  close(): void {
    this.#streams.clear();
    this.#stopWhenIdle();
  }

  #nextRound(): Timer {
    return this.#api.clock.after(this.#api.options.electionTimeoutMs, () => this.#round());
  }

  #round(): void {
    this.#roundsWithoutLeader = this.hasLeader ? 0 : this.#roundsWithoutLeader + 1;
    const isLeaderLost = this.#roundsWithoutLeader >= roundsWithoutLeaderMax;
    if (isLeaderLost || this.#api.handle.isStalled) {
      const error = new QuorateError("noLeader");
      for (const [stream, needsDisk] of [...this.#streams]) {
        if (isLeaderLost || needsDisk) {
          stream.abort(new RpcError(error.status, error.message));
        }
      }
    }
    this.#timer = this.#streams.size > 0 ? this.#nextRound() : undefined;
  }

  #stopWhenIdle(): void {
    if (this.#streams.size === 0) {
      this.#timer?.cancel();
      this.#timer = undefined;
      this.#roundsWithoutLeader = 0;
    }
  }
}
