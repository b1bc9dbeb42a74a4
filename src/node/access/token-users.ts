// Resolves simple tokens to users, and expires them by this member's clock.

import type { Parts } from "../parts.ts";
import type { Startup } from "../startup.ts";

/** How long a simple token lives unused (etcd's --auth-token-ttl). */
const ttlMsDefault = 300_000;

export class TokenUsers {
  readonly #parts: Parts<"clock" | "machine">;
  readonly #startup: Pick<Startup, "isCurrent">;
  readonly #ttlMs: number;

  constructor(parts: Parts<"config" | "clock" | "machine">, startup: Pick<Startup, "isCurrent">) {
    this.#parts = parts;
    this.#startup = startup;
    this.#ttlMs = parts.config.authTokenTtlMs ?? ttlMsDefault;
  }

  userOf(token: string): string | undefined {
    const { clock, machine } = this.#parts;
    return this.#startup.isCurrent
      ? machine.state.auth.tokens.use(token, clock.monotonicMs(), this.#ttlMs)
      : undefined;
  }

  expire(nowMs: number): void {
    this.#parts.machine.state.auth.tokens.expire(nowMs, this.#ttlMs);
  }
}
