// The users of simple tokens, by this member's clock.

import type { Clock } from "../../base/index.ts";
import type { CatchUp } from "../loop/catch-up.ts";
import type { MemberCore } from "../loop/member-core.ts";

/** How long a simple token lives unused, milliseconds (etcd's --auth-token-ttl). */
const ttlMsDefault = 300_000;

export class TokenUsers {
  readonly #core: MemberCore;
  readonly #catchUp: CatchUp;
  readonly #clock: Clock;
  readonly #ttlMs: number;

  constructor(core: MemberCore, catchUp: CatchUp, clock: Clock, ttlMs: number = ttlMsDefault) {
    this.#core = core;
    this.#catchUp = catchUp;
    this.#clock = clock;
    this.#ttlMs = ttlMs;
  }

  userOf(token: string): string | undefined {
    const { tokens } = this.#core.machine.state.auth;
    return this.#catchUp.isCurrent
      ? tokens.use(token, this.#clock.monotonicMs(), this.#ttlMs)
      : undefined;
  }

  expire(nowMs: number): void {
    this.#core.machine.state.auth.tokens.expire(nowMs, this.#ttlMs);
  }
}
