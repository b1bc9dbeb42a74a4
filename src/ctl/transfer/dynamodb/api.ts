// What the cluster and a source endpoint have in common: DynamoDB's API, its errors, and backoff.

import { setTimeout as sleep } from "node:timers/promises";
import { CommandError, exitCodes, failIfInterrupted } from "../../command-line/failure.ts";
import { visibleLine } from "../../output/visible.ts";

export type Json = Readonly<Record<string, unknown>>;

export interface TableApi {
  /** Repeats what may succeed later. Rejects with CommandError. */
  call<Reply = Json>(operation: string, input: Json): Promise<Reply>;
}

/** An error reply. */
export class ApiError extends CommandError {
  /** Such as "ResourceNotFoundException". */
  readonly type: string;
  readonly status: number;

  constructor(server: string, status: number, type: string, message: string, hint?: string) {
    super(exitCodes.error, `${server}: ${visibleLine(`${type}: ${message}`)}`, hint);
    this.type = type;
    this.status = status;
  }

  /** The request was refused before anything was done, and may be sent again. */
  get isThrottling(): boolean {
    return /^(?:Throttling|ProvisionedThroughputExceeded|RequestLimitExceeded)/.test(this.type);
  }
}

export function isApiError(error: unknown, type: string): boolean {
  return error instanceof ApiError && error.type === type;
}

export function isJsonObject(value: unknown): value is Json {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A table with little capacity serves one page in minutes. */
const throttledMsMax = 600_000;
const firstPauseMs = 50;
const pauseMsMax = 5_000;

/** Repeats `attempt` while it is throttled, and after other errors for as long as `patienceMs`. */
export async function withBackoff<T>(
  attempt: () => Promise<T>,
  patienceMs: (error: unknown) => number,
  interruption: AbortSignal,
): Promise<T> {
  const startedMs = performance.now();
  for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    try {
      failIfInterrupted(interruption);
      return await attempt();
    } catch (error) {
      failIfInterrupted(interruption);
      const isThrottled = error instanceof ApiError && error.isThrottling;
      if (performance.now() - startedMs >= (isThrottled ? throttledMsMax : patienceMs(error))) {
        throw error;
      }
    }
    const jitteredMs = (pauseMs * (1 + Math.random())) / 2;
    await sleep(jitteredMs, undefined, { signal: interruption }).catch(() => undefined);
  }
}

/**
 * Runs `count` workers to their ends. After the first failure `stop` aborts, and that failure is
 * thrown once no worker is left, so that nothing happens after it has been reported.
 */
export async function inParallel(
  count: number,
  work: (worker: number, stop: AbortSignal) => Promise<void>,
): Promise<void> {
  const stop = new AbortController();
  await Promise.all(
    Array.from({ length: count }, (_, worker) =>
      work(worker, stop.signal).catch((error: unknown) => stop.abort(error)),
    ),
  );
  stop.signal.throwIfAborted();
}

export function itemsText(count: number): string {
  return `${count} item${count === 1 ? "" : "s"}`;
}
