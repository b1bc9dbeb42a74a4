// Logs who has changed users, rights, members or settings, removed data wholesale or taken a
// backup. The member that was asked writes the line, and remembers the latest ones for the
// dashboard.

import { fromUtf8, TokenBucket, utf8 } from "../../base/index.ts";
import { type AuditEvent, AuditEvents } from "../../wire/index.ts";
import type { Audit } from "../handle.ts";
import type { Parts } from "../parts.ts";
import { forwardedCall } from "../peers/forwarding.ts";

const eventsMax = 500;
const textLengthMax = 512;
const answerTimeoutMs = 1_000;
/** Anybody can cause failures, and must not fill the disk with them. */
const failuresBurst = 100;
const failuresPerSecond = 10;

export class AuditTrail implements Audit {
  readonly #parts: Parts<"clock" | "logger" | "network">;
  readonly #events: AuditEvent[] = [];
  readonly #failures = new TokenBucket(failuresBurst, failuresPerSecond);
  #omittedCount = 0;

  constructor(parts: Parts<"clock" | "logger" | "network">) {
    this.#parts = parts;
  }

  record({ protocol, action, subject, user, address, outcome }: Omit<AuditEvent, "atMs">): void {
    const { clock, logger } = this.#parts;
    if (outcome !== "ok" && !this.#failures.take(clock.monotonicMs())) {
      this.#omittedCount++;
      return;
    }
    const fields = { protocol, action, subject: shortened(subject), user, address, outcome };
    logger.info(fields, "audit");
    this.#events.push({ atMs: Math.floor(clock.wallMs()), ...fields });
    this.#events.splice(0, this.#events.length - eventsMax);
  }

  /** To be called about once a second, or more often. */
  tick(nowMs: number): void {
    if (this.#omittedCount > 0 && this.#failures.take(nowMs)) {
      this.#parts.logger.warn({ count: this.#omittedCount }, "audit: failed attempts are left out");
      this.#omittedCount = 0;
    }
  }

  async recent(): Promise<AuditEvent[]> {
    const { network } = this.#parts;
    const asked = network
      .links()
      .filter(({ connected }) => connected)
      .map(({ id }) =>
        network
          .request(id, forwardedCall.auditEvents, new Uint8Array(0), answerTimeoutMs)
          .then((answer) => AuditEvents.decode(answer).events),
      );
    const others = (await Promise.allSettled(asked)).flatMap((each) =>
      each.status === "fulfilled" ? each.value : [],
    );
    return [...this.#events, ...others].sort((a, b) => a.atMs - b.atMs).slice(-eventsMax);
  }

  answer(): Uint8Array {
    return AuditEvents.encode({ events: this.#events });
  }
}

/** A copy, which keeps no long text in memory. */
function shortened(text: string): string {
  const kept = text.length > textLengthMax ? `${text.slice(0, textLengthMax)}…` : text;
  return fromUtf8(utf8(kept));
}
