// Slows down the guessing of passwords. Failures count for a name at an address, so that one
// client's mistakes lock out no other user behind the same proxy. A higher bound for the address as
// a whole limits the bcrypt work of whoever tries many names.

import { hash } from "node:crypto";
import type { Clock } from "../../base/index.ts";

export const failuresMax = 5;
export const failuresWindowMs = 10_000;
const hostFailuresMax = 5 * failuresMax;
export const hostsMax = 10_000;

interface Failure {
  /** A digest, since a name may be as long as a request. */
  readonly name: string;
  readonly untilMs: number;
}

export class FailedLogins {
  readonly #clock: Clock;
  readonly #byHost = new Map<string, readonly Failure[]>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `pending` further passwords for the name are being compared, and may fail too. */
  mustWait(host: string, name: string, pending = 0): boolean {
    const recent = this.#recent(host);
    const digest = recent.length === 0 ? "" : digestOf(name);
    const ofName = recent.filter((failure) => failure.name === digest);
    return recent.length >= hostFailuresMax || ofName.length + pending >= failuresMax;
  }

  /** Only for a login that need not wait, which bounds the list. */
  add(host: string, name: string): void {
    const recent = this.#recent(host);
    const untilMs = this.#clock.monotonicMs() + failuresWindowMs;
    this.#byHost.delete(host);
    dropOldest(this.#byHost, hostsMax);
    this.#byHost.set(host, [...recent, { name: digestOf(name), untilMs }]);
  }

  #recent(host: string): readonly Failure[] {
    const nowMs = this.#clock.monotonicMs();
    return (this.#byHost.get(host) ?? []).filter(({ untilMs }) => untilMs > nowMs);
  }
}

function digestOf(name: string): string {
  return hash("sha256", name, "base64");
}

/** Evicts so that one more entry fits. */
export function dropOldest(map: Map<string, unknown>, sizeMax: number): void {
  if (map.size >= sizeMax) {
    const [oldest = ""] = map.keys();
    map.delete(oldest);
  }
}
