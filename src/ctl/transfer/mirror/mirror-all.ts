// Runs the mirror of etcd's keys, and beside it that of the other protocols. The second begins only
// once the source has such data, since it makes the destination's read-only.

import { setTimeout as sleep } from "node:timers/promises";
import type { Context } from "../../command-line/context.ts";
import { notCopied, otherContentsOf } from "../other-protocols.ts";
import { connectToCluster } from "../redis/redis-connection.ts";
import { isMember } from "../redis/redis-source.ts";
import { type DataMirrorOptions, mirrorData } from "./data-mirror.ts";
import type { Mirror, MirrorOptions } from "./mirror-run.ts";

const pollMs = 2_000;

export async function mirrorAll(
  context: Context,
  mirror: Mirror,
  destination: DataMirrorOptions["destination"],
  { prunes, endsWhenInStep }: MirrorOptions,
): Promise<void> {
  const hasFailed = new AbortController();
  const ending = endsWhenInStep
    ? AbortSignal.abort()
    : AbortSignal.any([context.io.interruption(), hasFailed.signal]);
  const refuseEtcd = async (contents: string): Promise<void> => {
    using server = await connectToCluster(destination.connection);
    if (!(await isMember(server).catch(() => false))) {
      throw notCopied(contents);
    }
  };
  let contents = await otherContentsOf(context);
  if (contents !== "") {
    await refuseEtcd(contents);
  }
  const runData = async (): Promise<void> => {
    while (contents === "") {
      if (ending.aborted) {
        return;
      }
      await sleep(pollMs, undefined, { signal: ending }).catch(() => undefined);
      // The mirror of etcd's keys reports an outage.
      contents = await otherContentsOf(context).catch(() => "");
      if (contents !== "") {
        await refuseEtcd(contents);
      }
    }
    await mirrorData(context, { destination, prunes, ending });
  };
  const data = runData();
  data.catch((error: unknown) => mirror.fail(error));
  try {
    await mirror.run();
  } finally {
    hasFailed.abort();
    await data;
  }
}
