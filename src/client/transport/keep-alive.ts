// Renews a lease, once or for as long as it lives, at whichever endpoint answers.

import { setTimeout as sleep } from "node:timers/promises";
import { grpcStatus } from "../../base/index.ts";
import type { LeaseKeepAliveResponse } from "../../wire/index.ts";
import type { CallOptions, Channels } from "./channels.ts";
import { ClientError } from "./client-error.ts";
import type { Renewals } from "./renewals.ts";
import { timerMs } from "./timers.ts";
import { isStaleToken } from "./tokens.ts";

const retryPauseMs = 100;
/** Until a reply has told how long the lease lives. */
const firstTimeoutMs = 5_000;

/**
 * Renews once, on whichever endpoint answers: each gets half of the time that is left. A lease that
 * is gone has a TTL of 0 in the reply.
 */
export async function keepAliveOnce(
  channels: Channels,
  renewals: Renewals,
  id: bigint,
  options: CallOptions,
): Promise<LeaseKeepAliveResponse> {
  const { signal, deadlineMs = 0 } = channels.limitsOf(options);
  const others = channels.endpoints.length > 1;
  for (;;) {
    const leftMs = deadlineMs - performance.now();
    const shareMs = others && leftMs > 2 * retryPauseMs ? leftMs / 2 : leftMs;
    try {
      return await renewals.renew(id, { signal, deadlineMs: performance.now() + shareMs });
    } catch (error) {
      if (!(error instanceof ClientError) || signal?.aborted === true || !isTransient(error)) {
        throw error;
      }
      if (channels.closed || performance.now() + retryPauseMs >= deadlineMs) {
        throw error;
      }
      await sleep(retryPauseMs, undefined, { signal }).catch(() => {});
    }
  }
}

function isTransient(error: ClientError): boolean {
  return (
    error.status === grpcStatus.unavailable ||
    error.status === grpcStatus.deadlineExceeded ||
    error.status === grpcStatus.internal ||
    error.status === grpcStatus.cancelled ||
    error.code === "tooManyRequests" ||
    isStaleToken(error)
  );
}

/**
 * Renews at a third of the TTL until the lease is gone or the loop is left; yields each reply with
 * a TTL above 0. What fails for a while is tried again until the lease must have expired.
 */
export async function* keepAlive(
  channels: Channels,
  renewals: Renewals,
  id: bigint,
  options: CallOptions,
): AsyncGenerator<LeaseKeepAliveResponse, void> {
  let expiresAtMs = Number.POSITIVE_INFINITY;
  while (options.signal?.aborted !== true) {
    const sentAtMs = performance.now();
    const leftMs = expiresAtMs - sentAtMs;
    const patienceMs = Number.isFinite(leftMs) ? leftMs : firstTimeoutMs;
    const timeoutMs = Math.min(options.timeoutMs ?? patienceMs, leftMs);
    const reply = await keepAliveOnce(channels, renewals, id, { ...options, timeoutMs });
    if (reply.ttl <= 0) {
      return;
    }
    expiresAtMs = sentAtMs + reply.ttl * 1000;
    yield reply;
    const pauseMs = timerMs((reply.ttl * 1000) / 3);
    await sleep(pauseMs, undefined, { signal: options.signal }).catch(() => {});
  }
}
