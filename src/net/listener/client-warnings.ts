// Rate-limited warnings about clients: each message once a minute at most, with its count.

import type { Logger } from "../../base/index.ts";

const quietMs = 60_000;

export class ClientWarnings {
  readonly #logger: Logger;
  readonly #countField: string;
  readonly #lines = new Map<string, { readonly sinceMs: number; untold: number }>();

  constructor(logger: Logger, countField = "count") {
    this.#logger = logger;
    this.#countField = countField;
  }

  /** Messages are remembered, so a client must not choose more of them than their numbers. */
  warn(message: string, remoteAddress: string): void {
    const nowMs = performance.now();
    const kind = message.replace(/\d+/g, "");
    const line = this.#lines.get(kind);
    if (line !== undefined && nowMs - line.sinceMs < quietMs) {
      line.untold++;
      return;
    }
    this.#lines.set(kind, { sinceMs: nowMs, untold: 0 });
    const count = (line?.untold ?? 0) + 1;
    this.#logger.warn({ "remote-addr": remoteAddress, [this.#countField]: count }, message);
  }
}

export function closedMessage(cause: string): string {
  return `closed the connection of a client: ${cause}`;
}
