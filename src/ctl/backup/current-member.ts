// Selects the members that may be backed up: those with every acknowledged write and no corruption.

import { grpcStatus, utf8 } from "../../base/index.ts";
import { type Client, ClientError } from "../../client/transport/index.ts";
import type { StatusResponse } from "../../wire/index.ts";
import type { Context } from "../command-line/context.ts";
import { CommandError, exitCodes, isUnanswered, systemText } from "../command-line/failure.ts";

const rescue = "`snapshot save --without-quorum` saves what a member has, which may be older";

/**
 * Resolves once the member has applied all that was acknowledged before, which a linearizable read
 * shows. A learner serves none, so its snapshot must require a leader. `client` knows no other
 * endpoint.
 */
export async function confirmCurrent(client: Client, endpoint: string): Promise<StatusResponse> {
  // First, so that a member that is down is not reported as lacking a quorum.
  const status = await client.status(endpoint);
  if (!(status.isLearner ? status.leader !== 0n : await answersRead(client))) {
    throw new CommandError(exitCodes.error, "the member is not in touch with a majority", rescue);
  }
  return status;
}

async function answersRead(client: Client): Promise<boolean> {
  try {
    await client.range({ key: utf8("health"), countOnly: true });
    return true;
  } catch (error) {
    if (
      error instanceof ClientError &&
      (isUnanswered(error) || error.status === grpcStatus.unavailable)
    ) {
      return false;
    }
    throw error;
  }
}

/** The endpoints that may be backed up, in order. Throws if there is none. */
export async function fitEndpoints(context: Context): Promise<readonly string[]> {
  const probes = await Promise.all(context.endpoints.map((each) => probe(context, each)));
  const fit = probes.filter((each) => each.failure === undefined);
  if (fit.length === 0) {
    throw noBackup(probes);
  }
  // A member that has lost its disk may have begun an empty cluster of its own.
  if (new Set(fit.map(({ clusterId }) => clusterId)).size > 1) {
    const named = fit.map(({ endpoint, clusterId }) => `${endpoint}: ${clusterId}`);
    throw new CommandError(
      exitCodes.error,
      `the endpoints belong to different clusters (${named.join("; ")})`,
      "name the members of one cluster; `doctor` tells more",
    );
  }
  return fit.map(({ endpoint }) => endpoint);
}

export interface Attempt {
  readonly endpoint: string;
  readonly failure?: unknown;
}

export function noBackup(attempts: readonly Attempt[]): CommandError {
  const reasons = attempts.map(({ endpoint, failure }) => `${endpoint}: ${systemText(failure)}`);
  const hint = attempts.map(({ failure }) => (failure as CommandError).hint).find(Boolean);
  return new CommandError(exitCodes.error, `no member gave a backup (${reasons.join("; ")})`, hint);
}

async function probe(
  context: Context,
  endpoint: string,
): Promise<Attempt & { clusterId?: string }> {
  const client = context.connectTo([endpoint]);
  try {
    const { header, errors } = await confirmCurrent(client, endpoint);
    const ownAlarm = new RegExp(`memberID:${header?.memberId} +alarm:CORRUPT`);
    const isCorrupt = errors.some((text) => ownAlarm.test(text));
    return isCorrupt
      ? { endpoint, failure: new Error("the member has a CORRUPT alarm") }
      : { endpoint, clusterId: (header?.clusterId ?? 0n).toString(16) };
  } catch (failure) {
    return { endpoint, failure };
  } finally {
    client.close();
  }
}
