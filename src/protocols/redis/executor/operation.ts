// The operation by which Redis clients change data, with the engine for their scripts.

import type { Operation } from "../../../node/handle.ts";
import type { RedisTransaction } from "../../../wire/index.ts";
import { type RedisOutcome, redisTransactionWith } from "../commands/transaction.ts";
import { luaEngine } from "../scripting/engine.ts";

export const redisTransaction: Operation<RedisTransaction, RedisOutcome> =
  redisTransactionWith(luaEngine);
