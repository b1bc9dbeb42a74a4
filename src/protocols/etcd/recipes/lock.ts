// v3lockpb.Lock: a mutex by name. The key that Lock returns is the lock and lives as long as its
// lease. Holders should use its create revision as a fencing token.

import type { Revision } from "../../../base/index.ts";
import type { CallContext, ReplyBytes, Service } from "../../../net/http2/index.ts";
import { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from "../../../wire/index.ts";
import type { ApiContext } from "../call/context.ts";
import { Contender } from "./contender.ts";
import { cancelSignal, recipeError, Recipes, unknownError } from "./recipes.ts";

export function lockService(api: ApiContext): Service {
  const recipes = (call: CallContext): Recipes => new Recipes(api, call);
  return {
    name: "v3lockpb.Lock",
    methods: {
      Lock: { kind: "unary", handle: (bytes, call) => lock(api, recipes(call), bytes, call) },
      Unlock: { kind: "unary", handle: (bytes, call) => unlock(api, recipes(call), bytes) },
    },
  };
}

async function lock(
  api: ApiContext,
  recipes: Recipes,
  bytes: Uint8Array,
  call: CallContext,
): Promise<ReplyBytes> {
  const { name, lease: wanted } = LockRequest.decode(bytes);
  const signal = cancelSignal(call);
  try {
    const lease = await recipes.session(wanted);
    const contender = new Contender(recipes, name, lease, "mutex: session is expired");
    const revision = await acquire(contender, signal);
    return LockResponse.encode({ header: api.headerMessage(revision), key: contender.key });
  } catch (error) {
    throw recipeError(error);
  }
}

/** Resolves, once the key holds the lock, with the revision at which that was seen. */
async function acquire(contender: Contender, signal: AbortSignal): Promise<Revision> {
  const { revision, isOldest } = await contender.enter();
  try {
    return isOldest ? revision : await contender.waitUntilOldest(signal);
  } catch (error) {
    // Whoever does not wait any more must not be waited for.
    await contender.withdraw();
    throw error;
  }
}

async function unlock(api: ApiContext, recipes: Recipes, bytes: Uint8Array): Promise<ReplyBytes> {
  const { key } = UnlockRequest.decode(bytes);
  if (key.length === 0) {
    throw unknownError("etcdserver: key is not provided");
  }
  try {
    const revision = await recipes.delete(key);
    return UnlockResponse.encode({ header: api.headerMessage(revision) });
  } catch (error) {
    throw recipeError(error);
  }
}
