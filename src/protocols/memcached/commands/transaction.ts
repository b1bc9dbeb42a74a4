// The operation by which Memcached clients change data: commands that are executed together, in one
// entry of the log.
//
// A version that adds an action, or changes what one does, must let members of earlier versions
// know by a new feature level: each member executes the commands by itself.

import { DecodeError, release03Level } from "../../../base/index.ts";
import type { Operation } from "../../../node/handle.ts";
import {
  commonDatabase,
  hasDatabase,
  KeySpace,
  readReplica,
} from "../../../state/keyspace/index.ts";
import { MemcachedCommandAction, MemcachedTransaction } from "../../../wire/index.ts";
import { internalError, readOnly } from "../refusals.ts";
import { execute } from "./execution.ts";
import { refusalOf } from "./permissions.ts";
import type { Answer } from "./result.ts";

const actionMax = Math.max(...Object.values(MemcachedCommandAction));

export const memcachedTransaction: Operation<MemcachedTransaction, readonly Answer[]> = {
  number: 2,
  name: "Memcached",
  request: { encode: (request) => MemcachedTransaction.encode(request), decode },
  stoppedBy: (alarm) => alarm === "corrupt",
  authorize(caller, { commands }) {
    for (const command of commands) {
      const refusal = refusalOf(caller, command);
      if (refusal !== undefined) {
        return refusal;
      }
    }
    return undefined;
  },
  execute(transaction, { commands }, parts, context) {
    const { clockAgeMs, casOffset = 0, featureLevel, user = "" } = context;
    const flushedBy = featureLevel >= release03Level ? user : undefined;
    const keySpace = new KeySpace(transaction, transaction);
    const replica = featureLevel >= release03Level ? readReplica(transaction) : undefined;
    if (replica && hasDatabase(replica, commonDatabase) && !keySpace.takeOver(replica)) {
      return commands.map(() => readOnly);
    }
    const nowMs = keySpace.clockMs + clockAgeMs;
    const results = commands.map((command) =>
      parts.begin() === undefined
        ? execute(keySpace, command, nowMs, casOffset, flushedBy)
        : internalError,
    );
    parts.end();
    keySpace.flush();
    return results;
  },
  failed: ({ commands }) => commands.map(() => internalError),
};

/** A command that is not known here must stop this member, as others execute it. */
function decode(bytes: Uint8Array): MemcachedTransaction {
  const request = MemcachedTransaction.decode(bytes);
  const unknown = request.commands.find(({ action }) => action > actionMax);
  if (unknown !== undefined) {
    throw new DecodeError(`a Memcached command that is not known: ${unknown.action}`);
  }
  return request;
}
