// The source or destination of a mirror or an import. Calls are retried with backoff while that
// cluster is unavailable.

import { setTimeout as sleep } from "node:timers/promises";
import { grpcStatus } from "../../../base/index.ts";
import { type Client, ClientClosedError, ClientError } from "../../../client/transport/index.ts";
import { callFailure, exitCodes } from "../../command-line/failure.ts";

export interface SideOptions {
  readonly signal: AbortSignal;
  /** Reports that the cluster has become unavailable, or available again. */
  readonly tell: (text: string) => void;
}

const retryMsMin = 100;
const retryMsMax = 3_000;

const transient: ReadonlySet<number> = new Set([
  grpcStatus.unavailable,
  grpcStatus.deadlineExceeded,
  grpcStatus.cancelled,
]);

/** The client is closed when another call has ended the command. */
function isTransient(error: ClientError): boolean {
  const { status, code } = error;
  return (
    !(error instanceof ClientClosedError) && (transient.has(status) || code === "tooManyRequests")
  );
}

export class MirrorSide {
  readonly #name: "source" | "destination";
  readonly #client: Client;
  readonly #options: SideOptions;
  #isUnavailable = false;

  constructor(name: "source" | "destination", client: Client, options: SideOptions) {
    this.#name = name;
    this.#client = client;
    this.#options = options;
  }

  /** `call` must be idempotent. A permanent error rejects with CommandError. */
  async call<T>(call: (client: Client) => Promise<T>): Promise<T> {
    const { signal, tell } = this.#options;
    for (let waitMs = retryMsMin; ; waitMs = Math.min(2 * waitMs, retryMsMax)) {
      signal.throwIfAborted();
      try {
        const result = await call(this.#client);
        if (this.#isUnavailable) {
          this.#isUnavailable = false;
          tell(`the ${this.#name} answers again`);
        }
        return result;
      } catch (error) {
        if (!(error instanceof ClientError)) {
          throw error;
        }
        if (!isTransient(error)) {
          throw callFailure(error, exitCodes.error, (text) => `the ${this.#name}: ${text}`);
        }
        if (!this.#isUnavailable) {
          this.#isUnavailable = true;
          tell(`the ${this.#name} does not answer, trying again (${error.message})`);
        }
        await sleep(waitMs, undefined, { signal });
      }
    }
  }
}
