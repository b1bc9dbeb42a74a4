// Executes the first transaction of an entry of the log, as apply does it.

import { expect } from "vitest";
import { newestFeatureLevel } from "../../../../src/base/index.ts";
import { redisTransactionWith } from "../../../../src/protocols/redis/commands/execution/transaction.ts";
import { scriptRuntime } from "../../../../src/protocols/redis/operation.ts";
import type { Reply } from "../../../../src/protocols/redis/resp/reply.ts";
import { transactInParts } from "../../../../src/state/apply/data-operation.ts";
import type { DataStore } from "../../../../src/state/records/contract.ts";
import { RedisTransaction } from "../../../../src/wire/index.ts";
import { recordsMaxAt } from "../../../../src/protocols/redis/commands/limits.ts";

export function apply(
  { store }: { readonly store: DataStore },
  given: Partial<RedisTransaction>,
  featureLevel: number = newestFeatureLevel,
): { replies: readonly Reply[]; next: number | undefined } {
  const request = RedisTransaction.create(given);
  const operation = redisTransactionWith(scriptRuntime);
  const context = { featureLevel, clockAgeMs: 0 };
  const { value, next } = transactInParts(
    store,
    recordsMaxAt(featureLevel),
    (transaction, parts) => operation.execute(transaction, request, parts, context),
    (failure) => operation.failed(request, failure, 0),
    { fault: (error) => expect.unreachable(String(error)) },
  );
  return { replies: value.replies as readonly Reply[], next };
}
