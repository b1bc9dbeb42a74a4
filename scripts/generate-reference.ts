// Generates docs/reference from the code's own definitions; bench/report.ts adds the benchmarks.
// `--check` writes nothing, and fails when a page in the tree differs.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { flagBlocks } from "./reference/flags.ts";
import { limitBlocks } from "./reference/limits.ts";
import { page } from "./reference/markdown.ts";
import { metricBlocks } from "./reference/metrics.ts";
import { dynamoDbBlocks, etcdBlocks, memcachedBlocks } from "./reference/protocols.ts";
import { quoratectlBlocks } from "./reference/quoratectl.ts";
import { redisBlocks } from "./reference/redis.ts";

const root = join(import.meta.dirname, "..");
const folder = join(root, "docs", "reference");

const pages = [
  ["flags", "Server flags", flagBlocks()],
  ["limits", "Limits", limitBlocks(root)],
  ["metrics", "Metrics", await metricBlocks()],
  ["quoratectl", "quoratectl", quoratectlBlocks()],
  ["etcd-api", "etcd API", etcdBlocks()],
  ["redis-commands", "Redis commands", redisBlocks()],
  ["memcached-commands", "Memcached commands", memcachedBlocks()],
  ["dynamodb-operations", "DynamoDB operations", dynamoDbBlocks()],
] as const;

for (const [name, title, blocks] of pages) {
  const path = join(folder, `${name}.md`);
  const text = page(title, "npm run generate", blocks);
  if (!process.argv.includes("--check")) {
    mkdirSync(folder, { recursive: true });
    writeFileSync(path, text);
  } else if (readFileSync(path, "utf8") !== text) {
    throw new Error(`docs/reference/${name}.md is out of date: run npm run generate`);
  }
}
