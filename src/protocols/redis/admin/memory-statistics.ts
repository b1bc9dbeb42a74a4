// MEMORY STATS: the figures of INFO's section on memory, under the names that this command has.

import { utf8 } from "../../../base/index.ts";
import { databasesMax } from "../../../state/keyspace/index.ts";
import type { Session } from "../session/session.ts";
import { DoubleReply, MapReply, type Reply } from "../resp/reply.ts";
import type { Services } from "./services.ts";

/** What is allocated is the data on disk, so the parts that Redis counts as overhead are 0. */
const overheads = [
  "startup.allocated",
  "replication.backlog",
  "clients.slaves",
  "clients.normal",
  "cluster.links",
  "aof.buffer",
  "lua.caches",
  "functions.caches",
  "overhead.total",
];

export async function memoryStatistics(
  { caller }: Session,
  _args: readonly Uint8Array[],
  { executor, node, samples }: Pick<Services, "executor" | "node" | "samples">,
): Promise<Reply> {
  const counting = Array.from({ length: databasesMax }, (_, databaseIndex) => {
    return { databaseIndex, name: "dbsize", args: [] };
  });
  const sizes = await executor.commands.run(caller, counting);
  const keys = sizes.reduce<number>((sum, size) => sum + (typeof size === "number" ? size : 0), 0);
  const usedBytes = node.dataQuota.sizeInUseBytes;
  const peakBytes = samples.peakBytes();
  const fields: readonly (readonly [string, Reply])[] = [
    ["peak.allocated", peakBytes],
    ["total.allocated", usedBytes],
    ...overheads.map((name) => [name, 0] as const),
    ["keys.count", keys],
    ["keys.bytes-per-key", keys === 0 ? 0 : Math.floor(usedBytes / keys)],
    ["dataset.bytes", usedBytes],
    ["dataset.percentage", new DoubleReply(100)],
    ["peak.percentage", new DoubleReply(peakBytes === 0 ? 100 : (100 * usedBytes) / peakBytes)],
    ["allocator.resident", process.memoryUsage.rss()],
    ["fragmentation", new DoubleReply(1)],
    ["fragmentation.bytes", 0],
  ];
  return new MapReply(fields.flatMap(([name, value]) => [utf8(name), value]));
}
