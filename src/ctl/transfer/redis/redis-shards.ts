// Finds the masters of a Redis Cluster.

import { fromUtf8 } from "../../../base/index.ts";
import { CommandError, exitCodes } from "../../command-line/failure.ts";
import { errorOf, type RedisConnection } from "./redis-connection.ts";
import { RedisRefusal } from "./redis-replies.ts";
import type { RedisUrl } from "./redis-source.ts";

export interface Shard {
  /** Its ranges of slots, which outlast a failover; empty for a server that has all keys. */
  readonly slots: string;
  readonly master: RedisUrl;
}

const slotCount = 16_384;

type Node = [host: Uint8Array | null, port: number];

/** `node` is connected to `url`, whose login holds for all nodes. Fails with CommandError. */
export async function shardsOf(node: RedisConnection, url: RedisUrl): Promise<Shard[]> {
  const reply = await node.run(["CLUSTER", "SLOTS"]);
  if (reply instanceof RedisRefusal) {
    throw errorOf(url.name, reply, "give the user +cluster|slots");
  }
  const ranges = (reply as [number, number, Node][]).toSorted(([a], [b]) => a - b);
  if (ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0) < slotCount) {
    throw new CommandError(exitCodes.badConnection, `${url.name}: some slots have no master`);
  }
  const located = ranges.map(([first, last, [named, port]]) => {
    // Without a host it is the one that was asked.
    const host = fromUtf8(named ?? new Uint8Array(0)) || url.host;
    const name = url.name.replace(/\/\/.*/, `//${host.includes(":") ? `[${host}]` : host}:${port}`);
    return { slots: `${first}-${last}`, master: { ...url, name, host, port } };
  });
  return Array.from(Map.groupBy(located, ({ master }) => master.name).values(), (own) => ({
    slots: own.map(({ slots }) => slots).join(),
    master: (own[0] as Shard).master,
  }));
}
