// The metrics of a member, from the help texts that /metrics serves.

import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Redis } from "ioredis";
import { startNode } from "../../src/server/start-node.ts";
import { code, prose, table } from "./markdown.ts";

const families = [
  ["Quorate's own", /^quorate_/],
  ["With etcd's names", /^(?:etcd|grpc)_/],
] as const;

async function scrape(): Promise<string> {
  using folder = mkdtempDisposableSync(join(tmpdir(), "quorate-reference-"));
  await using node = await startNode({ dataDir: folder.path });
  // Some metrics are registered with the first Redis client.
  const redis = new Redis(node.clientUrl.replace("http", "redis"));
  await redis.ping().finally(() => redis.disconnect());
  return await (await fetch(`${node.clientUrl}/metrics`)).text();
}

export async function metricBlocks(): Promise<string[]> {
  const metrics = [...(await scrape()).matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (\w+)$/gm)]
    .map(([, name = "", help = "", type = ""]) => ({ name, help, type }))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return [
    "Members also serve the usual `process_*` and `nodejs_*` metrics, which vary by platform. " +
      "[Monitoring](../operations/monitoring.md) tells which to watch.",
    ...families.flatMap(([title, pattern]) => [
      `## ${title}`,
      table(
        ["Metric", "Type", "Description"],
        metrics
          .filter(({ name }) => pattern.test(name))
          .map(({ name, type, help }) => [code(name), type, prose(help)]),
      ),
    ]),
  ];
}
