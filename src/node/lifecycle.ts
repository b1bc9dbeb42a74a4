// Tracks whether a node is running, stopping or has failed.

import { adviceToRejoin, CorruptionError, type Logger, QuorateError } from "../base/index.ts";

export class Lifecycle {
  readonly #logger: Logger;
  readonly #onFailure: (error: unknown) => void;
  readonly #failed = Promise.withResolvers<void>();
  #failure: { readonly reason: unknown } | undefined;
  #stopping: Promise<void> | undefined;

  constructor(logger: Logger, onFailure: (error: unknown) => void) {
    this.#logger = logger;
    this.#onFailure = onFailure;
  }

  /** The node has stopped, or is about to. */
  get isOver(): boolean {
    return this.#stopping !== undefined || this.#failure !== undefined;
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  checkRunning(): void {
    if (this.isOver) {
      throw new QuorateError("stopped");
    }
  }

  /** Waits for `work`, but rejects if the node fails or stops meanwhile. */
  async whileRunning(work: Promise<void>): Promise<void> {
    await Promise.race([work, this.#failed.promise]);
    if (this.#failure !== undefined) {
      throw this.#failure.reason;
    }
    this.checkRunning();
  }

  /** Runs `shutDown` once. Up to its first `await` the node still runs, so it can propose. */
  stop(shutDown: () => Promise<void>): Promise<void> {
    this.#stopping ??= shutDown();
    return this.#stopping;
  }

  /** Reports a fatal error. Only the first one counts. */
  readonly fail = (error: unknown): void => {
    if (this.isOver) {
      return;
    }
    this.#failure = { reason: error };
    this.#failed.resolve();
    const advice = error instanceof CorruptionError ? `. ${adviceToRejoin}` : "";
    this.#logger.error({ err: error }, `the node stops${advice}`);
    this.#onFailure(error);
  };
}
