// Finds the keys of Redis and Memcached clients, and tables, which etcd's API does not show. A full
// export or mirror must not silently omit them.

import { setTimeout as sleep } from "node:timers/promises";
import { MetricsText } from "../../base/index.ts";
import { type Arguments, type Context, isSet } from "../command-line/context.ts";
import { CommandError, exitCodes, orFail, textOf } from "../command-line/failure.ts";
import { boolFlag, type VerbFlag } from "../command-line/verb.ts";
import { metricsText } from "../doctor/member-metrics.ts";

export const etcdOnlyFlag: VerbFlag = boolFlag(
  "etcd-only",
  "Copy etcd's keys although Redis, Memcached or DynamoDB clients have data too; implied by a prefix",
);

/** A member counts keys that are not in its memory asynchronously, for the next scrape. */
const countingMs = 500;

/** Rejects with CommandError unless a prefix or the flag chooses etcd's keys, or they are all. */
export async function refuseOtherProtocols(
  context: Context,
  argv: Arguments,
  prefix: string,
): Promise<void> {
  if (prefix !== "" || isSet(argv, "etcd-only")) {
    return;
  }
  const contents = await otherContentsOf(context);
  if (contents !== "") {
    throw notCopied(contents);
  }
}

export function notCopied(contents: string): CommandError {
  return new CommandError(
    exitCodes.error,
    `the source also has ${contents}, which this command does not copy`,
    "snapshot save copies everything, export --redis Redis' keys, and export --dynamodb a table; --etcd-only goes on without them",
  );
}

/** Describes what the cluster has beside etcd's keys; empty if there is nothing. */
export async function otherContentsOf(context: Context): Promise<string> {
  // So that a cluster which cannot be reached fails as for any other command.
  await orFail(context.client.memberList({}));
  let metrics = await readMetrics(context);
  const sizes = ["quorate_data_size_in_use_bytes", "quorate_dynamodb_size_in_use_bytes"];
  if (contentsOf(metrics) === "" && sizes.some((name) => (metrics.sum(name) ?? 0) > 0)) {
    await sleep(countingMs);
    metrics = await readMetrics(context);
  }
  return contentsOf(metrics);
}

/** From the first endpoint that serves metrics. */
async function readMetrics({ connection }: Context): Promise<MetricsText> {
  let failure: unknown;
  for (const endpoint of connection.endpoints) {
    try {
      return new MetricsText(await metricsText(connection, endpoint));
    } catch (error) {
      failure ??= error;
    }
  }
  throw new CommandError(
    exitCodes.error,
    `cannot tell whether the source has data of other protocols: ${textOf(failure)}`,
    "--etcd-only says that only etcd's keys are meant",
  );
}

/** Describes the stored keys; empty if there are none. */
function contentsOf(metrics: MetricsText): string {
  const count = (pattern: RegExp): number =>
    metrics.sum("quorate_data_keys", (labels) => pattern.test(labels["database"] ?? "")) ?? 0;
  const [redis, memcached] = [count(/^\d+$/), count(/^memcached$/)];
  const found = [
    redis > 0 ? `${redis} keys of Redis clients` : "",
    memcached > 0 ? `${memcached} keys of Memcached clients` : "",
    count(/^functions$/) > 0 ? "libraries of functions" : "",
    (metrics.sum("quorate_dynamodb_tables") ?? 0) > 0 ? "tables of DynamoDB clients" : "",
  ];
  return found.filter((text) => text !== "").join(" and ");
}
