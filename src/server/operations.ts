// The commands that protocols add to the log. All members of a cluster know the same, and so do
// the tools that read a data directory.

import { backupChange, catalogChange, itemWrites } from "../protocols/dynamodb/index.ts";
import { memcachedTransaction } from "../protocols/memcached/index.ts";
import type { Operation } from "../node/index.ts";
import { redisTransaction } from "../protocols/redis/index.ts";

export const registeredOperations: readonly Operation[] = [
  redisTransaction as Operation,
  memcachedTransaction as Operation,
  itemWrites as Operation,
  catalogChange as Operation,
  backupChange as Operation,
];
