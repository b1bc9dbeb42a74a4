// The key that edit works on: one of etcd or of Redis, written only if nobody has changed it.

import type { Client } from "../../../client/transport/index.ts";
import { type KeyValue, PutRequest, type RequestOp } from "../../../wire/index.ts";
import { orFail } from "../../command-line/failure.ts";
import { sameValue } from "../../output/show-diff.ts";
import type { RedisDatabase } from "../../transfer/redis/redis-database.ts";
import { replacing } from "../redis/keys.ts";
import { type RedisValue, readValues } from "../redis/values.ts";
import { unchanged } from "../../transfer/key-changes.ts";

export interface Version {
  readonly value: Uint8Array;
  /** Names it in the marks of a conflict. */
  readonly label: string;
}

export interface EditedKey {
  readonly key: Uint8Array;
  /** Undefined when there is no such key. */
  read(): Promise<Version | undefined>;
  /** Unless it has changed since the last `read`. Resolves with a report if it was written. */
  write(value: Uint8Array): Promise<string | undefined>;
}

export function etcdKey(client: Client, key: Uint8Array): EditedKey {
  let seen: KeyValue | undefined;
  return {
    key,
    async read() {
      [seen] = (await orFail(client.range({ key }))).kvs;
      return seen && { value: seen.value, label: `revision ${seen.modRevision}` };
    },
    async write(value) {
      const request = PutRequest.create({ key, value, ignoreLease: seen !== undefined });
      const put: RequestOp = { request: { kind: "requestPut", value: request } };
      const reply = await orFail(client.txn({ compare: [unchanged(key, seen)], success: [put] }));
      return reply.succeeded ? `written at revision ${reply.header?.revision ?? 0}` : undefined;
    },
  };
}

export function redisKey(database: RedisDatabase, key: Uint8Array): EditedKey {
  let seen: RedisValue | undefined;
  const writing = (value: Uint8Array) => replacing(key, seen?.type ?? "none", value);
  return {
    key,
    async read() {
      [seen] = await readValues(database, [key]);
      // Refuses a type that cannot be written before anybody edits it.
      writing(key);
      return seen && { value: seen.value, label: "written meanwhile" };
    },
    async write(value) {
      // Not from the read on: a session's expiry is renewed all the time, which is no conflict.
      await database.run(["WATCH", key]);
      const [now] = await readValues(database, [key]);
      if (now?.type !== seen?.type || !sameValue(now?.value, seen?.value)) {
        await database.run(["UNWATCH"]);
        return undefined;
      }
      const replies = await database.runAll([["MULTI"], writing(value), ["EXEC"]]);
      return replies.at(-1) === null ? undefined : "written";
    },
  };
}
