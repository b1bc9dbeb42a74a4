// Times one kind of operation on the disk while it is in progress, and logs one that hangs. It
// counts ticks, so the disk is not blamed for the time in which the process was paused.

import type { Logger } from "../../base/index.ts";
import type { NodeConfig } from "../devices.ts";

/** An operation that lasts this many election timeouts counts as hanging. */
const stalledTimeouts = 5;

export class PendingOperation {
  readonly #name: string;
  readonly #tickMs: number;
  readonly #stalledMs: number;
  readonly #logger: Logger;
  #operation: object | undefined;
  #elapsedMs = 0;
  /** The longest times in this period of `#stalledMs` and in the one before. */
  #slowestMs = 0;
  #slowestBeforeMs = 0;
  #periodMs = 0;

  constructor(name: string, config: NodeConfig, logger: Logger) {
    this.#name = name;
    this.#tickMs = config.heartbeatIntervalMs;
    this.#stalledMs = stalledTimeouts * config.electionTimeoutMs;
    this.#logger = logger;
  }

  get elapsedMs(): number {
    return this.#elapsedMs;
  }

  /** Of recent operations, and the one in progress. */
  get slowestMs(): number {
    return Math.max(this.#slowestMs, this.#slowestBeforeMs);
  }

  get hangs(): boolean {
    return this.#elapsedMs >= this.#stalledMs;
  }

  /** `operation` is the oldest one in progress; only its identity counts. */
  tick(operation: object | undefined): void {
    const beforeMs = this.#elapsedMs;
    const goesOn = operation !== undefined && operation === this.#operation;
    this.#operation = operation;
    this.#elapsedMs = goesOn ? beforeMs + this.#tickMs : 0;
    this.#noteSlowest();
    if (beforeMs < this.#stalledMs && this.hangs) {
      this.#logger.warn({ operation: this.#name, elapsedMs: this.#elapsedMs }, "the disk hangs");
    } else if (beforeMs >= this.#stalledMs && !goesOn) {
      this.#logger.info({ operation: this.#name, elapsedMs: beforeMs }, "the disk answers again");
    }
  }

  #noteSlowest(): void {
    this.#periodMs += this.#tickMs;
    if (this.#periodMs >= this.#stalledMs) {
      this.#slowestBeforeMs = this.#slowestMs;
      this.#slowestMs = 0;
      this.#periodMs = 0;
    }
    this.#slowestMs = Math.max(this.#slowestMs, this.#elapsedMs);
  }
}
